#include "core/proxy/proxy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/proxy/status.h"

namespace rq::proxy {

Proxy::Proxy(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      inventory_(options_.discoveries.size()),
      sources_(host, inventory_, options_.discoveries),
      retry_budget_(options_.tcp.retry_bytes_max),
      tcp_(host, options_.tcp, retry_budget_),
      forwarder_(host, inventory_, options_.forwards),
      shutdown_(options_.linger_ns, options_.grace_ns - std::min(5 * kSecond, options_.grace_ns / 6), options_.grace_ns) {}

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
  while (const auto step = shutdown_.take(now.mono)) take_step(*step);
  sources_.settle(now);
  if (sources_.take_round()) {
    end_round(inventory_, host_.log, now.mono);
    tcp_.set_brokers(inventory_.publishers(), inventory_.named(), now);
  }
  tcp_.settle(now);
  for (auto own = forwarder_.next_own(now); own != http::ExchangeId::none; own = forwarder_.next_own(now)) {
    const std::string_view path = forwarder_.path_of(own);
    forwarder_.answer(
        own, path == "/metrics" ? http::text_response(metrics_text()) : probe_response(path, inventory_, shutdown_.requested()));
  }
  forwarder_.settle(now);
  look_after_end();
}

Instant Proxy::next_deadline() const {
  return std::min({sources_.next_deadline(), tcp_.next_deadline(), forwarder_.next_deadline(), shutdown_.next_deadline()});
}

std::string Proxy::metrics_text() const {
  TcpCounters counters = tcp_.counters();
  counters.connects.add(forwarder_.attempts());
  counters.retries += forwarder_.retries();
  counters.ambiguous += forwarder_.ambiguous();
  std::string out;
  MetricsText text(out);
  put_metrics(text, inventory_, sources_, counters, tcp_.size(), false);
  text.counter("rustqueue_proxy_tcp_unbuffered_publishes_total",
               "TCP publishes that could not be retried because the retry buffer was full.", counters.unkept);
  text.gauge("rustqueue_proxy_tcp_retry_buffer_bytes", "Bytes of TCP publishes that are kept for a retry.", retry_budget_.used());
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

void Proxy::look_after_end() {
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
  // Until the last client is gone, it may have to change Brokers.
  if (!shutdown_.has_taken(Shutdown::Step::refuse) || tcp_.size() > 0 || http.connections() > 0) return;
  sources_.stop();
  forwarder_.close_all();
  if (forwarder_.at_rest() && sources_.at_rest()) ended_ = io::End{0, {}};
}

}  // namespace rq::proxy
