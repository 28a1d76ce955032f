#include "core/api/phase.h"

#include <algorithm>
#include <array>

#include "core/base/check.h"

namespace rq::api {
namespace {

struct Row {
  Phase phase;
  std::string_view name;
  Outlook outlook;
};
constexpr std::array kPhases = std::to_array<Row>({
    {Phase::preflight, "Preflight", Outlook::progressing},
    {Phase::preflight_blocked, "PreflightBlocked", Outlook::blocked},
    {Phase::storage_resizing, "StorageResizing", Outlook::progressing},
    {Phase::storage_blocked, "StorageBlocked", Outlook::blocked},
    {Phase::reconcile_error, "ReconcileError", Outlook::retrying},
    {Phase::insufficient_nodes, "InsufficientNodes", Outlook::waiting},
    {Phase::maintenance, "Maintenance", Outlook::steady},
    {Phase::maintenance_blocked, "MaintenanceBlocked", Outlook::waiting},
    {Phase::draining, "Draining", Outlook::progressing},
    {Phase::scaling, "Scaling", Outlook::progressing},
    {Phase::rolling, "Rolling", Outlook::progressing},
    {Phase::rollout_paused, "RolloutPaused", Outlook::progressing},
    {Phase::rollout_awaiting_approval, "RolloutAwaitingApproval", Outlook::progressing},
    {Phase::rollout_blocked, "RolloutBlocked", Outlook::blocked},
    {Phase::rollout_failed, "RolloutFailed", Outlook::blocked},
    {Phase::waiting_for_kodo_gateways, "WaitingForKodoGateways", Outlook::progressing},
    {Phase::waiting_for_kodo_advertisement, "WaitingForKodoAdvertisement", Outlook::progressing},
    {Phase::waiting_for_kodo_cutover, "WaitingForKodoCutover", Outlook::progressing},
    {Phase::waiting_for_kodo_producer_restart, "WaitingForKodoProducerRestart", Outlook::progressing},
    {Phase::disabling_kodo, "DisablingKodo", Outlook::progressing},
    {Phase::kodo_decommission_blocked, "KodoDecommissionBlocked", Outlook::blocked},
    {Phase::ready, "Ready", Outlook::steady},
});
static_assert(kPhases.size() == static_cast<std::size_t>(Phase::ready) + 1);

constexpr std::array kOperationPhases =
    std::to_array<std::string_view>({"Preflight", "WaitingForReady", "Draining", "Replacing", "Paused", "AwaitingCanaryApproval",
                                     "Blocked", "Failed", "Completed"});
static_assert(kOperationPhases.size() == static_cast<std::size_t>(OperationPhase::completed) + 1);

const Row& row_of(Phase phase) {
  const auto at = std::ranges::find(kPhases, phase, &Row::phase);
  RQ_CHECK(at != kPhases.end());
  return *at;
}

}  // namespace

std::string_view phase_name(Phase phase) { return row_of(phase).name; }
Outlook outlook_of(Phase phase) { return row_of(phase).outlook; }

std::optional<Phase> parse_phase(std::string_view name) {
  const auto at = std::ranges::find(kPhases, name, &Row::name);
  return at == kPhases.end() ? std::nullopt : std::optional(at->phase);
}

std::string_view phase_name(OperationPhase phase) { return kOperationPhases.at(static_cast<std::size_t>(phase)); }

std::optional<OperationPhase> parse_operation_phase(std::string_view name) {
  const auto at = std::ranges::find(kOperationPhases, name);
  return at == kOperationPhases.end() ? std::nullopt : std::optional(static_cast<OperationPhase>(at - kOperationPhases.begin()));
}

}  // namespace rq::api
