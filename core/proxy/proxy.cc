#include "core/proxy/proxy.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "core/base/metrics_text.h"

namespace rq::proxy {

Proxy::Proxy(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      inventory_(options_.discoveries.size()),
      sources_(host, inventory_, options_.discoveries),
      retry_budget_(options_.tcp.retry_bytes_max),
      tcp_(host, options_.tcp, retry_budget_),
      forwarder_(host, inventory_, options_.forwards) {}

void Proxy::start(Now) {
  tcp_.listen(options_.tcp_address);
  forwarder_.listen(options_.http_address);
}

// --- the turn

void Proxy::expire(Now now) {
  sources_.expire(now);
  tcp_.expire(now);
  forwarder_.expire(now);
}

void Proxy::settle(Now now) {
  sources_.settle(now);
  if (sources_.take_round()) look_at_round(now);
  tcp_.settle(now);
  for (;;) {
    const http::ExchangeId own = forwarder_.next_own(now);
    if (own == http::ExchangeId::none) break;
    answer_own(own);
  }
  forwarder_.settle(now);
  look_after_end(now);
}

Instant Proxy::next_deadline() const {
  const Instant next = std::min({sources_.next_deadline(), tcp_.next_deadline(), finish_at_, forwarder_.next_deadline()});
  return std::min(next, stop_by_.value_or(linger_until_.value_or(Instant::never())));
}

void Proxy::look_at_round(Now now) {
  inventory_.end_round(now.mono);
  tcp_.set_brokers(inventory_.publishers(), now);
  const std::size_t publishers = inventory_.publishers().size();
  if (publishers == told_publishers_) return;
  host_.log.log(publishers == 0 ? io::Level::warn : io::Level::info, "brokers",
                fmt::format("publishers={} all={}", publishers, inventory_.all().size()));
  told_publishers_ = publishers;
}

// --- what it says of itself

void Proxy::answer_own(http::ExchangeId id) {
  const std::string_view path = forwarder_.path_of(id);
  if (path == "/ping") return forwarder_.answer(id, http::text_response("OK"));
  if (path == "/metrics") return forwarder_.answer(id, http::text_response(metrics_text()));
  const std::size_t brokers = inventory_.publishers().size();
  http::Response response = http::json_response(fmt::format(R"({{"status":"{}","brokers":{}}})",
                                                            stop_asked_   ? "stopping"
                                                            : brokers > 0 ? "ready"
                                                                          : "not_ready",
                                                            brokers));
  if (brokers == 0 || stop_asked_) response.status = 503;
  forwarder_.answer(id, std::move(response));
}

std::string Proxy::metrics_text() const {
  std::string out;
  MetricsText text(out);
  Histogram backend = forwarder_.attempts();
  backend.add(tcp_.counters().connects);
  text.histogram("rustqueue_proxy_backend_duration_seconds",
                 "Time of one HTTP request to a Broker, or of one connect for a tunnel.", backend);
  text.histogram("rustqueue_proxy_discovery_poll_duration_seconds", "Time of one round over all discoveries.", sources_.rounds());
  text.counter("rustqueue_proxy_tcp_connection_rotations_total",
               "TCP connections moved to another Broker, or tunnels closed, by age or because their Broker left.",
               tcp_.counters().rotations);
  text.counter("rustqueue_proxy_producer_retries_total",
               "Requests and publishes that a Broker rejected or never received, and that could be retried.",
               forwarder_.retries() + tcp_.counters().retries);
  text.counter("rustqueue_proxy_producer_ambiguous_failures_total", "Publishes of which nobody knows whether they were stored.",
               forwarder_.ambiguous() + tcp_.counters().ambiguous);
  text.counter("rustqueue_proxy_tcp_unbuffered_publishes_total",
               "TCP publishes that could not be retried because the retry buffer was full.", tcp_.counters().unkept);
  text.gauge("rustqueue_proxy_tcp_retry_buffer_bytes", "Bytes of TCP publishes that are kept for a retry.", retry_budget_.used());
  text.gauge("rustqueue_proxy_publish_backends", "Brokers that take publishes.", inventory_.publishers().size());
  text.gauge("rustqueue_proxy_broker_backends", "Brokers that discovery knows.", inventory_.all().size());
  text.gauge("rustqueue_proxy_tcp_connections", "Client connections on the TCP port.", tcp_.size());
  text.gauge("rustqueue_proxy_kodo_gateway", "1 in the mode of the Kodo Gateway.", 0);
  return out;
}

// --- the end

void Proxy::look_after_end(Now now) {
  if (ended_) return;
  const http::Server& http = forwarder_.server();
  if (tcp_.listener().failed() || http.failed()) {
    ended_ = io::End{1, tcp_.listener().failed() ? tcp_.listener().failure() : http.failure()};
    return;
  }
  if (!serving_ && tcp_.listener().listening() && http.listening()) {
    serving_ = true;
    host_.log.log(io::Level::info, "serving", fmt::format("tcp_port={} http_port={}", tcp_.listener().port(), http.port()));
  }
  const std::int64_t linger_ns = std::min(options_.linger_ns, options_.grace_ns / 2);
  if (stop_asked_ && !linger_until_) {
    linger_until_ = now.mono + linger_ns;
    forwarder_.stop_keep_alive();
  }
  if (linger_until_ && now.mono >= *linger_until_ && !stop_by_) {
    stop_by_ = *linger_until_ + (options_.grace_ns - linger_ns);
    finish_at_ = *stop_by_ + -std::min(5 * kSecond, options_.grace_ns / 6);
    tcp_.stop_accepting();
    forwarder_.stop_accepting();
  }
  if (!stop_by_) return;
  const bool over = now.mono >= *stop_by_;
  if (now.mono >= finish_at_) {
    finish_at_ = Instant::never();
    tcp_.finish_all();
  }
  if (over) tcp_.cut_all();
  if (tcp_.size() == 0) sources_.stop();  // until then, sessions may have to change Brokers
  if (over || http.connections() == 0) forwarder_.close_all();
  if (tcp_.size() == 0 && forwarder_.at_rest() && sources_.at_rest()) ended_ = io::End{0, {}};
}

}  // namespace rq::proxy
