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
                 "Time of one HTTP request to a Broker, or of one TCP connect with its IDENTIFY.", counters.connects);
  text.histogram("rustqueue_proxy_discovery_poll_duration_seconds", "Time of one round over all discoveries.", sources.rounds());
  text.counter("rustqueue_proxy_tcp_connection_rotations_total",
               "TCP connections moved to another Broker, or tunnels closed, by age or because their Broker left or is sick.",
               counters.rotations);
  text.counter("rustqueue_proxy_producer_retries_total",
               "Requests and publishes that a Broker rejected or never received, and that could be retried.", counters.retries);
  text.counter("rustqueue_proxy_producer_ambiguous_failures_total", "Publishes with an unknown outcome.", counters.ambiguous);
  text.gauge("rustqueue_proxy_publish_backends", "Brokers that take publishes and are not known to be unreachable.", brokers);
  text.gauge("rustqueue_proxy_broker_backends", "Brokers that discovery knows.", inventory.all().size());
  text.gauge("rustqueue_proxy_tcp_connections", "Client connections on the TCP port.", tcp_connections);
  access::put_metrics(
      text,
      {"rustqueue_proxy_admits_nobody", "rustqueue_proxy_refuses_some_clients", "rustqueue_proxy_refused_connections_total",
       "rustqueue_proxy_tls_certificate_expiry_timestamp_seconds", "rustqueue_proxy_tls_certificate_lifetime_seconds"},
      access);
  text.gauge("rustqueue_proxy_kodo_gateway", "1 for a Kodo Gateway.", gateway ? 1 : 0);
}

}  // namespace rq::proxy
