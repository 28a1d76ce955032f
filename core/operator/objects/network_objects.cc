// How Brokers, discovery and proxy are reached: their Services.
#include <utility>
#include <vector>

#include "core/operator/objects/blueprint.h"

namespace rq::op {

Object discovery_labels(std::string_view queue, DiscoveryMode mode) {
  Object labels = labels_of(queue, kDiscovery);
  if (mode != DiscoveryMode::none) labels[to_json(kModeLabel)] = mode == DiscoveryMode::kodo ? "kodo" : "direct";
  return labels;
}

Object brokers_service(const Blueprint& from) {
  Object out = service_of(from, brokers_name(from.queue), kBroker, {{"tcp", 4150}, {"http", 4151}}, true);
  // Discovery reads it from the EndpointSlices, which cannot show a Broker that has no Pod or no address.
  if (from.spec.follows_owners)
    out["metadata"].as_object()["labels"].as_object()["rustqueue.io/expected-brokers"] = to_json(fmt::format("{}", from.brokers));
  return out;
}

Object discovery_service(const Blueprint& from) {
  Object out = service_of(from, discovery_name(from.queue), kDiscovery, {{"http", 4161}}, false);
  out["spec"].as_object()["selector"] = discovery_labels(from.queue, from.topology.route);
  return out;
}

// Its name has the address of each ready replica. Its port has a name of its own, so that Prometheus scrapes no Pod twice.
Object lookupd_service(const Blueprint& from) {
  Object out = service_of(from, lookupd_name(from.queue), kDiscovery, {{"http", 4161}}, true);
  out["spec"].at("ports").at(0).at("name") = "lookup";
  out["spec"].as_object()["selector"] = discovery_labels(from.queue, from.topology.route);
  out["spec"].as_object().erase("publishNotReadyAddresses");
  return out;
}

Object proxy_service(const Blueprint& from) {
  std::vector<Port> ports{{"tcp", 4150}, {"http", 4151}};
  if (from.proxy_serves_https()) ports.push_back(kProxyHttps);
  Object out = service_of(from, proxy_name(from.queue), kProxy, ports, false);
  const Spec::ProxyService& service = from.spec.proxy_service;
  if (!service.external() && !service.annotations.empty()) out["metadata"].as_object()["annotations"] = service.annotations;
  // Unlike internalTrafficPolicy: Local, this lets a Node without a ready proxy use the others.
  if (from.spec.prefers_same_node && !from.under_kodo())
    out["spec"].as_object()[to_json(kTrafficDistribution)] = "PreferSameNode";
  return out;
}

// Beside the one for the cluster, since all ports of a Service are open to the same callers, and the proxy's HTTP port lets them
// do whatever a Broker can.
Object external_service(const Blueprint& from) {
  Object out = service_of(from, external_name(from.queue), kProxy, {{"tcp", 4150}}, false);
  const Spec::ProxyService& service = from.spec.proxy_service;
  if (!service.annotations.empty()) out["metadata"].as_object()["annotations"] = service.annotations;
  Object& spec = out["spec"].as_object();
  spec["type"] = to_json(service.type);
  if (service.type == "LoadBalancer" && !service.balancer_class.empty())
    spec["loadBalancerClass"] = to_json(service.balancer_class);
  if (service.ranges.empty()) return out;
  // Through another Node a caller would come with that Node's address, which the policy does not know.
  spec["externalTrafficPolicy"] = "Local";
  if (service.type == "LoadBalancer") spec["loadBalancerSourceRanges"] = service.ranges;
  return out;
}

}  // namespace rq::op
