#include "core/operator/objects/narrowing.h"

#include <algorithm>
#include <utility>

#include "core/operator/objects/networks.h"

namespace rq::op {
namespace {

bool is_within(const kube::Json& range, const Array& networks) {
  return networks.empty() || std::ranges::any_of(networks, [own = prefix_of(range)](const kube::Json& network) {
           return own.starts_with(prefix_of(network));
         });
}

Object head_like(const Blueprint& from, std::string_view api_version, std::string_view kind, const kube::Json& live) {
  Object out =
      head_of(from, api_version, kind, kube::name_of(live), kube::text_at(live, {"metadata", "labels", kComponentLabel}));
  if (const kube::Json* annotations = kube::find(live, {"metadata", "annotations"})) {
    kube::Json& own = out["metadata"].as_object()["annotations"] = *annotations;
    own.as_object().erase(to_json(kAppliedAnnotation));
  }
  return out;
}

}  // namespace

std::optional<Array> narrower_ranges(const Array& live, const Array& wanted) {
  for (const Array* ranges : {&live, &wanted})
    if (std::ranges::any_of(*ranges, [](const kube::Json& range) { return prefix_of(range).empty(); })) return std::nullopt;
  Array both;
  for (const kube::Json& range : live)
    if (is_within(range, wanted)) both.push_back(range);
  if (!live.empty() && both.size() == live.size()) return std::nullopt;
  for (const kube::Json& range : wanted)
    if (is_within(range, live) && std::ranges::find(both, range) == both.end()) both.push_back(range);
  if (both.empty()) return std::nullopt;
  return both;
}

// It is applied and not patched, because a later apply could not remove what a patch has set.
std::optional<Object> narrowed_service(const Blueprint& from, const kube::Json& live, const Array& wanted) {
  const auto ranges = narrower_ranges(kube::list_at(live, {"spec", "loadBalancerSourceRanges"}), wanted);
  const bool balanced = kube::text_at(live, {"spec", "type"}) == "LoadBalancer";
  if (!ranges || (!balanced && kube::text_at(live, {"spec", "externalTrafficPolicy"}) == "Local")) return std::nullopt;
  Object out = head_like(from, "v1", "Service", live);
  Object& spec = out["spec"].emplace_object();
  for (const char* member :
       {"type", "selector", "ports", "loadBalancerClass", "publishNotReadyAddresses", "ipFamilyPolicy", "ipFamilies"})
    if (const kube::Json* value = kube::find(live, {"spec", member})) spec[member] = *value;
  if (Array* ports = spec["ports"].if_array())
    for (kube::Json& port : *ports) port.as_object().erase("nodePort");  // It stays the API server's.
  spec["externalTrafficPolicy"] = "Local";
  if (balanced) spec["loadBalancerSourceRanges"] = *ranges;
  return out;
}

// The first rule of each policy is for the cluster's own Pods, and the second for the networks outside.
std::optional<Object> narrowed_policy(const Blueprint& from, const kube::Json& live, const Array& wanted) {
  const Array& rules = kube::list_at(live, {"spec", "ingress"});
  if (rules.size() != 2) return std::nullopt;
  Array admitted;
  for (const kube::Json& peer : kube::list_at(rules[1], {"from"}))
    admitted.emplace_back(to_json(kube::text_at(peer, {"ipBlock", "cidr"})));
  const auto ranges = narrower_ranges(admitted, wanted);
  if (!ranges) return std::nullopt;
  Object out = head_like(from, "networking.k8s.io/v1", "NetworkPolicy", live);
  out["spec"] = live.at("spec");
  Array& peers = out["spec"].at("ingress").at(1).as_object()["from"].emplace_array();
  for (const kube::Json& range : *ranges) peers.push_back(Object{{"ipBlock", Object{{"cidr", range}}}});
  return out;
}

}  // namespace rq::op
