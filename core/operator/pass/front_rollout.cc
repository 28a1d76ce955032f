#include "core/operator/pass/front_rollout.h"

#include <fmt/format.h>

#include <utility>

#include "core/operator/objects/names.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

constexpr std::int64_t kFrontStartNs = 120 * kSecond;  // for a Pod that runs to become ready

// `refused`: the API server does not let the workload create a Pod. The status names that cause in any phase.
std::string trouble_of_workload(const Observation& seen, std::string_view name, const Json* workload,
                                const std::vector<const Json*>& pods, bool refused) {
  if (workload == nullptr) return {};
  const std::string_view desired = kube::text_at(*workload, {"spec", "template", "metadata", "annotations", kRevisionAnnotation});
  bool old_serves = false, new_serves = false;
  std::vector<Pod> waiting;
  for (const Json* object : pods) {
    Pod pod = pod_of(*object);
    if (pod.ready) (pod.revision == desired ? new_serves : old_serves) = true;
    if (!pod.ready && !pod.terminating && pod.revision == desired) waiting.push_back(std::move(pod));
  }
  if (new_serves && !old_serves) return {};
  for (const Pod& pod : waiting) {
    // All of them are unready while no Broker serves, so a long wait means something only beside an old Pod that is ready.
    const bool is_late = old_serves && pod.unready_since && seen.wall.ns - pod.unready_since->ns >= kFrontStartNs;
    if (is_late || is_stuck(seen, pod)) return fmt::format("the rollout of {} is stuck: {}: {}", name, pod.name, pod.trouble);
  }
  return refused ? fmt::format("the rollout of {} is stuck: its new Pods are refused", name) : std::string();
}

}  // namespace

std::string front_trouble(const Observation& seen) {
  const std::string_view queue = kube::name_of(seen.queue);
  const Json* discovery = seen.object(kDeployments, discovery_name(queue));
  bool refused = false;
  if (discovery != nullptr)
    for (const Json& condition : kube::list_at(*discovery, {"status", "conditions"}))
      refused |= kube::text_at(condition, {"type"}) == "ReplicaFailure" && kube::text_at(condition, {"status"}) == "True";
  if (std::string trouble = trouble_of_workload(seen, "discovery", discovery, seen.discoveries, refused); !trouble.empty())
    return trouble;
  return trouble_of_workload(seen, "the proxy", seen.object(kDaemonSets, proxy_name(queue)), seen.proxies,
                             !seen.proxy_refusal.empty());
}

}  // namespace rq::op
