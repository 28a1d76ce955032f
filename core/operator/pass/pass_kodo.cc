// The steps of a pass that belong to the Kodo profile. cutover.h makes the decisions.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/operator/objects/kodo_objects.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/cutover_inputs.h"
#include "core/operator/pass/cutover_report.h"
#include "core/operator/pass/pass.h"

namespace rq::op {
namespace {

std::string first_gateway_trouble(const Observation& seen) {
  for (const Json* object : seen.gateways)
    if (const Pod pod = pod_of(*object); !pod.ready) return fmt::format("{}: {}", pod.name, pod.trouble);
  return {};
}

}  // namespace

// Every pass starts from the topology as it is, so one that stops early neither advances nor resets the cutover.
bool Pass::keep_topology() {
  const CutoverInputs in = cutover_inputs(seen_, blueprint_, desired_);
  blueprint_.topology = current_topology(in);
  return !is_decommission_blocked(in);
}

Plan Pass::stop_at_decommission() {
  std::string message =
      "spec.kodoCompatibility.enabled is false, but Kodo may still use the Gateways, so nothing is changed: stop every Kodo "
      "workload and set spec.kodoCompatibility.decommissionConfirmed to true, or enable the profile again";
  desired_ = std::max(desired_, kGatewayCount);
  report_.conditions.push_back({"KodoGatewaysActive", true, "RetainedForSafety", message});
  report_.conditions.push_back({"KodoDecommissionConfirmed", false, "ConfirmationRequired", message});
  return stop(Phase::kodo_decommission_blocked, std::move(message));
}

void Pass::advance_cutover() {
  const CutoverInputs in = cutover_inputs(seen_, blueprint_, desired_);
  const Cutover next = next_cutover(in);
  cutover_ = cutover_wait(in, next, first_gateway_trouble(seen_));
  held_ = !next.disruptions_allowed;
  judge_leaver();
  blueprint_.topology = next.topology;
  report_.restart_baseline.emplace(next.baseline);
  for (Condition& condition : cutover_conditions(in, next)) report_.conditions.push_back(std::move(condition));
  if (!in.enabled) return;
  if (in.advertised_since && !next.advertised)
    plan_.events.push_back({"KodoAdvertisementLost",
                            "discovery stopped advertising the Kodo Gateways from all of its replicas: the grace period "
                            "starts again, and the Kodo publishers need another restart and confirmation",
                            true});
  const bool new_spec =
      kube::number_at(seen_.queue, {"status", "observedGeneration"}) != kube::number_at(seen_.queue, {"metadata", "generation"});
  if (new_spec && !blueprint_.spec.has_policies)
    plan_.events.push_back({"KodoWithoutNetworkPolicies",
                            "spec.networkPolicy.enabled is false: unless your own policies prevent it, every Pod can publish "
                            "to the Gateways, the proxy and the Brokers",
                            true});
}

// No Broker may be disrupted, so a rollout, a scale-down or a maintenance waits.
void Pass::hold() {
  const bool maintained = blueprint_.spec.maintenance && blueprint_.spec.maintenance->enabled;
  const bool outdated = std::ranges::any_of(seen_.brokers, [&](const Pod& pod) { return pod.revision != blueprint_.revision; });
  const bool settled =
      is_exact_set(seen_.brokers, desired_) && !outdated && std::ranges::count_if(seen_.brokers, &Pod::ready) == desired_;
  const bool only_restart = cutover_->phase == Phase::waiting_for_kodo_producer_restart;
  report_.phase = (settled && !maintained) || only_restart ? cutover_->phase : Phase::waiting_for_kodo_cutover;
  report_.message = cutover_->message;
  if (maintained || current_ != desired_) return;
  // The wait is longer than a rollout's default timeout, and a paused rollout's time does not count.
  Operation operation = rollout_operation();
  if (has_failed(operation.id)) return;
  operation.phase = settled ? OperationPhase::completed : OperationPhase::paused;
  operation.message = settled ? "all Brokers are on the desired revision" : report_.message;
  report_.operation = std::move(operation);
}

// A cluster is Ready only when its cutover or decommission is complete.
void Pass::wait_for_cutover() {
  if (report_.phase != Phase::ready || cutover_->phase == Phase::ready) return;
  report_.phase = cutover_->phase;
  report_.message = cutover_->message;
}

// A nonce that is set between this pass's read and its status write precedes the advertisement, and must not confirm it. The
// status that captures the baseline is therefore written only if the RustQueue has not changed.
void Pass::guard_baseline() {
  if (!report_.restart_baseline || !*report_.restart_baseline || plan_.status.empty()) return;
  const Json* stored = kube::find(seen_.queue, {"status", "kodoProducerRestartBaselineNonce"});
  if (stored == nullptr || !stored->is_string())
    plan_.status["metadata"] = Object{{"resourceVersion", to_json(kube::version_of(seen_.queue))}};
}

// For the objects that the cutover controls.
void Pass::apply_topology(const Blueprint& from, bool wanted, const kube::Resource& resource, Object object) {
  const std::string name(from_json(object.at("metadata").at("name").get_string()));
  if (from.topology.frozen && seen_.object(resource, name) != nullptr) return;
  if (!wanted) return remove_if_owned(resource, name);
  apply(resource, std::move(object));
}

void Pass::remove_if_owned(const kube::Resource& resource, const std::string& name) {
  const Json* live = seen_.object(resource, name);
  if (live == nullptr || !is_controlled_by(*live, blueprint_.uid)) return;
  plan_.steps.push_back({.request = {.verb = kube::Verb::remove,
                                     .resource = resource,
                                     .name_space = blueprint_.name_space,
                                     .name = name,
                                     .body = kube::deletion({.uid = kube::uid_of(*live)})}});
}

// The Gateways' policy is created before their Pods and deleted after them.
void Pass::apply_gateways(const Blueprint& from) {
  if (from.topology.profile) {
    apply_topology(from, from.spec.has_policies, kPolicies, gateway_policy(from));
    apply_topology(from, true, kServices, gateway_publish_service(from));
    apply_topology(from, true, kServices, gateway_headless_service(from));
    apply_topology(from, true, kStatefulSets, gateway_set(from));
    apply_topology(from, true, kBudgets, gateway_budget(from));
    return;
  }
  remove_if_owned(kStatefulSets, gateway_name(from.queue));
  remove_if_owned(kServices, gateway_publish_name(from.queue));
  remove_if_owned(kServices, gateways_name(from.queue));
  remove_if_owned(kBudgets, gateway_budget_name(from.queue));
  remove_if_owned(kPolicies, gateway_policy_name(from.queue));
  remove_if_owned(kPolicies, proxy_policy_name(from.queue));
}

// While a decommission is blocked, the spec no longer has the profile's values, but Brokers that restart still need them.
void Pass::keep_profile(Spec& spec) const {
  if (spec.kodo.enabled || spec.kodo.decommission_confirmed || !blueprint_.topology.profile || floor_ < 2) return;
  spec.kodo.enabled = true;
  spec.tls_required = false;
  if (spec.requires_certificates()) spec.tls_client_auth = "none";
  spec.message_bytes = kMessageBytesMax;
  spec.bootstrap_seconds = std::max<std::int64_t>(spec.bootstrap_seconds, 180);
  spec.connection_delivery_bytes = std::max(spec.connection_delivery_bytes, 128 * kMiB);
  spec.websocket.frame_bytes = std::max(spec.websocket.frame_bytes, 128 * kMiB);
}

}  // namespace rq::op
