#include "core/operator/pass/rollout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/api/resources.h"
#include "core/base/crc32c.h"
#include "core/operator/objects/fingerprint.h"

namespace rq::op {
namespace {

// An image may be large. Who is replaced too early loses nothing but its pull.
constexpr std::int64_t kCreatingNs = 120 * kSecond;
constexpr const char* kAwaitsDiscovery = "waiting for every discovery Pod to get the new registry token";

const Drain* drain_of(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return answer != nullptr && answer->drain ? &*answer->drain : nullptr;
}

bool is_draining(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  return drain != nullptr && drain->draining;
}

bool is_ailing(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return !pod.ready && answer != nullptr && answer->ailing;
}

// Its Pod is still ready for the first 20 s. A restart cures no hung disk, and the old process may not even end.
bool has_stalled_disk(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  return drain != nullptr && drain->stalled_seconds;
}

std::string awaits_disk(const Pod& pod) { return fmt::format("waiting for the disk of {}, which is stalled", pod.name); }

std::string why_not(const Observation& seen, const Pod& pod) {
  return fmt::format("{} is not ready: {}", pod.name, trouble_of(seen, pod));
}

const Pod* unready_besides(const Observation& seen, std::string_view name, std::string_view leaving) {
  const auto at =
      std::ranges::find_if(seen.brokers, [&](const Pod& pod) { return !pod.ready && pod.name != name && pod.name != leaving; });
  return at == seen.brokers.end() ? nullptr : &*at;
}

std::int64_t notice_left_ns(const Observation& seen, const Pod& pod) {
  return std::max<std::int64_t>(kDrainNoticeNs - seen.answer(pod)->draining_ns, 0);
}

// Nothing is with consumers and nothing comes in; a Broker that cannot freeze has to be empty.
bool is_quiet(const Drain& drain) {
  if (drain.frozen && drain.quiesced) return *drain.frozen && *drain.quiesced;
  return drain.frozen.value_or(true) && drain.drained;
}

Choice replace(const Observation& seen, const Pod& pod, const RolloutRules& rules) {
  Choice out{.outcome = Outcome::draining,
             .message = fmt::format("{} is waiting for its in-flight messages to finish", pod.name),
             .target = &pod};
  const Drain* drain = drain_of(seen, pod);
  out.drain = drain == nullptr || !drain->draining || !drain->frozen.value_or(true);
  if (out.drain) return out;
  if (drain->stalled_seconds) return {.outcome = Outcome::draining, .message = awaits_disk(pod), .target = &pod};
  if (!drain->holders.empty()) out.message += ": " + drain->holders;
  out.wait_ns = notice_left_ns(seen, pod);
  if (out.wait_ns > 0) return out;
  if (!is_quiet(*drain)) {
    if (rules.quiesce_ns == 0 || !drain->frozen) return out;
    out.wait_ns = std::max<std::int64_t>(rules.quiesce_ns_of(pod) - seen.answer(pod)->draining_ns, 0);
    if (out.wait_ns > 0) return out;
    out.interrupts = drain->holders;
  }
  out.outcome = Outcome::replacing;
  out.message = fmt::format("replacing {}", pod.name);
  out.act = true;
  return out;
}

// The Brokers of a rollout, by what keeps them from serving. Lists begin with the highest ordinal.
struct Survey {
  std::vector<const Pod*> old;
  std::vector<const Pod*> drained, ailing, broken;  // of the old ones
  const Pod* leaving = nullptr;                     // if it is to be replaced; it is in no list
  const Pod* unready = nullptr;                     // for another cause than a drain or an ailment of an old one
};

Survey survey_of(const Observation& seen, const RolloutRules& rules) {
  Survey out;
  for (auto pod = seen.brokers.rbegin(); pod != seen.brokers.rend(); ++pod) {
    const bool old = rules.is_outdated(*pod);
    if (pod->name == rules.leaving) {
      if (old) out.leaving = &*pod;
      continue;
    }
    if (old) out.old.push_back(&*pod);
    if (old && is_broken(seen, *pod)) out.broken.push_back(&*pod);
    if (pod->ready) continue;
    if (old && is_draining(seen, *pod)) {
      out.drained.push_back(&*pod);
    } else if (old && is_ailing(seen, *pod) && !pod->terminating) {
      out.ailing.push_back(&*pod);
    } else if (out.unready == nullptr || !old || rules.is_outdated(*out.unready)) {
      out.unready = &*pod;  // One on the new revision is the better reason to wait.
    }
  }
  return out;
}

// The only Broker is restarted unasked only where it takes no publishes anyway, and the change may be meant to cure that.
bool may_restart_alone(const Observation& seen, const Pod& pod, const RolloutRules& rules) {
  const std::vector<std::string> changed = changed_inputs(pod.inputs, rules.inputs);
  const bool reconfigured = std::ranges::count(changed, kConfigurationInput) > 0 ||
                            std::ranges::count(changed, kPodTemplateInput) > 0 || rules.misconfigured.contains(pod.name);
  return rules.restarts_lone || (is_ailing(seen, pod) && reconfigured);
}

// A container that keeps crashing may still come back, and the older discovery Pods would list it, but not its replacement.
// If its Secret is gone, waiting would never end: the new discovery Pods become ready only through a replaced Broker.
bool must_keep_its_secret(const Observation& seen, const Pod& pod, const RolloutRules& rules) {
  return rules.discovery_lacks_secret && seen.object(api::kSecrets, pod.secret) != nullptr;
}

// The first of `candidates` that would come back.
Choice replace_one_of(const Observation& seen, const Placement& placement, const std::vector<const Pod*>& candidates,
                      const RolloutRules& rules) {
  // A Broker whose freeze has stalled its disk stays the target, or every new freeze could do that again.
  for (const Pod& pod : seen.brokers)
    if (has_stalled_disk(seen, pod) && !(rules.is_outdated(pod) && is_draining(seen, pod))) return {.message = awaits_disk(pod)};
  for (const Pod* pod : candidates)
    if (pod->terminating || placement.restart_obstacle(*pod).empty()) return replace(seen, *pod, rules);
  return {.outcome = Outcome::blocked, .message = placement.restart_obstacle(*candidates.front())};
}

}  // namespace

OperationPhase phase_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::waiting:
      return OperationPhase::waiting_for_ready;
    case Outcome::draining:
      return OperationPhase::draining;
    case Outcome::replacing:
      return OperationPhase::replacing;
    case Outcome::blocked:
      return OperationPhase::blocked;
    case Outcome::paused:
      return OperationPhase::paused;
    case Outcome::awaits_approval:
      return OperationPhase::awaiting_canary_approval;
    case Outcome::completed:
      return OperationPhase::completed;
  }
  return {};
}

bool is_stuck(const Observation& seen, const Pod& pod) {
  return !pod.ready && (pod.stuck || (pod.creating_since && seen.wall.ns - pod.creating_since->ns >= kCreatingNs));
}

bool is_broken(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return is_stuck(seen, pod) && !pod.terminating && (answer == nullptr || !answer->trouble.empty()) &&
         !seen.lost_nodes.contains(pod.node);
}

bool says_it_is_ready(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return !pod.sidecar_stuck && answer != nullptr && answer->health && answer->health->reason.empty();
}

bool cannot_deliver(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return answer != nullptr && answer->health && !answer->health->delivers;
}

bool is_exact_set(const std::vector<Pod>& brokers, std::int64_t n) {
  if (n <= 0 || static_cast<std::int64_t>(brokers.size()) != n) return false;
  std::set<std::uint32_t> ordinals;
  for (const Pod& pod : brokers)
    if (pod.ordinal && *pod.ordinal < n) ordinals.insert(*pod.ordinal);
  return static_cast<std::int64_t>(ordinals.size()) == n;
}

bool is_out_of_service(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  return drain != nullptr && (drain->draining || drain->frozen.value_or(false));
}

bool is_emptying(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  return drain != nullptr && drain->draining && !drain->frozen.value_or(false);
}

Choice drain_backlog(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  const bool told = is_emptying(seen, pod);
  std::string message = fmt::format("{} is draining its backlog", pod.name);
  if (told && !drain->holding.empty()) message += fmt::format("; messages remain in: {}", drain->holding);
  if (told && drain->dead_letters) {
    message +=
        ". Send the dead letters back with `rustqueuectl dead-letters redrive`, which works during a drain, or delete them";
  } else if (told && drain->unattended) {
    message += fmt::format(". Consume, empty or delete those that nobody reads; `--broker {}` limits rustqueuectl to this Broker",
                           pod.name);
  }
  return {.outcome = Outcome::draining, .message = std::move(message), .target = &pod, .drain = !told};
}

std::set<std::string> misconfigured_brokers(const Observation& seen, const Blueprint& blueprint) {
  std::set<std::string> out;
  const Json* stored = seen.object(kube::kConfigMaps, config_name(blueprint.queue));
  // A restart helps only if the ConfigMap has the desired text, which admission may prevent.
  if (stored == nullptr || kube::text_at(*stored, {"data", "rustqueue.toml"}) != blueprint.config) return out;
  const std::int64_t desired = crc32c(bytes_of(blueprint.config));
  for (const Pod& pod : seen.brokers) {
    const Answer* answer = seen.answer(pod);
    if (answer == nullptr || answer->config_crc32c.value_or(desired) == desired) continue;
    const auto was_read = [&](const std::string& text) { return answer->config_crc32c == crc32c(bytes_of(text)); };
    const bool adopted =
        answer->level >= blueprint.spec.feature_level && std::ranges::any_of(blueprint.configs_before_adoption, was_read);
    if (!adopted) out.insert(pod.name);
  }
  return out;
}

bool needs_repair(const Observation& seen, const RolloutRules& rules) {
  return std::ranges::any_of(seen.brokers, [&](const Pod& pod) {
    // The highest Broker can be emptied while it is unready, so it holds up a scale-down only if it delivers nothing.
    const bool ails = (pod.ordinal < rules.brokers - 1 || cannot_deliver(seen, pod)) && is_ailing(seen, pod);
    return pod.ordinal < rules.brokers && rules.is_outdated(pod) && (is_broken(seen, pod) || ails);
  });
}

Choice choose_replacement(const Observation& seen, const Placement& placement, const RolloutRules& rules) {
  if (!is_exact_set(seen.brokers, rules.brokers))
    return {.message = fmt::format("{} of {} Broker Pods exist", seen.brokers.size(), rules.brokers)};
  const Survey survey = survey_of(seen, rules);
  if (survey.old.empty()) {
    if (survey.unready != nullptr) return {.message = why_not(seen, *survey.unready)};
    if (survey.leaving != nullptr && rules.discovery_lacks_token) return {.message = kAwaitsDiscovery};
    if (survey.leaving != nullptr) return replace_one_of(seen, placement, {survey.leaving}, rules);
    return {.outcome = Outcome::completed,
            .message = fmt::format("{} Brokers are on the desired revision", rules.spared.empty() ? "all" : "the other")};
  }
  // Only its new template can help it, and nobody has less of it when it goes.
  for (const Pod* pod : survey.broken) {
    if (placement.claim_hazard(*pod)) continue;
    if (must_keep_its_secret(seen, *pod, rules)) return {.message = kAwaitsDiscovery};
    return {.outcome = Outcome::replacing,
            .message = fmt::format("replacing {}, which cannot start: {}", pod->name, pod->trouble),
            .target = pod,
            .act = true};
  }
  if (survey.unready != nullptr) return {.message = why_not(seen, *survey.unready)};
  if (rules.staying() < 2 && !may_restart_alone(seen, *survey.old.front(), rules)) {
    if (!survey.ailing.empty()) return {.message = why_not(seen, *survey.ailing.front())};
    return {.outcome = Outcome::blocked, .message = std::string(kLoneBrokerMessage), .lone = true};
  }
  // A restarted Broker knows only the current token, so a discovery Pod that lacks it would lose one Broker after the other.
  if (rules.discovery_lacks_token) return {.message = kAwaitsDiscovery};
  if (survey.drained.size() > 1) return {.message = "several Brokers are out of service: returning them to service first"};
  if (!survey.drained.empty()) {
    // A Broker that could serve goes back into service while another one cannot.
    if (!survey.ailing.empty() && !is_ailing(seen, *survey.drained.front()))
      return {.message = why_not(seen, *survey.ailing.front())};
    return replace_one_of(seen, placement, survey.drained, rules);
  }
  if (rules.paused)
    return {.outcome = Outcome::paused,
            .message = fmt::format("paused; {} of {} Brokers have the old revision", survey.old.size(), rules.staying())};
  if (const std::int64_t done = rules.staying() - std::ssize(survey.old); rules.needs_approval && done > 0 && !rules.approved)
    return {.outcome = Outcome::awaits_approval,
            .message = fmt::format("{} Brokers have revision {}: approve it to continue", done, rules.revision)};
  return replace_one_of(seen, placement, survey.ailing.empty() ? survey.old : survey.ailing, rules);
}

Choice choose_removal(const Observation& seen, const Placement& placement, std::int64_t brokers, bool may_stop_all) {
  const auto last = std::ranges::find_if(seen.brokers, [&](const Pod& pod) { return pod.ordinal == brokers - 1; });
  if (last == seen.brokers.end()) return {.message = "the Broker with the highest ordinal does not exist yet"};
  if (last->unschedulable && !placement.has_volume(brokers - 1))
    return {.outcome = Outcome::completed,
            .message = fmt::format("{} never had a volume and is being removed", last->name),
            .target = &*last,
            .act = true};
  if (!is_exact_set(seen.brokers, brokers)) return {.message = "some Broker Pods are missing"};
  if (last->unschedulable)
    return {.message = why_not(seen, *last) + "; it needs a labelled Node until its messages are consumed"};
  // A drain would hide the cause.
  if (cannot_deliver(seen, *last)) return {.message = why_not(seen, *last)};
  // A Broker that only lacks a Node is the reason to go on: it gets the Node that becomes free.
  const auto gains_node = [&](const Pod& pod) { return placement.gains_node_by_scale_down(pod); };
  // No Broker is replaced until that one runs, so an ailing one cannot be cured first.
  const bool one_lacks_node = std::ranges::any_of(seen.brokers, gains_node);
  bool another_serves = false;
  for (const Pod& pod : seen.brokers) {
    if (&pod == &*last) continue;
    if (has_stalled_disk(seen, pod)) return {.message = awaits_disk(pod)};
    another_serves |= pod.ready;
    if (!pod.ready && !gains_node(pod) && !(one_lacks_node && is_ailing(seen, pod))) return {.message = why_not(seen, pod)};
  }
  if (!another_serves && !may_stop_all)
    return {.message = fmt::format("{} has the only Node that the others could use, and draining it stops all publishing: "
                                   "label another Node, or set spec.rollout.allowLoneBrokerRestart",
                                   last->name)};
  const Drain* drain = drain_of(seen, *last);
  if (drain == nullptr) return {.message = why_not(seen, *last) + "; it needs a labelled Node until its messages are consumed"};
  Choice out = drain_backlog(seen, *last);
  if (!drain->draining || !drain->empty.value_or(drain->drained)) return out;
  out.wait_ns = notice_left_ns(seen, *last);
  if (out.wait_ns > 0) return out;
  return {.outcome = Outcome::completed,
          .message = fmt::format("{} is empty and is being removed", last->name),
          .target = &*last,
          .act = true};
}

Choice choose_maintenance(const Observation& seen, std::int64_t brokers, const std::string& name, bool has_begun,
                          std::string_view leaving) {
  const auto target = std::ranges::find(seen.brokers, name, &Pod::name);
  const Pod* unready = unready_besides(seen, name, leaving);
  const bool alone = target != seen.brokers.end() && is_exact_set(seen.brokers, brokers) && unready == nullptr;
  if (!alone && !has_begun)
    return {
        .outcome = Outcome::blocked,
        .message = unready == nullptr ? "some Broker Pods are missing" : "another Broker is missing: " + why_not(seen, *unready)};
  const Drain* drain = target == seen.brokers.end() ? nullptr : drain_of(seen, *target);
  Choice out{.outcome = Outcome::draining, .message = fmt::format("{} is not running; it is drained when it is back", name)};
  if (drain != nullptr) out = drain_backlog(seen, *target);
  if (drain != nullptr && !out.drain && drain->drained)
    out = {.outcome = Outcome::completed, .message = fmt::format("{} is drained and out of service", name), .target = &*target};
  if (unready != nullptr) out.message += "; " + why_not(seen, *unready);
  return out;
}

}  // namespace rq::op
