#include "core/discovery/metrics.h"

#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/metrics_text.h"
#include "core/discovery/answers.h"

namespace rq::discovery {
namespace {

void put_external_addresses(MetricsText& text, const View& view) {
  text.family("rustqueue_discovery_external_address_missing", "gauge",
              "With the second listener: 1 for a Broker that delivers and has no external address, by `broker` and `node_id`.");
  for (const wire::Producer* broker : view.catalog.producers(Catalog::Who::consumers)) {
    const std::string labels =
        fmt::format(R"(broker={},node_id="{}")", json_quoted(join_host_port(broker->address, broker->tcp_port)), broker->node_id);
    text.sample("rustqueue_discovery_external_address_missing", labels,
                view.external != nullptr && view.external->of(*broker) ? "0" : "1");
  }
}

}  // namespace

std::string metrics_text(const View& view) {
  std::string out;
  MetricsText text(out);
  text.histogram("rustqueue_discovery_registry_poll_duration_seconds", "Time to poll one Broker, including failed polls.",
                 view.polls);
  text.histogram("rustqueue_discovery_refresh_duration_seconds",
                 "Time to poll all Brokers. Near 5 s, Brokers start to drop out of lookups.", view.cycles);
  text.counter("rustqueue_discovery_registry_poll_failures_total", "Polls that returned no registry.", view.failed_polls);
  text.counter("rustqueue_discovery_endpoint_slice_timeouts_total",
               "Requests to Kubernetes that exceeded `--endpoint-slice-timeout-ms`. Refused requests are not counted.",
               view.source_timeouts);
  text.gauge("rustqueue_discovery_source_ready",
             "1 while lookups are served: a Broker has responded in the last 5 s, or there are none.", view.source_ready ? 1 : 0);
  text.gauge(
      "rustqueue_discovery_source_stale",
      "1 while no EndpointSlice list has arrived for 5 s, so that Brokers are found through DNS and their last known addresses.",
      view.source_stale ? 1 : 0);
  text.gauge("rustqueue_discovery_duplicate_node_ids", "Node ids that Brokers with different advertised addresses share.",
             view.catalog.duplicate_node_ids().size());
  text.gauge("rustqueue_discovery_lookup_ready",
             "1 while lookups are served. In Kodo mode it also requires all three Brokers and a fresh EndpointSlice list.",
             lookup_ready(view) ? 1 : 0);
  text.gauge("rustqueue_discovery_brokers", "Brokers that deliver messages.", view.catalog.count(Catalog::Who::consumers));
  text.gauge("rustqueue_discovery_publishers", "Brokers that accept publishes.", view.catalog.count(Catalog::Who::publishers));
  text.gauge("rustqueue_discovery_stalled_brokers", "Brokers whose disk hangs.", view.catalog.count(Catalog::Who::stalled));
  text.gauge("rustqueue_discovery_unreachable_brokers", "Brokers that should respond, and are missing from lookups.",
             view.owners != nullptr ? view.owners->unreachable() : 0);
  text.gauge("rustqueue_discovery_topics_owners_differ",
             "Topics whose owners have different delivery modes, TTLs or pauses, those of Channels included.",
             view.owners != nullptr ? view.owners->topics_that_differ() : 0);
  text.gauge("rustqueue_discovery_owners_complete", "1 while the response for Brokers is complete.",
             view.owners != nullptr && view.owners->complete() ? 1 : 0);
  if (view.serves_external) put_external_addresses(text, view);
  return out;
}

}  // namespace rq::discovery
