#include "core/ctl/change/progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/api/names.h"
#include "core/api/phase.h"
#include "core/api/scale_down.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

using api::find_condition;
using api::Phase;
using kube::Json;
using State = Progress::State;

bool holds(const Json* condition, std::int64_t generation) {
  return condition != nullptr && kube::text_at(*condition, {"status"}) == "True" &&
         kube::number_at(*condition, {"observedGeneration"}).value_or(generation) >= generation;
}

// A scale-down may wait for weeks after the rollout is complete.
bool waits_only_for_scale_down(const Json& queue, std::int64_t generation) {
  const Json* leaving = find_condition(queue, api::kScalingDown);
  return holds(leaving, generation) && kube::text_at(*leaving, {"reason"}) == api::kOnlyScaleDown;
}

// A rollout is under way, and fails by itself when its time is over.
bool is_timed(const Json& queue) {
  const auto phase = api::operation_phase_of(queue);
  return phase && api::is_timed(*phase) && kube::text_at(queue, {"status", "currentOperation", "kind"}).starts_with("Roll");
}

bool is_done(const Json& queue, Action action, std::string_view argument, std::int64_t generation) {
  const auto phase = api::phase_of(queue);
  switch (action) {
    case Action::maintenance_begin:
      return kube::text_at(queue, {"status", "currentOperation", "kind"}) == "Maintenance" &&
             kube::text_at(queue, {"status", "currentOperation", "target"}) == argument &&
             api::operation_phase_of(queue) == api::OperationPhase::completed;
    case Action::maintenance_end:
      return phase != Phase::maintenance && phase != Phase::maintenance_blocked && phase != Phase::reconcile_error;
    case Action::storage:
      return kube::text_at(queue, {"status", "desiredStorageSize"}) == argument && phase != Phase::storage_resizing &&
             holds(find_condition(queue, "StorageReady"), generation);
    case Action::rollout_pause:
      return phase == Phase::rollout_paused || phase == Phase::ready || waits_only_for_scale_down(queue, generation);
    default:
      // After `rollout status`, a script may destroy the Node of the Broker that has left.
      return (phase == Phase::ready && holds(find_condition(queue, "Ready"), generation)) ||
             ((action != Action::rollout_status || argument == "rollout") && waits_only_for_scale_down(queue, generation));
  }
}

}  // namespace

Progress progress_of(const Json& queue, Action action, std::string_view argument, std::int64_t generation) {
  if (kube::number_at(queue, {"status", "observedGeneration"}).value_or(-1) < generation) {
    const bool left_alone = kube::text_at(queue, {"metadata", "annotations", api::kPauseAnnotation}) == "true";
    return {State::going, left_alone ? "the operator waits until the annotation rustqueue.io/pause-reconciliation is removed"
                                     : "waiting for the operator to observe the change"};
  }
  const std::string_view name = kube::text_at(queue, {"status", "phase"});
  const auto phase = api::parse_phase(name);
  Progress out;
  out.text = name.empty() ? "no phase yet" : std::string(name);
  const auto ready = kube::number_at(queue, {"status", "readyBrokers"}),
             wanted = kube::number_at(queue, {"status", "desiredBrokers"});
  if (ready && wanted) out.text += fmt::format(", {} of {} Brokers ready", *ready, *wanted);
  if (const std::string_view why = kube::text_at(queue, {"status", "message"}); !why.empty()) out.text += ": " + printable(why);
  if (phase == Phase::rollout_awaiting_approval) out.text += " (run `rollout approve` to continue)";
  if (phase == Phase::rollout_paused && action != Action::rollout_pause) out.text += " (run `rollout resume` to continue)";
  if (action == Action::rollout_status && waits_only_for_scale_down(queue, generation))
    out.text += " (the other Brokers are up to date)";
  const bool maintains = action == Action::maintenance_begin || action == Action::maintenance_end;
  if (phase == Phase::maintenance && !maintains) out.text += " (other operations wait for `maintenance BROKER disable`)";
  // A script must not take a rollout of credentials for a success while a Broker admits everyone.
  const Json* stalled = find_condition(queue, "Stalled");
  if (action == Action::rollout_status && holds(stalled, generation) && kube::text_at(*stalled, {"reason"}) == "BrokerOpen") {
    out.state = State::stuck;
  } else if (is_done(queue, action, argument, generation)) {
    const Json* degraded = find_condition(queue, api::kDegraded);
    const bool lacks_names = action == Action::rollout_status && holds(degraded, generation) &&
                             kube::text_at(*degraded, {"reason"}) == api::kCertificateLacksName;
    out.state = lacks_names ? State::failed : State::done;
    if (lacks_names) out.text += "; " + printable(kube::text_at(*degraded, {"message"}));
  } else if (phase && api::outlook_of(*phase) == api::Outlook::blocked) {
    out.state = State::failed;
  } else if (phase && api::is_degraded(*phase)) {
    out.state = State::stuck;
  } else if (phase == Phase::preflight && holds(stalled, generation) && !is_timed(queue)) {
    // A Node that reboots, or that an autoscaler has yet to add, gets the time of a rollout.
    out.state = State::stuck;
    out.patience_ns =
        std::clamp<std::int64_t>(kube::number_at(queue, {"spec", "rollout", "timeoutSeconds"}).value_or(600), 1, INT32_MAX) *
        kSecond;
  }
  return out;
}

api::SecretVersions observed_secrets(const Json& queue, std::int64_t generation) {
  const Json* observed = find_condition(queue, api::kSecretsObserved);
  return holds(observed, generation) ? api::read_versions(kube::text_at(*observed, {"message"})) : api::SecretVersions();
}

Progress awaiting_users(const Json& queue, Progress progress) {
  const Json* applied = find_condition(queue, api::kUsersApplied);
  if (progress.state != State::done || api::phase_of(queue) != Phase::ready || applied == nullptr || holds(applied, 0))
    return progress;
  return {State::going, "waiting for the users file: " + printable(kube::text_at(*applied, {"message"}))};
}

std::string operator_selector(const Json& queue) {
  const std::string_view name = kube::text_at(queue, {"metadata", "labels", api::kNameLabel});
  return fmt::format("{}={},{}=operator", api::kNameLabel, name.empty() ? "rustqueue" : name, api::kComponentLabel);
}

bool is_replacing_operator(const Json& deployment) {
  const auto count = [&](std::string_view name) { return kube::number_at(deployment, {"status", name}).value_or(0); };
  if (count("observedGeneration") < kube::number_at(deployment, {"metadata", "generation"}).value_or(0)) return true;
  const Json* progressing = find_condition(deployment, "Progressing");
  if (!holds(progressing, 0) || kube::text_at(*progressing, {"reason"}) == "NewReplicaSetAvailable") return false;
  return count("replicas") > count("updatedReplicas") || count("availableReplicas") == 0;
}

}  // namespace rq::ctl
