#include "core/proxy/status.h"

#include <fmt/format.h>

#include "core/access/metrics.h"

namespace rq::proxy {

void end_round(Inventory& inventory, io::LogSink& log, Instant now) {
  const std::size_t before = inventory.publishers().size();
  inventory.end_round(now);
  const std::size_t publishers = inventory.publishers().size();
  if (publishers == before) return;
  log.log(publishers == 0 ? io::Level::warn : io::Level::info, "brokers",
          fmt::format("publishers={} all={}", publishers, inventory.all().size()));
}

http::Response probe_response(std::string_view path, std::size_t brokers, bool stopping) {
  if (path == "/ping") return http::text_response("OK");
  const char* status = stopping ? "stopping" : brokers > 0 ? "ready" : "not_ready";
  http::Response response = http::json_response(fmt::format(R"({{"status":"{}","brokers":{}}})", status, brokers));
  if (brokers == 0 || stopping) response.status = 503;
  return response;
}

void put_metrics(MetricsText& text, std::size_t brokers, const Inventory& inventory, const Sources& sources,
                 const TcpCounters& counters, std::size_t tcp_connections, const wire::AccessState& access, bool gateway) {
  text.histogram("rustqueue_proxy_backend_duration_seconds",
                 "Duration of an HTTP request to a Broker, or of connecting to its NSQ port.", counters.connects);
  text.histogram("rustqueue_proxy_discovery_poll_duration_seconds", "Time to poll all discovery instances.", sources.rounds());
  text.counter("rustqueue_proxy_tcp_connection_rotations_total",
               "NSQ connections moved, or tunnels closed, because of their age or because their Broker left or is sick.",
               counters.rotations);
  text.counter("rustqueue_proxy_producer_retries_total",
               "Attempts that a Broker rejected or never received, and that were safe to repeat.", counters.retries);
  text.counter("rustqueue_proxy_producer_ambiguous_failures_total", "Publishes with an unknown outcome, which got `E_AMBIGUOUS`.",
               counters.ambiguous);
  text.gauge("rustqueue_proxy_publish_backends", "Brokers that accept publishes and are not known to be unreachable.", brokers);
  text.gauge("rustqueue_proxy_broker_backends", "All Brokers that discovery reports.", inventory.all().size());
  text.gauge("rustqueue_proxy_tcp_connections", "Open NSQ connections.", tcp_connections);
  access::put_metrics(
      text,
      {{"rustqueue_proxy_admits_nobody", "1 while every new NSQ producer is refused."},
       {"rustqueue_proxy_refuses_some_clients", "1 while new NSQ producers are refused, and the fault may be their own."},
       {"rustqueue_proxy_refused_connections_total",
        "Attempts of NSQ producers to connect that were refused, for any cause but a drain."},
       {"rustqueue_proxy_tls_certificate_expiry_timestamp_seconds", "When the proxy's certificate expires, if it has one."},
       {"rustqueue_proxy_tls_certificate_lifetime_seconds", "For how long the proxy's certificate was issued."}},
      access);
  text.gauge("rustqueue_proxy_kodo_gateway", "1 for a Kodo Gateway.", gateway ? 1 : 0);
}

}  // namespace rq::proxy
