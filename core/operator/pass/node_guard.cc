#include "core/operator/pass/node_guard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/operator/pass/node_fit.h"

namespace rq::op {
namespace {

const Json* entry_of(const ObjectsByName* objects, const std::string& name) {
  if (objects == nullptr) return nullptr;
  const auto at = objects->find(name);
  return at == objects->end() ? nullptr : &at->second;
}

bool would_lose_messages(const Observation& seen, const Pod& pod, const Json& node) {
  for (const auto* claims : {&seen.claims, &seen.unlabelled_claims}) {
    const auto claim = std::ranges::find(*claims, pod.ordinal, &Claim::ordinal);
    if (claim == claims->end() || !claim->has_volume()) continue;
    const Json* volume = entry_of(seen.volumes, claim->volume);
    return volume != nullptr && volume_is_on(*volume, node);
  }
  return false;
}

const Json* node_at_risk(const Observation& seen, const Pod& pod) {
  const Json* node = entry_of(seen.nodes, pod.node);
  if (node == nullptr || kube::find(*node, {"metadata", "labels", "karpenter.sh/nodepool"}) == nullptr) return nullptr;
  return would_lose_messages(seen, pod, *node) ? node : nullptr;
}

}  // namespace

std::vector<Step> guard_nodes(const Observation& seen) {
  std::vector<Step> out;
  for (const Pod& pod : seen.brokers) {
    if (pod.guards_node || pod.terminating || node_at_risk(seen, pod) == nullptr) continue;
    Object annotations;
    annotations[to_json(kGuardAnnotation)] = "true";
    out.push_back({.request = {.verb = kube::Verb::merge,
                               .resource = kPods,
                               .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                               .name = pod.name,
                               .body = Object{{"metadata", Object{{"annotations", std::move(annotations)}}}},
                               .manager = std::string(kManager)},
                   .best_effort = true});
  }
  return out;
}

std::optional<Condition> nodes_protected(const Observation& seen) {
  constexpr std::string_view kType = "NodesProtected";
  constexpr std::size_t kShownMax = 20;
  std::vector<std::string_view> open;
  for (const Pod& pod : seen.brokers) {
    const Json* node = node_at_risk(seen, pod);
    if (node != nullptr && kube::text_at(*node, {"metadata", "annotations", kGuardAnnotation}) != "true" &&
        open.size() < kShownMax)
      open.push_back(pod.node);
  }
  if (!open.empty())
    return Condition{
        kType, false, "NotAnnotated",
        fmt::format("Karpenter can delete these Nodes with their messages: kubectl annotate --overwrite node {} {}=true",
                    fmt::join(open, " "), kGuardAnnotation)};
  if (!shows_condition(seen.queue, kType)) return std::nullopt;
  return Condition{kType, true, "Annotated",
                   "no Broker's Node lacks Karpenter's annotation, which does not stop expiry or Node repair"};
}

}  // namespace rq::op
