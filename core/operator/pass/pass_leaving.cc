// The Broker that a scale-down is emptying. One delayed message can keep it for weeks, so nothing else waits for it.
//
//  I1 Its drain holds while another Broker serves, because every publish that it took could start the wait again.
//  I2 A rollout and a maintenance go on beside it, and the disruption budget counts the others.
//  I3 Once it is empty, its removal waits for a replacement that has begun, and for no other part of a rollout.
//  I4 I2 also holds while it has no Node, unless its Pod could take the Node of a Broker that is being replaced.
#include <fmt/format.h>

#include <algorithm>

#include "core/api/scale_down.h"
#include "core/operator/objects/live.h"
#include "core/operator/pass/pass.h"

namespace rq::op {

const Pod* Pass::broker_named(std::string_view name) const {
  const auto at = std::ranges::find(seen_.brokers, name, &Pod::name);
  return at == seen_.brokers.end() ? nullptr : &*at;
}

std::string_view Pass::requested_maintenance() const {
  const auto& maintenance = blueprint_.spec.maintenance;
  return maintenance && maintenance->enabled ? std::string_view(maintenance->broker) : std::string_view();
}

// The Broker whose removal has begun and is still wanted; empty: there is none. Its drain shows that it has begun even if the
// status was never written, and the status shows it across a restart of the Broker. One that lost its Node first
// cannot be drained, and takes no publishes either.
std::string Pass::leaving_broker() const {
  if (current_ <= desired_) return {};
  const std::string name = broker_name(blueprint_.queue, static_cast<std::uint32_t>(current_ - 1));
  const Pod* pod = broker_named(name);
  const bool begins = report_.phase == Phase::draining && (choice_.drain || (pod != nullptr && placement_->is_stranded(*pod)));
  const bool drained = pod != nullptr && is_emptying(seen_, *pod) && name != requested_maintenance();
  return begins || drained || api::leaving_broker_of(seen_.queue) == name ? name : std::string();
}

// The leaving Broker, while it is to stay drained. A drain would hide why one delivers nothing.
std::string Pass::emptied_broker() const {
  const std::string name = leaving_broker();
  if (name.empty() || held_ || name == requested_maintenance()) return {};
  const Pod* pod = broker_named(name);
  return (pod == nullptr || !cannot_deliver(seen_, *pod)) && has_stand_in(name) ? name : std::string();
}

// The leaving Broker, if I4 applies to it.
std::string Pass::stranded_broker() const {
  const Pod* pod = broker_named(emptied_broker());
  return pod != nullptr && placement_->is_stranded(*pod) ? pod->name : std::string();
}

// Whether publishes have another place to go. Who allows the restart of a lone Broker accepts that they have none meanwhile.
bool Pass::has_stand_in(std::string_view leaving) const {
  const bool lone = current_ == 2;
  if (lone && !requested_maintenance().empty()) return false;
  const auto serves = [&](const Pod& pod) { return pod.name != leaving && pod.ready && !is_out_of_service(seen_, pod); };
  if (std::ranges::any_of(seen_.brokers, serves)) return true;
  const auto stays_away = [&](const Pod& pod) {
    const Answer* answer = seen_.answer(pod);
    return pod.name != leaving && (pod.stuck || placement_->is_lost(pod) || (answer != nullptr && answer->ailing));
  };
  // A container that is never created shows only by the failure of its rollout.
  if (api::operation_phase_of(seen_.queue) == OperationPhase::failed) return false;
  return lone && blueprint_.spec.rollout.restarts_lone && seen_.refusal.empty() &&
         std::ranges::none_of(seen_.brokers, stays_away);
}

// It is empty, and no other Broker is in the middle of its replacement.
bool Pass::is_removable(std::string_view leaving) const {
  return is_exact_set(seen_.brokers, current_) && std::ranges::all_of(seen_.brokers, [&](const Pod& pod) {
           if (pod.name != leaving) return pod.ready && !is_out_of_service(seen_, pod);
           return is_emptying(seen_, pod) && seen_.answer(pod)->drain->empty.value_or(seen_.answer(pod)->drain->drained);
         });
}

// A rollout stays the current operation until it is complete, since its time is kept only there.
bool Pass::rollout_goes_first() const {
  const std::string leaving = leaving_broker(), id = rollout_operation().id;
  if (leaving.empty() || is_removable(leaving)) return false;
  const bool is_open = kube::text_at(seen_.queue, {"status", "currentOperation", "id"}) == id &&
                       api::operation_phase_of(seen_.queue) != OperationPhase::completed;
  return has_failed(id) || (!rollout_rules().leaving.empty() && (is_open || is_outdated()));
}

// A restart ends a drain.
void Pass::renew_drain() {
  const Pod* pod = broker_named(emptied_broker());
  if (pod == nullptr || pod == choice_.target || pod->terminating || is_emptying(seen_, *pod)) return;
  if (const Answer* answer = seen_.answer(*pod); answer == nullptr || !answer->drain) return;
  needs_fresh_ = true;
  plan_.again_ns = std::min(plan_.again_ns, kSecond);
  plan_.steps.push_back({.what = Step::What::command, .command = {.pod = pod->name, .drain = true}, .disrupts = true});
}

// For a pass that stops early. A leaving Broker that serves again may be the only one, so the budget has to cover it.
void Pass::repair_budget() {
  const Json* live = seen_.object(kBudgets, brokers_name(blueprint_.queue));
  const std::string emptied = emptied_broker();
  if (live == nullptr || !is_own(*live, blueprint_.queue) || excluded_from(*live) == emptied) return;
  Blueprint present = blueprint_;
  present.brokers = current_;
  apply(kBudgets, broker_budget(present, emptied));
}

void Pass::note_leaving() {
  if (!report_.phase) return;
  if (const std::string leaving = leaving_broker(); !leaving.empty()) {
    const bool alone = report_.phase == Phase::draining && choice_.outcome != Outcome::waiting && !is_outdated();
    report_.conditions.push_back({api::kScalingDown, true, std::string(alone ? api::kOnlyScaleDown : api::kBesideOtherWork),
                                  fmt::format("{} is removed once it is empty. {}", leaving, way_back())});
  } else if (shows_condition(seen_.queue, api::kScalingDown)) {
    report_.conditions.push_back({api::kScalingDown, false, "NoBrokerLeaving", ""});
  }
}

std::string Pass::way_back() const {
  if (blueprint_.spec.max_brokers < current_) return fmt::format("To keep it, raise spec.maxBrokers to {}", current_);
  return fmt::format("To keep it, give {} Nodes the label {} again", current_, blueprint_.spec.node_selector);
}

}  // namespace rq::op
