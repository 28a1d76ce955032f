#include "core/discovery/metrics.h"

#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/metrics_text.h"
#include "core/discovery/answers.h"

namespace rq::discovery {
namespace {

void put_external_addresses(MetricsText& text, const View& view) {
  constexpr std::string_view kName = "rustqueue_discovery_external_address_missing";
  text.family(kName, "gauge", "1 for a Broker that delivers, and that consumers outside the cluster cannot find.");
  for (const wire::Producer* broker : view.catalog.producers(Catalog::Who::consumers)) {
    const std::string labels =
        fmt::format(R"(broker={},node_id="{}")", json_quoted(join_host_port(broker->address, broker->tcp_port)), broker->node_id);
    text.sample(kName, labels, view.external != nullptr && view.external->of(*broker) ? "0" : "1");
  }
}

}  // namespace

std::string metrics_text(const View& view) {
  std::string out;
  MetricsText text(out);
  text.histogram("rustqueue_discovery_registry_poll_duration_seconds",
                 "Time to ask one Broker for its registry, failures included.", view.polls);
  text.histogram("rustqueue_discovery_refresh_duration_seconds", "Time of one round over all Brokers.", view.cycles);
  text.counter("rustqueue_discovery_registry_poll_failures_total", "Brokers that did not answer with a registry.",
               view.failed_polls);
  text.counter("rustqueue_discovery_endpoint_slice_timeouts_total", "Requests for EndpointSlices that took too long.",
               view.source_timeouts);
  text.gauge("rustqueue_discovery_source_ready", "1 while a Broker has responded in the last 5 s, or there are none.",
             view.source_ready ? 1 : 0);
  text.gauge("rustqueue_discovery_source_stale", "1 while no EndpointSlice list has arrived for 5 s.", view.source_stale ? 1 : 0);
  text.gauge("rustqueue_discovery_duplicate_node_ids", "Node ids that several Brokers share.",
             view.catalog.duplicate_node_ids().size());
  text.gauge("rustqueue_discovery_lookup_ready", "1 while every answer is complete.", lookup_ready(view) ? 1 : 0);
  text.gauge("rustqueue_discovery_brokers", "Brokers that deliver.", view.catalog.count(Catalog::Who::consumers));
  text.gauge("rustqueue_discovery_publishers", "Brokers that take publishes.", view.catalog.count(Catalog::Who::publishers));
  text.gauge("rustqueue_discovery_stalled_brokers", "Brokers whose disk hangs.", view.catalog.count(Catalog::Who::stalled));
  text.gauge("rustqueue_discovery_unreachable_brokers", "Brokers that should answer, and are missing from lookups.",
             view.owners != nullptr ? view.owners->unreachable() : 0);
  text.gauge("rustqueue_discovery_topics_owners_differ", "Topics whose owners have different delivery policies or pauses.",
             view.owners != nullptr ? view.owners->topics_that_differ() : 0);
  text.gauge("rustqueue_discovery_owners_complete", "1 while the answer for Brokers covers the expected number of them.",
             view.owners != nullptr && view.owners->complete() ? 1 : 0);
  if (view.serves_external) put_external_addresses(text, view);
  return out;
}

}  // namespace rq::discovery
