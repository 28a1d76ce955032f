#include "core/proxy/proxy.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/proxy/status.h"

namespace rq::proxy {

Proxy::Proxy(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      inventory_(options_.discoveries.size(), Inventory::WhenStale::remember),
      sources_(host, inventory_, options_.discoveries),
      addresses_(host),
      dialer_(host, inventory_, addresses_),
      dialing_host_(dialer_.in(host)),
      balancer_(host.log, host.random, inventory_, Balancer::Outliers::eject),
      checks_(dialing_host_, inventory_, balancer_),
      retry_budget_(options_.tcp.retry_bytes_max),
      tcp_(dialing_host_, options_.tcp, retry_budget_, balancer_),
      forwarder_(dialing_host_, inventory_, balancer_, options_.forwards),
      shutdown_(options_.linger_ns, options_.grace_ns - std::min(5 * kSecond, options_.grace_ns / 6), options_.grace_ns) {}

void Proxy::start(Now now) {
  started_at_ = now.mono;
  tcp_.listen(options_.tcp_address);
  forwarder_.listen(options_.http_address);
  if (!options_.https_address.empty()) forwarder_.listen_with_tls(options_.https_address);
}

// --- the turn

void Proxy::expire(Now now) {
  sources_.expire(now);
  dialer_.expire(now);
  checks_.expire(now);
  balancer_.expire(now.mono);
  tcp_.expire(now);
  forwarder_.expire(now);
}

void Proxy::settle(Now now) {
  while (const auto step = shutdown_.take(now.mono)) take_step(*step);
  sources_.settle(now);
  if (sources_.take_round()) take_lists(now);
  checks_.settle(now);
  tcp_.settle(now);
  for (auto own = forwarder_.next_own(now); own != http::ExchangeId::none; own = forwarder_.next_own(now))
    forwarder_.answer(own, own_response(forwarder_.target_of(own), now.mono));
  for (const http::Handshake& handshake : forwarder_.server().handshakes())
    tcp_.access().checked_https_handshake(handshake.peer, handshake.failure, now.mono);
  forwarder_.settle(now);
  RQ_VERIFY((balancer_.check_invariants(), true));
  look_after_end();
}

Instant Proxy::next_deadline() const {
  return std::min({sources_.next_deadline(), dialer_.next_deadline(), checks_.next_deadline(), balancer_.next_deadline(),
                   tcp_.next_deadline(), forwarder_.next_deadline(), shutdown_.next_deadline()});
}

void Proxy::take_lists(Now now) {
  const bool was_stale = inventory_.stale();
  end_round(inventory_, host_.log, now.mono);
  if (inventory_.stale() && !was_stale)
    host_.log.log(io::Level::warn, "brokers_remembered", fmt::format("publishers={}", inventory_.publishers().size()));
  addresses_.refresh(inventory_.all(), now.mono);
  balancer_.take_lists(now.mono);
  forwarder_.take_lists();
}

// --- what it says of itself

http::Response Proxy::own_response(const http::Target& target, Instant now) const {
  const std::string& path = target.path;
  if (path == "/metrics") return http::text_response(metrics_text(now));
  if (path == wire::kProxyStatusPath) return http::json_response(wire::proxy_status_json(status(now)));
  // A full cluster takes no publishes, but the workers and the cancels that free its space need the proxy.
  const auto query = http::Query::parse(target.query);
  const std::string* any_broker = query ? query->find("any_broker") : nullptr;
  const bool any_will_do = any_broker != nullptr && (*any_broker == "true" || *any_broker == "1");
  if (any_broker != nullptr && !any_will_do && *any_broker != "false" && *any_broker != "0")
    return http::error_response(400, "E_BAD_ARGUMENT", "any_broker must be true or false");
  return probe_response(path, any_will_do ? balancer_.reachable() : balancer_.usable(), shutdown_.requested());
}

wire::ProxyStatus Proxy::status(Instant now) const {
  const auto age_seconds = static_cast<std::uint64_t>((now - std::max(started_at_, inventory_.confirmed_at())) / kSecond);
  wire::ProxyStatus status{balancer_.usable(), inventory_.stale(), age_seconds, addresses_.unresolved(), {}};
  status.collected_at_ms = static_cast<std::uint64_t>(host_.clock.wall().ms());
  status.access = tcp_.access_state();
  status.refused_receives = forwarder_.receives().recent_refusals(now);
  for (const wire::Producer& broker : inventory_.all()) {
    if (auto avoided = balancer_.report(broker, now)) status.avoided.push_back(std::move(*avoided));
    if (auto avoided = forwarder_.broker_tls().report(broker, now)) status.avoided.push_back(std::move(*avoided));
  }
  return status;
}

std::string Proxy::metrics_text(Instant now) const {
  TcpCounters counters = tcp_.counters();
  counters.connects.add(forwarder_.attempts());
  counters.retries += forwarder_.retries();
  counters.ambiguous += forwarder_.ambiguous();
  std::string out;
  MetricsText text(out);
  put_metrics(text, balancer_.usable(), inventory_, sources_, counters, tcp_.size(), tcp_.access_state(), false);
  text.counter("rustqueue_proxy_tcp_unbuffered_publishes_total",
               "NSQ publishes forwarded without a copy, because the retry buffer was full.", counters.unkept);
  text.gauge("rustqueue_proxy_tcp_retry_buffer_bytes", "Bytes of NSQ publishes that are kept for a retry.", retry_budget_.used());
  text.counter("rustqueue_proxy_tls_handshake_failures_total",
               "TLS handshakes of NSQ producers and HTTPS clients that failed. The log has their causes.",
               counters.failed_handshakes + forwarder_.server().failed_handshakes());
  const Receives& receives = forwarder_.receives();
  text.gauge("rustqueue_proxy_waiting_receives", "HTTP receives that wait for a message.", receives.size());
  text.counter("rustqueue_proxy_refused_receives_total",
               "HTTP receives that got 429 because waiting ones held half of `--max-connections`.", receives.refusals());
  text.counter("rustqueue_proxy_received_messages_total", "Messages relayed to HTTP workers, alone or in batches.",
               receives.messages());
  text.counter("rustqueue_proxy_received_batches_total", "Batches relayed to HTTP workers.", receives.batches());
  text.counter("rustqueue_proxy_receive_timeouts_total",
               "Receives that went to another Broker because the first did not respond in time.", receives.timeouts());
  text.counter(
      "rustqueue_proxy_returned_messages_total",
      "Messages that the proxy gave back without using an attempt, because they arrived too late or their worker had left.",
      receives.given_back());
  text.gauge("rustqueue_proxy_watches", "Connections on which the proxy waits for a Channel's messages at a Broker.",
             receives.budget().watches());
  text.gauge("rustqueue_proxy_missing_watches", "Watches that the proxy replaces with polling, because connections have run out.",
             receives.budget().turns());
  const wire::ProxyStatus known = status(now);
  text.gauge("rustqueue_proxy_discovery_stale", "1 while no discovery responds.", known.discovery_stale ? 1 : 0);
  text.gauge("rustqueue_proxy_unresolved_brokers", "Host names of Brokers whose latest lookup failed.", known.unresolved.size());
  text.family("rustqueue_proxy_broker_avoided", "gauge", "1 for each avoided Broker, with `node_id`, `broker` and `reason`.");
  std::set<std::string> series;  // Two discoveries can list one Broker at two addresses.
  for (const wire::AvoidedBroker& broker : known.avoided)
    series.insert(
        fmt::format(R"(node_id="{}",broker="{}",reason="{}")", broker.node_id, metrics_label(broker.name), broker.reason));
  for (const std::string& labels : series) text.sample("rustqueue_proxy_broker_avoided", labels, "1");
  return out;
}

// --- the end

void Proxy::take_step(Shutdown::Step step) {
  switch (step) {
    case Shutdown::Step::linger:
      return forwarder_.stop_keep_alive();
    case Shutdown::Step::refuse:
      tcp_.stop_accepting();
      return forwarder_.stop_accepting();
    case Shutdown::Step::finish:
      return tcp_.finish_all();
    case Shutdown::Step::cut:
      tcp_.cut_all();
      return forwarder_.close_all();
  }
}

void Proxy::note_listeners() {
  const io::Listener &tcp = tcp_.listener(), &plain = forwarder_.server().listener(), &https = forwarder_.server().tls_listener();
  for (const io::Listener* listener : {&tcp, &plain, &https})
    if (listener->failed() && !ended_) ended_ = io::End{1, listener->failure()};
  const bool has_https = !options_.https_address.empty();
  if (serving_ || !tcp.listening() || !plain.listening() || https.listening() != has_https) return;
  serving_ = true;
  host_.log.log(io::Level::info, "serving",
                fmt::format("tcp_port={} http_port={}{}", tcp.port(), plain.port(),
                            has_https ? fmt::format(" https_port={}", https.port()) : ""));
}

void Proxy::look_after_end() {
  note_listeners();
  if (ended_) return;
  // Until the last client is gone, it may have to change Brokers.
  if (!shutdown_.has_taken(Shutdown::Step::refuse) || tcp_.size() > 0 || forwarder_.server().connections() > 0) return;
  sources_.stop();
  forwarder_.close_all();
  if (forwarder_.at_rest() && sources_.at_rest()) ended_ = io::End{0, {}};
}

}  // namespace rq::proxy
