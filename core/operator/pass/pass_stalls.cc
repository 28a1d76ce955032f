// Which waits need a person. They set the condition Stalled and emit a Warning, whatever the phase is.
#include <fmt/format.h>

#include <algorithm>

#include "core/base/utc.h"
#include "core/operator/pass/pass.h"

namespace rq::op {
namespace {

// Long enough for a Pod to start, for an autoscaler to add a Node, and for a consumer's lookup to find a Broker.
constexpr std::int64_t kPatienceNs = 120 * kSecond;

std::string_view stored(const Json& queue, std::string_view condition, std::string_view member) {
  for (const Json& item : kube::list_at(queue, {"status", "conditions"}))
    if (kube::text_at(item, {"type"}) == condition) return kube::text_at(item, {member});
  return {};
}

// The reason of `condition` is the phase, so its last transition is when the phase began.
std::int64_t time_in_phase_ns(const Observation& seen, Phase phase, std::string_view condition = "Ready") {
  const auto since = parse_rfc3339(stored(seen.queue, condition, "lastTransitionTime"));
  return since && stored(seen.queue, condition, "reason") == api::phase_name(phase) ? seen.wall.ns - *since * kSecond : 0;
}

}  // namespace

void Pass::note_stalls() {
  if (!report_.phase) return;
  note_hazard();
  const std::optional<Stall> refusal = refused_proxy_service();
  if (refusal) report_.message += "; " + refusal->message;
  if (report_.stall || api::is_stalled(*report_.phase)) return;
  report_.stall = lasting_wait();
  if (!report_.stall) report_.stall = refusal;
  if (report_.stall && stored(seen_.queue, "Stalled", "reason") != report_.stall->reason)
    plan_.events.push_back({report_.stall->reason, report_.stall->message, true});
}

// The rollout is complete. What it has left behind must not pass for upgraded, or for closed.
void Pass::note_spared() {
  const std::string why = rollout_rules().spared;
  if (why.empty()) return;
  const bool open = may_be_open(seen_, blueprint_, *leaver_.pod);
  const std::string note = fmt::format("{} keeps its old revision{}, because {}", leaver_.name,
                                       open ? " and may admit clients without credentials" : "", why);
  report_.message += "; " + note;
  if (!open) return;
  report_.stall = Stall{"BrokerOpen", note};
  if (stored(seen_.queue, "Stalled", "reason") != report_.stall->reason)
    plan_.events.push_back({report_.stall->reason, note, true});
}

void Pass::note_hazard() {
  constexpr std::string_view kType = "BrokersReplaceable";
  const auto hazard = placement_->hazard();
  if (!hazard) return report_.conditions.push_back({kType, true, "VolumesAndNodesInPlace", ""});
  const std::string reason(hazard->reason);
  report_.conditions.push_back({kType, false, reason, hazard->message});
  if (hazard->reason == Hazard::kClaim) report_.conditions.push_back({"StorageReady", false, reason, hazard->message});
  if (report_.message.find(hazard->message) == std::string::npos) report_.message += "; " + hazard->message;
  if (!report_.stall) report_.stall = Stall{reason, hazard->message};
  if (stored(seen_.queue, kType, "message") != hazard->message) plan_.events.push_back({reason, hazard->message, true});
}

// Of a Broker that a scale-down or a maintenance is emptying.
std::optional<Stall> Pass::lasting_backlog(const Pod& pod) const {
  if (!is_emptying(seen_, pod) || (&pod != choice_.target && pod.name != leaver_.kept_drained())) return std::nullopt;
  const Answer& answer = *seen_.answer(pod);
  const std::string backlog = drain_backlog(seen_, pod).message;
  const std::string back = pod.name == requested_maintenance(blueprint_.spec)
                               ? "A reboot needs no empty Broker: end the maintenance, and use kubectl drain alone"
                               : leaver_.way_back;
  if (answer.drain->dead_letters) return Stall{"DeadLettersRemain", fmt::format("{}. {}", backlog, back)};
  if (answer.drain->last_due_at_ms.value_or(0) / 1'000 - seen_.wall.ns / kSecond > blueprint_.spec.rollout.timeout_seconds)
    return Stall{"BacklogNotDue", fmt::format("{}. Wait until then, or empty the Channel on this Broker alone to discard its "
                                              "messages there: `rustqueuectl channel empty TOPIC CHANNEL --broker {}`. {}",
                                              backlog, pod.name, back)};
  if (answer.drain->unattended && answer.draining_ns >= kPatienceNs)
    return Stall{"BacklogNotConsumed", fmt::format("{}. {}", backlog, back)};
  return std::nullopt;
}

std::optional<Stall> Pass::lasting_wait() const {
  const auto waits_long = [this](const Pod* pod) {
    return pod != nullptr && pod->unready_since && seen_.wall.ns - pod->unready_since->ns >= kPatienceNs;
  };
  // A scale-down by the count of Nodes may come from the loss of one, and then nobody wants it to go on.
  std::string advice = fmt::format("Uncordon a Node, or give one the label {}", blueprint_.spec.node_selector);
  if (blueprint_.spec.max_brokers > desired_)
    advice += fmt::format(". Only if you want fewer Brokers, first set {} to {}", kCountSetting, desired_);
  if (const Pod* displaced = placement_->displaced(); waits_long(displaced))
    return Stall{"BrokerUnavailable",
                 fmt::format("{} has no Node and delivers nothing, while a leaving Broker runs on one that it could use. {}",
                             displaced->name, advice)};
  if (const Pod* rival = placement_->rival(); waits_long(rival))
    return Stall{"LeavingBrokerNeedsNode",
                 fmt::format("{} has no Node and would take that of another Broker, so evictions and rollouts wait. {}",
                             rival->name, advice)};
  const std::string maintained = maintained_broker();
  for (const Pod& pod : seen_.brokers) {
    const Answer* answer = seen_.answer(pod);
    if (answer != nullptr && answer->drain && answer->drain->stalled_seconds >= std::uint64_t{kPatienceNs / kSecond})
      return Stall{"StorageStalled",
                   fmt::format("the disk of {} does not answer: check its volume and Node {}", pod.name, pod.node)};
    if (answer != nullptr && answer->drain && answer->drain->draining) {
      if (auto stall = lasting_backlog(pod)) return stall;
      continue;
    }
    // No new Node can use its volume, so there is no autoscaler to wait for.
    if (pod.name != maintained && placement_->is_stranded(pod) && !placement_->is_lost(pod) && pod.name == leaver_.name)
      return Stall{"BrokerUnavailable",
                   fmt::format("{} cannot start and deliver its messages until the Node of its volume is schedulable and has the "
                               "label {}. The scale-down then goes on if {} is {}",
                               pod.name, blueprint_.spec.node_selector, kCountSetting, desired_)};
    const bool lasts = is_broken(seen_, pod) || placement_->is_lost(pod) || (answer != nullptr && answer->ailing);
    if (lasts && !pod.ready && pod.name != maintained && waits_long(&pod))
      return Stall{"BrokerUnavailable", availability().message};
  }
  const Phase phase = *report_.phase;
  if (waits_for_front_ && time_in_phase_ns(seen_, phase) >= kPatienceNs) return Stall{"NoProgress", report_.message};
  const std::int64_t timeout_ns = blueprint_.spec.rollout.timeout_seconds * kSecond;
  if (awaits_replacement_ && time_in_phase_ns(seen_, Phase::preflight, "Upgradeable") >= timeout_ns)
    return Stall{"NoProgress", report_.message};
  const bool has_no_deadline = phase == Phase::preflight || phase == Phase::scaling || phase == Phase::storage_resizing ||
                               (phase == Phase::rolling && !report_.operation) ||
                               (phase == Phase::draining && choice_.outcome == Outcome::waiting);
  if (!has_no_deadline && phase != Phase::reconcile_error) return std::nullopt;
  const std::int64_t limit_ns = has_no_deadline ? timeout_ns : kPatienceNs;
  return time_in_phase_ns(seen_, phase) >= limit_ns ? std::optional(Stall{"NoProgress", report_.message}) : std::nullopt;
}

}  // namespace rq::op
