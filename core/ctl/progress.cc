#include "core/ctl/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/ctl/table.h"

namespace rq::ctl {
namespace {

using kube::Json;
using State = Progress::State;

// Phases in which only a person can help.
constexpr std::array<std::string_view, 5> kDeadEnds{"PreflightBlocked", "StorageBlocked", "RolloutBlocked", "RolloutFailed",
                                                    "KodoDecommissionBlocked"};
constexpr std::array<std::string_view, 3> kTroubles{"ReconcileError", "MaintenanceBlocked", "InsufficientNodes"};

const Json* condition(const Json& queue, std::string_view type) {
  const auto& all = kube::list_at(queue, {"status", "conditions"});
  const auto found = std::ranges::find_if(all, [&](const Json& each) { return kube::text_at(each, {"type"}) == type; });
  return found == all.end() ? nullptr : &*found;
}

bool holds(const Json* condition, std::int64_t generation) {
  return condition != nullptr && kube::text_at(*condition, {"status"}) == "True" &&
         kube::number_at(*condition, {"observedGeneration"}).value_or(generation) >= generation;
}

bool is_done(const Json& queue, Action action, std::string_view argument, std::int64_t generation) {
  const std::string_view phase = kube::text_at(queue, {"status", "phase"});
  switch (action) {
    case Action::maintenance_begin:
      return kube::text_at(queue, {"status", "currentOperation", "kind"}) == "Maintenance" &&
             kube::text_at(queue, {"status", "currentOperation", "target"}) == argument &&
             kube::text_at(queue, {"status", "currentOperation", "phase"}) == "Completed";
    case Action::maintenance_end:
      return phase != "Maintenance" && phase != "MaintenanceBlocked" && phase != "ReconcileError";
    case Action::storage:
      return kube::text_at(queue, {"status", "desiredStorageSize"}) == argument && phase != "StorageResizing" &&
             holds(condition(queue, "StorageReady"), generation);
    case Action::rollout_pause:
      return phase == "RolloutPaused" || phase == "Ready";
    default:
      return phase == "Ready" && holds(condition(queue, "Ready"), generation);
  }
}

}  // namespace

Progress progress_of(const Json& queue, Action action, std::string_view argument, std::int64_t generation) {
  if (kube::number_at(queue, {"status", "observedGeneration"}).value_or(-1) < generation) {
    const bool left_alone = kube::text_at(queue, {"metadata", "annotations", "rustqueue.io/pause-reconciliation"}) == "true";
    return {State::going, left_alone ? "the operator waits until the annotation rustqueue.io/pause-reconciliation is removed"
                                     : "waiting for the operator to observe the change"};
  }
  const std::string_view phase = kube::text_at(queue, {"status", "phase"});
  Progress out;
  out.text = phase.empty() ? "no phase yet" : std::string(phase);
  const auto ready = kube::number_at(queue, {"status", "readyBrokers"}),
             wanted = kube::number_at(queue, {"status", "desiredBrokers"});
  if (ready && wanted) out.text += fmt::format(", {} of {} Brokers ready", *ready, *wanted);
  if (const std::string_view why = kube::text_at(queue, {"status", "message"}); !why.empty()) out.text += ": " + printable(why);
  if (phase == "RolloutAwaitingApproval") out.text += " (run `rollout approve` to continue)";
  if (phase == "RolloutPaused" && action != Action::rollout_pause) out.text += " (run `rollout resume` to continue)";
  const bool maintains = action == Action::maintenance_begin || action == Action::maintenance_end;
  if (phase == "Maintenance" && !maintains) out.text += " (other operations wait for `maintenance BROKER disable`)";
  if (is_done(queue, action, argument, generation)) {
    out.state = State::done;
  } else if (std::ranges::find(kDeadEnds, phase) != kDeadEnds.end()) {
    out.state = State::failed;
  } else if (std::ranges::find(kTroubles, phase) != kTroubles.end()) {
    out.state = State::stuck;
  }
  return out;
}

}  // namespace rq::ctl
