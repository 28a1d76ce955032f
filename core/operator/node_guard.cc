#include "core/operator/node_guard.h"

#include <algorithm>
#include <utility>

#include "core/operator/node_fit.h"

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
    return volume == nullptr ? seen.volumes == nullptr : volume_is_on(*volume, node);
  }
  return false;
}

}  // namespace

std::vector<Step> guard_nodes(const Observation& seen) {
  std::vector<Step> out;
  for (const Pod& pod : seen.brokers) {
    const Json* node = pod.guards_node || pod.terminating ? nullptr : entry_of(seen.nodes, pod.node);
    if (node == nullptr || kube::find(*node, {"metadata", "labels", "karpenter.sh/nodepool"}) == nullptr) continue;
    if (!would_lose_messages(seen, pod, *node)) continue;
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

}  // namespace rq::op
