// The operations of a pass that change which Brokers are in service: scaling and maintenance.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "core/operator/pass/hand_over.h"
#include "core/operator/pass/pass.h"
#include "core/operator/pass/retained.h"

namespace rq::op {

// ---- scaling

void Pass::scale_up() {
  report_.phase = Phase::scaling;
  report_.message = fmt::format("from {} to {} Brokers", current_, desired_);
  const std::string target = fmt::format("{}", desired_);
  report_.operation = Operation{.id = operation_id("scale-up", target, blueprint_.revision),
                                .kind = "ScaleUp",
                                .phase = OperationPhase::waiting_for_ready,
                                .target = target,
                                .revision = blueprint_.revision,
                                .message = report_.message,
                                .broker = broker_name(blueprint_.queue, static_cast<std::uint32_t>(current_))};
}

// A scale-down removes the highest ordinal first, so this Broker and all below it stay.
std::optional<declared::Homes::value_type> Pass::last_running_home() const {
  const declared::Homes& homes = topics_->homes();
  const auto above = homes.upper_bound(static_cast<std::uint64_t>(current_));
  if (above == homes.begin()) return std::nullopt;
  return *std::prev(above);
}

// A Broker whose Node is gone is no reason to keep new Nodes without one.
void Pass::grow_despite_loss(const BrokersVerdict& brokers) {
  const bool all_lost = !brokers.unreachable.empty() &&
                        std::ranges::all_of(brokers.unreachable, [&](const Pod* pod) { return placement_->is_lost(*pod); });
  if (brokers.gate != Verdict::Gate::pending || !all_lost || growth_.brokers <= current_) return;
  needs_fresh_ = true;
  prepare_claims();
  add({scale_to(growth_.brokers)});
}

// The StatefulSet controller gives a new Pod whichever PVC has the right name.
void Pass::prepare_claims() {
  std::vector<Step> marks = correct_marks(seen_, growth_.brokers);
  needs_fresh_ |= !marks.empty();
  add(std::move(marks));
  for (const Claim& claim : seen_.unlabelled_claims)
    if (claim.foreign && claim.ordinal >= current_ && claim.ordinal < growth_.brokers)
      foreign_.push_back(fmt::format("{}/{}", kClaims.plural, claim.name));
}

// The only writer of leaver_. It follows each step of the pass that changes one of these facts.
void Pass::judge_leaver() {
  leaver_ = leaver_of(seen_, blueprint_.spec, *placement_,
                      {.current = current_,
                       .desired = desired_,
                       .held = held_,
                       .chosen = report_.phase == Phase::draining,
                       .drains = choice_.drain});
}

// A rollout stays the current operation until it is complete, since its time is kept only there.
bool Pass::rollout_goes_first() const {
  const std::string id = rollout_operation().id;
  if (leaver_.name.empty() || leaver_.removable) return false;
  const bool is_open = kube::text_at(seen_.queue, {"status", "currentOperation", "id"}) == id &&
                       api::operation_phase_of(seen_.queue) != OperationPhase::completed;
  return has_failed(id) || (!rollout_rules().leaving.empty() && (is_open || is_outdated()));
}

// A leaving Broker without a Node holds up no rollout, unless it could take the Node of another.
bool Pass::only_scale_down_remains() const {
  const auto ready =
      std::ranges::count_if(seen_.brokers, [this](const Pod& pod) { return pod.ready && pod.ordinal < current_ - 1; });
  return report_.phase == Phase::draining && ready == current_ - 1 && !is_outdated() &&
         (choice_.outcome != Outcome::waiting || !leaver_.stranded().empty());
}

bool Pass::may_scale_down() const {
  const auto& maintenance = blueprint_.spec.maintenance;
  return current_ > desired_ && eligible_ >= desired_ && !(maintenance && maintenance->enabled) && !held_;
}

// Three waits can form a circle: the scale-down waits for a Broker that only its new revision can cure, the rollout for a Broker
// without a Node, and that one for the scale-down. Replacing the first would give its Node away and strand its messages, and its
// trouble may yet pass by itself. The status therefore asks for the Node that opens the circle.
void Pass::note_missing_node(const Pod& awaited) {
  const auto homeless = std::ranges::find_if(seen_.brokers, &Pod::unschedulable);
  if (homeless == seen_.brokers.end() || !cannot_deliver(seen_, awaited) || !rollout_rules().is_outdated(awaited)) return;
  choice_.message +=
      fmt::format(". The new revision may cure {}, but no Broker is replaced until {} runs: it needs a labelled Node",
                  awaited.name, homeless->name);
  report_.message = choice_.message;
}

void Pass::scale_down() {
  take(choose_removal(seen_, *placement_, current_, blueprint_.spec.rollout.restarts_lone));
  const auto leaving = std::ranges::find_if(seen_.brokers, [this](const Pod& pod) { return pod.ordinal == current_ - 1; });
  if (!choice_.act && leaving != seen_.brokers.end()) note_missing_node(*leaving);
  if (!choice_.act && leaving != seen_.brokers.end() && leaving->unschedulable && !placement_->is_stranded(*leaving) &&
      is_outdated())
    report_.message = choice_.message += ". The rollout waits too, because that Pod could take the Node of a replaced Broker";
  if (const Pod* displaced = placement_->displaced(); displaced != nullptr && choice_.outcome == Outcome::draining)
    report_.message = choice_.message += fmt::format(". {} has no Node until then, unless another one is added", displaced->name);
  // Brokers that are all waiting for the leaving one's Node can take nothing over, and would wait for ever.
  const bool has_heirs =
      std::ranges::any_of(seen_.brokers, [&](const Pod& pod) { return &pod != choice_.target && !pod.unschedulable; });
  if (choice_.act && blueprint_.spec.follows_owners && !choice_.target->unschedulable && has_heirs) {
    HandOver rest = hand_over(seen_, *choice_.target);
    if (!rest.steps.empty()) plan_.again_ns = std::min(plan_.again_ns, 2 * kSecond);
    add(std::move(rest.steps));
    if (!rest.waiting.empty()) take({.outcome = Outcome::draining, .message = std::move(rest.waiting), .target = choice_.target});
    if (rest.awaited != nullptr) note_missing_node(*rest.awaited);
  }
  if (choice_.act && blueprint_.spec.follows_owners && !choice_.target->unschedulable && !has_heirs)
    plan_.events.push_back(
        {"HandOverSkipped",
         fmt::format(
             "no other Broker runs to take over the Topics and Channels of {}; those that only it has stay on its retained PVC",
             choice_.target->name),
         true});
  warn_of_history();
  if (choice_.act) disruption_ = scale_to(current_ - 1);
  report_.phase = Phase::draining;
  const std::string target = broker_name(blueprint_.queue, static_cast<std::uint32_t>(current_ - 1));
  report_.operation = Operation{.id = operation_id("scale-down", target, fmt::format("{}", desired_)),
                                .kind = "ScaleDown",
                                .phase = phase_of(choice_.outcome),
                                .target = target,
                                .revision = blueprint_.revision,
                                .message = choice_.message,
                                .broker = choice_.target == nullptr ? std::string() : target};
}

void Pass::warn_of_history() {
  if (choice_.target == nullptr || choice_.target->unschedulable || !topics_->keeps_history()) return;
  report_.message = choice_.message += ". Without it, rewinds will miss the finished messages in its replay window";
  if (choice_.drain)
    plan_.events.push_back({"HistoryGivenUp",
                            fmt::format("{} is being removed, so rewinds will miss the finished messages in its replay window",
                                        choice_.target->name),
                            true});
}

// ---- maintenance

// The Broker whose maintenance has begun and is still requested; empty: there is none. Its drain shows that it has begun even
// if the status was never written, and the status shows it across a restart of the Broker.
std::string Pass::maintained_broker() const {
  const auto& maintenance = blueprint_.spec.maintenance;
  if (!maintenance || !maintenance->enabled || held_) return {};
  const auto answer = seen_.answers.find(maintenance->broker);
  const bool drained = answer != seen_.answers.end() && answer->second.drain && answer->second.drain->draining &&
                       !answer->second.drain->frozen.value_or(false);
  const bool recorded = kube::text_at(seen_.queue, {"status", "currentOperation", "id"}) ==
                            operation_id("maintenance", maintenance->broker, "enabled") &&
                        api::operation_phase_of(seen_.queue) != OperationPhase::blocked;
  return drained || recorded ? maintenance->broker : std::string();
}

void Pass::maintain() {
  const std::string& name = blueprint_.spec.maintenance->broker;
  bool exists = false;
  for (std::uint32_t ordinal = 0; ordinal < current_; ++ordinal) exists |= broker_name(blueprint_.queue, ordinal) == name;
  if (!exists) {
    error_ = fmt::format("spec.maintenance.broker is \"{}\": there is no such Broker; Brokers are named {}-0, {}-1 and so on",
                         name, blueprint_.queue, blueprint_.queue);
    return;
  }
  const bool has_begun = !maintained_broker().empty();
  const auto home = std::ranges::find_if(topics_->homes(), [&](const auto& each) {
    return broker_name(blueprint_.queue, static_cast<std::uint32_t>(each.first - 1)) == name;
  });
  if (home != topics_->homes().end() && !has_begun) {
    take(
        {.outcome = Outcome::blocked,
         .message = fmt::format("{} is the home of {}, which would take no publishes meanwhile: change `home` in its entry first",
                                name, home->second)});
  } else {
    take(choose_maintenance(seen_, current_, name, has_begun, leaver_.kept_drained()));
  }
  report_.phase = choice_.outcome == Outcome::blocked ? Phase::maintenance_blocked : Phase::maintenance;
  report_.operation = Operation{.id = operation_id("maintenance", name, "enabled"),
                                .kind = "Maintenance",
                                .phase = phase_of(choice_.outcome),
                                .target = name,
                                .revision = blueprint_.revision,
                                .message = choice_.message,
                                .broker = name};
}

}  // namespace rq::op
