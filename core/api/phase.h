// The values of a RustQueue's status.phase. The operator writes them; rustqueuectl and the Console read them.
// To add a phase, add a value here and a row to the table in phase.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/kube/json.h"

namespace rq::api {

enum class Phase : std::uint8_t {
  preflight,
  preflight_blocked,
  storage_resizing,
  storage_blocked,
  reconcile_error,
  insufficient_nodes,
  maintenance,
  maintenance_blocked,
  draining,
  scaling,
  rolling,
  rollout_paused,
  rollout_awaiting_approval,
  rollout_blocked,
  rollout_failed,
  waiting_for_kodo_gateways,
  waiting_for_kodo_advertisement,
  waiting_for_kodo_cutover,
  waiting_for_kodo_producer_restart,
  disabling_kodo,
  kodo_decommission_blocked,
  ready,
};

// What a phase means for somebody who waits for the cluster.
enum class Outlook : std::uint8_t {
  steady,       // The cluster is as it was asked to be.
  progressing,  // The operator is working towards that.
  retrying,     // A pass failed, and the operator tries again.
  waiting,      // The operator needs a Node or a Broker, which may come by itself or need a person.
  blocked,      // Nothing happens until a person acts.
};

std::string_view phase_name(Phase phase);
Outlook outlook_of(Phase phase);
inline bool is_degraded(Phase phase) { return outlook_of(phase) >= Outlook::retrying; }
inline bool is_stalled(Phase phase) { return outlook_of(phase) >= Outlook::waiting; }

// Returns nothing for an empty name, and for a phase of a newer operator.
std::optional<Phase> parse_phase(std::string_view name);
inline std::optional<Phase> phase_of(const kube::Json& queue) { return parse_phase(kube::text_at(queue, {"status", "phase"})); }

// The values of status.currentOperation.phase. Its timeout runs during the first four.
enum class OperationPhase : std::uint8_t {
  preflight,
  waiting_for_ready,
  draining,
  replacing,
  paused,
  awaiting_canary_approval,
  blocked,
  failed,
  completed,
};
inline bool is_timed(OperationPhase phase) { return phase < OperationPhase::paused; }
inline bool has_ended(OperationPhase phase) { return phase >= OperationPhase::blocked; }

std::string_view phase_name(OperationPhase phase);
std::optional<OperationPhase> parse_operation_phase(std::string_view name);
inline std::optional<OperationPhase> operation_phase_of(const kube::Json& queue) {
  return parse_operation_phase(kube::text_at(queue, {"status", "currentOperation", "phase"}));
}

}  // namespace rq::api
