#include "core/operator/pass/cutover_inputs.h"

#include <algorithm>

#include "core/base/utc.h"
#include "core/operator/objects/kodo_objects.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

DiscoveryMode mode_named(std::string_view label) {
  return label == "kodo" ? DiscoveryMode::kodo : label == "direct" ? DiscoveryMode::direct : DiscoveryMode::none;
}

bool has_seen_its_spec(const Json& workload) {
  return kube::number_at(workload, {"status", "observedGeneration"}).value_or(0) >=
         kube::number_at(workload, {"metadata", "generation"}).value_or(0);
}

bool runs_in_kodo_mode(const Json& deployment) {
  for (const Json& container : kube::list_at(deployment, {"spec", "template", "spec", "containers"}))
    for (const Json& item : kube::list_at(container, {"env"}))
      if (kube::text_at(item, {"name"}) == kKodoModeVariable) return kube::text_at(item, {"value"}) == "true";
  return false;
}

void read_gateways(const Observation& seen, const Blueprint& blueprint, CutoverInputs& out) {
  const Json* set = seen.object(kStatefulSets, gateway_name(blueprint.queue));
  if (set == nullptr || !is_controlled_by(*set, blueprint.uid)) return;
  out.gateways = kube::number_at(*set, {"spec", "replicas"}).value_or(1);
  const std::string target = gateway_revision(blueprint);
  const std::string_view update = has_seen_its_spec(*set) ? kube::text_at(*set, {"status", "updateRevision"}) : "";
  for (const Json* object : seen.gateways) {
    const Pod pod = pod_of(*object);
    if (!pod.ready) continue;
    if (!update.empty() && kube::text_at(*object, {"metadata", "labels", "controller-revision-hash"}) == update)
      ++out.gateways_updated;
    if (pod.revision == target) ++out.gateways_current;
  }
}

void read_discovery(const Observation& seen, const Blueprint& blueprint, CutoverInputs& out) {
  const std::string name = discovery_name(blueprint.queue);
  if (const Json* service = seen.object(kServices, name))
    out.route = mode_named(kube::text_at(*service, {"spec", "selector", kModeLabel}));
  for (const Json* pod : seen.discoveries) {
    if (!pod_of(*pod).ready) continue;
    const DiscoveryMode mode = mode_named(kube::text_at(*pod, {"metadata", "labels", kModeLabel}));
    ++(mode == DiscoveryMode::kodo ? out.ready_kodo : mode == DiscoveryMode::direct ? out.ready_direct : out.ready_unlabelled);
  }
  const Json* deployment = seen.object(kDeployments, name);
  if (deployment == nullptr) return;
  const DiscoveryMode label = mode_named(kube::text_at(*deployment, {"spec", "template", "metadata", "labels", kModeLabel}));
  out.deployment = runs_in_kodo_mode(*deployment) && label != DiscoveryMode::direct ? DiscoveryMode::kodo : DiscoveryMode::direct;
  out.template_labelled = label == out.deployment;
  const std::int64_t replicas = kube::number_at(*deployment, {"spec", "replicas"}).value_or(1);
  const auto count = [&](std::string_view member) { return kube::number_at(*deployment, {"status", member}).value_or(0); };
  // The counts of Ready and available Pods include those of the previous template, so none of these may be left.
  out.deployment_available = replicas > 0 && has_seen_its_spec(*deployment) && count("replicas") <= count("updatedReplicas") &&
                             std::min({count("readyReplicas"), count("updatedReplicas"), count("availableReplicas")}) >= replicas;
}

void read_stored_cutover(const Json& queue, CutoverInputs& out) {
  for (const Json& condition : kube::list_at(queue, {"status", "conditions"})) {
    if (kube::text_at(condition, {"status"}) != "True") continue;
    const std::string_view type = kube::text_at(condition, {"type"});
    if (type == "KodoGatewaysActive") out.was_active = kube::text_at(condition, {"reason"}) == "Active";
    if (type != "KodoGatewaysAdvertised") continue;
    // A time that cannot be read never lets the grace period end.
    const auto since = parse_rfc3339(kube::text_at(condition, {"lastTransitionTime"}));
    out.advertised_since = since ? WallTime{*since * kSecond} : out.now;
  }
  const Json* baseline = kube::find(queue, {"status", "kodoProducerRestartBaselineNonce"});
  if (baseline != nullptr && baseline->is_string()) out.baseline = kube::text_at(*baseline, {});
}

}  // namespace

bool is_controlled_by(const Json& object, std::string_view uid) {
  return std::ranges::any_of(kube::list_at(object, {"metadata", "ownerReferences"}), [&](const Json& owner) {
    return kube::flag_at(owner, {"controller"}) && kube::text_at(owner, {"uid"}) == uid;
  });
}

CutoverInputs cutover_inputs(const Observation& seen, const Blueprint& blueprint, std::int64_t desired) {
  const Spec::Kodo& kodo = blueprint.spec.kodo;
  CutoverInputs out{.enabled = kodo.enabled,
                    .decommission_confirmed = kodo.decommission_confirmed,
                    .nonce = kodo.nonce,
                    .grace_seconds = kodo.grace_seconds,
                    .discovery_replicas = std::max<std::int64_t>(blueprint.spec.discoveries, 2),
                    .now = seen.wall};
  if (const Json* set = seen.object(kStatefulSets, blueprint.queue))
    out.brokers = kube::number_at(*set, {"spec", "replicas"}).value_or(1);
  out.brokers_ready = std::ranges::count_if(seen.brokers, &Pod::ready);
  out.brokers_current = is_exact_set(seen.brokers, desired) && std::ranges::all_of(seen.brokers, [&](const Pod& pod) {
                          return pod.ready && pod.revision == blueprint.revision;
                        });
  read_gateways(seen, blueprint, out);
  read_discovery(seen, blueprint, out);
  read_stored_cutover(seen.queue, out);
  return out;
}

}  // namespace rq::op
