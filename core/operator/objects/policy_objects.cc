// The NetworkPolicies: who may connect to which port. Each selects Pods by all of the operator's labels, so that none applies to
// another application that has the same instance name. The policies of the Console and the operator belong to the chart.
#include <initializer_list>
#include <utility>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/external_access.h"

namespace rq::op {
namespace {

Object ingress_rule(Array peers, std::initializer_list<std::int64_t> numbers) {
  Array ports;
  for (const std::int64_t number : numbers) ports.push_back(Object{{"protocol", "TCP"}, {"port", number}});
  Object out{{"ports", std::move(ports)}};
  if (!peers.empty()) out["from"] = std::move(peers);
  return out;
}

// Without ranges a rule has no peers, and admits everybody.
Array network_peers(const Array& ranges) {
  Array out;
  for (const auto& range : ranges) out.push_back(Object{{"ipBlock", Object{{"cidr", range}}}});
  return out;
}

Object matching(Object labels) { return {{"matchLabels", std::move(labels)}}; }

Object pods_labelled(Object labels) { return {{"podSelector", matching(std::move(labels))}}; }

// The chart gives these labels to the Console and to the Pod of `helm test` too.
Object own_peer(const Blueprint& from) {
  return pods_labelled({{to_json(kNameLabel), "rustqueue"}, {to_json(kInstanceLabel), to_json(from.queue)}});
}

// Both selectors are in one peer, so a Pod must match both. An empty Pod selector would admit every Pod, so the default applies.
Object kodo_peer(const Spec::Kodo& kodo) {
  Object out{{"podSelector", matching(kodo.pods.empty() ? Object{{to_json(kNameLabel), "kodo"}} : kodo.pods)}};
  if (!kodo.namespaces.empty()) out["namespaceSelector"] = matching(kodo.namespaces);
  return out;
}

// The installation's own Pods and those that the user allows, which by default are those of its namespace. An older installation
// admits every Pod of the cluster instead. Then the peers that the user adds.
//
// The operator is named by the labels that every release of the chart and of k8s/operator.yaml has. After a rollback, the older
// one must still reach the Brokers, or it would never rewrite their policy.
Array cluster_peers(const Blueprint& from) {
  const Spec& spec = from.spec;
  Array out;
  if (from.admits_all_namespaces) {
    out.push_back(Object{{"namespaceSelector", Object()}});
  } else {
    out.push_back(own_peer(from));
    out.push_back(pods_labelled({{to_json(kNameLabel), "rustqueue"}, {to_json(kComponentLabel), "operator"}}));
    out.push_back(pods_labelled({{to_json(kNameLabel), "rustqueue-operator"}}));
    if (from.under_kodo()) out.push_back(kodo_peer(spec.kodo));
    if (spec.only_peers.empty()) out.push_back(Object{{"podSelector", Object()}});
    out.insert(out.end(), spec.only_peers.begin(), spec.only_peers.end());
  }
  out.insert(out.end(), spec.more_peers.begin(), spec.more_peers.end());
  return out;
}

// Under the Kodo profile only RustQueue and Kodo speak NSQ. HTTP stays open, since publishing there needs the admin token.
Array kodo_rules(const Blueprint& from) {
  return {ingress_rule({own_peer(from), kodo_peer(from.spec.kodo)}, {4150}), ingress_rule(cluster_peers(from), {4151})};
}

Object policy_of(const Blueprint& from, std::string_view name, std::string_view component, Object pods, Array rules) {
  Object out = head_of(from, "networking.k8s.io/v1", "NetworkPolicy", name, component);
  out["spec"] = Object{{"podSelector", std::move(pods)}, {"policyTypes", Array{"Ingress"}}, {"ingress", std::move(rules)}};
  return out;
}

}  // namespace

Object broker_policy(const Blueprint& from) {
  Array rules = from.spec.kodo.enabled ? kodo_rules(from) : Array{ingress_rule(cluster_peers(from), {4150, 4151})};
  return policy_of(from, broker_policy_name(from.queue), kBroker, matching(labels_of(from.queue, kBroker)), std::move(rules));
}

// For discovery, and for the proxy unless the Kodo profile gives it a policy of its own. The cluster's peers reach every port.
Object internal_policy(const Blueprint& from) {
  Array components{to_json(kDiscovery)};
  Array rules{Object{{"from", cluster_peers(from)}}};
  if (!from.topology.profile) {
    components.emplace_back(to_json(kProxy));
    // Only proxies listen on this port. Without networks it is open to everybody, as the Service is.
    const Spec::ProxyService& service = from.spec.proxy_service;
    Array networks = network_peers(service.ranges);
    if (service.external() || !networks.empty()) rules.push_back(ingress_rule(std::move(networks), {4150}));
  }
  Object labels = labels_of(from.queue, {});
  labels.erase(to_json(kComponentLabel));
  Object pods = matching(std::move(labels));
  pods["matchExpressions"] =
      Array{Object{{"key", to_json(kComponentLabel)}, {"operator", "In"}, {"values", std::move(components)}}};
  return policy_of(from, internal_policy_name(from.queue), kRuntime, std::move(pods), std::move(rules));
}

// The chart cannot tell an upgrade from an installation, so by default its policies for the Console and the operator's metrics
// admit one namespace. Policies add up, and this one gives an older installation the other namespaces back.
Object all_namespaces_policy(const Blueprint& from) {
  return policy_of(from, all_namespaces_policy_name(from.queue), kRuntime,
                   matching({{to_json(kPeersLabel), to_json(from.queue)}}),
                   Array{ingress_rule(cluster_peers(from), {4180, 8080})});
}

// These two repeat the rule for the cluster's own Pods, so that they shut nobody out where they are the first policy of a Pod.
Object external_broker_policy(const Blueprint& from, Array pod_names) {
  Object pods = matching(labels_of(from.queue, kBroker));
  pods["matchExpressions"].emplace_array().push_back(
      Object{{"key", to_json(kPodOfSetLabel)}, {"operator", "In"}, {"values", std::move(pod_names)}});
  Array rules{ingress_rule(cluster_peers(from), {4150, 4151}), ingress_rule(network_peers(from.spec.external.ranges), {4150})};
  return policy_of(from, external_brokers_name(from.queue), kExternal, std::move(pods), std::move(rules));
}

Object external_lookup_policy(const Blueprint& from) {
  Array rules{ingress_rule(cluster_peers(from), {4161}),
              ingress_rule(network_peers(from.spec.external.ranges), {kExternalLookupPort})};
  return policy_of(from, external_lookup_name(from.queue), kExternal, matching(labels_of(from.queue, kDiscovery)),
                   std::move(rules));
}

Object proxy_policy(const Blueprint& from) {
  return policy_of(from, proxy_policy_name(from.queue), kProxy, matching(labels_of(from.queue, kProxy)), kodo_rules(from));
}

Object gateway_policy(const Blueprint& from) {
  Array kodo;
  kodo.push_back(kodo_peer(from.spec.kodo));
  Array rules{ingress_rule(std::move(kodo), {4150, 4152, 4153, 4151, 4154, 4155}), ingress_rule(cluster_peers(from), {4160})};
  return policy_of(from, gateway_policy_name(from.queue), kGateway, matching(labels_of(from.queue, kGateway)), std::move(rules));
}

}  // namespace rq::op
