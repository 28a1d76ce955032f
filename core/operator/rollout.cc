#include "core/operator/rollout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace rq::op {
namespace {

// An image may be large. Who is replaced too early loses nothing but its pull.
constexpr std::int64_t kCreatingNs = 120 * kSecond;

const Drain* drain_of(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return answer != nullptr && answer->drain ? &*answer->drain : nullptr;
}

bool is_draining(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  return drain != nullptr && drain->draining;
}

std::string why_not(const Pod& pod) { return fmt::format("{} is not ready: {}", pod.name, pod.trouble); }

// Nothing is with consumers and nothing comes in; a Broker that cannot freeze has to be empty.
bool is_quiet(const Drain& drain) {
  if (drain.frozen && drain.quiesced) return *drain.frozen && *drain.quiesced;
  return drain.frozen.value_or(true) && drain.drained;
}

Choice replace(const Observation& seen, const Pod& pod) {
  const Drain* drain = drain_of(seen, pod);
  if (drain != nullptr && drain->draining && (is_quiet(*drain) || seen.planted("replace_without_drain")))
    return {.outcome = Outcome::replacing, .message = fmt::format("replacing {}", pod.name), .target = &pod, .act = true};
  const bool told = drain != nullptr && drain->draining && drain->frozen.value_or(true);
  return {.outcome = Outcome::draining,
          .message = fmt::format("{} is waiting for its in-flight messages to finish", pod.name),
          .target = &pod,
          .drain = !told};
}

}  // namespace

bool is_stuck(const Observation& seen, const Pod& pod) {
  return !pod.ready && (pod.stuck || (pod.creating_since && seen.wall.ns - pod.creating_since->ns >= kCreatingNs));
}

bool is_broken(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return is_stuck(seen, pod) && !pod.terminating && (answer == nullptr || !answer->trouble.empty()) &&
         !seen.lost_nodes.contains(pod.node);
}

bool is_exact_set(const std::vector<Pod>& brokers, std::int64_t n) {
  if (n <= 0 || static_cast<std::int64_t>(brokers.size()) != n) return false;
  std::set<std::uint32_t> ordinals;
  for (const Pod& pod : brokers)
    if (pod.ordinal && *pod.ordinal < n) ordinals.insert(*pod.ordinal);
  return static_cast<std::int64_t>(ordinals.size()) == n;
}

bool others_ready(const std::vector<Pod>& brokers, const Pod& target, std::int64_t n) {
  if (!is_exact_set(brokers, n) || !target.ordinal || *target.ordinal >= n) return false;
  return std::ranges::all_of(brokers, [&](const Pod& pod) { return pod.ready || pod.name == target.name; });
}

Choice choose_replacement(const Observation& seen, const RolloutRules& rules) {
  if (!is_exact_set(seen.brokers, rules.brokers))
    return {.message = fmt::format("{} of {} Broker Pods exist", seen.brokers.size(), rules.brokers)};
  const auto is_old = [&](const Pod& pod) { return pod.revision != rules.revision || rules.to_restart.contains(pod.name); };
  const Pod *last_old = nullptr, *unready = nullptr, *drained = nullptr, *broken = nullptr;
  std::size_t old = 0, drains = 0;
  for (const Pod& pod : seen.brokers) {
    const bool own_drain = is_old(pod) && !pod.ready && is_draining(seen, pod);
    if (is_old(pod)) {
      ++old;
      if (last_old == nullptr || *pod.ordinal > *last_old->ordinal) last_old = &pod;
    }
    if (is_old(pod) && is_broken(seen, pod)) broken = &pod;
    drains += own_drain ? 1 : 0;
    if (own_drain) drained = &pod;
    // One on the new revision is the better reason to wait.
    if (!pod.ready && !own_drain && (unready == nullptr || (is_old(*unready) && !is_old(pod)))) unready = &pod;
  }
  if (old == 0) {
    if (unready != nullptr) return {.message = why_not(*unready)};
    return {.outcome = Outcome::completed, .message = "all Brokers are on the desired revision"};
  }
  const bool lone = rules.brokers < 2;
  // Only its new template can help it, and nobody has less of it when it goes.
  if (broken != nullptr && (!lone || rules.restarts_lone))
    return {.outcome = Outcome::replacing,
            .message = fmt::format("replacing {}, which cannot start: {}", broken->name, broken->trouble),
            .target = broken,
            .act = true};
  if (unready != nullptr && !seen.planted("ignore_the_unready")) {
    std::string message = why_not(*unready);
    if (broken != nullptr)
      message += "; delete the Pod to start it on the new revision, or set spec.rollout.allowLoneBrokerRestart";
    return {.message = std::move(message)};
  }
  if (lone && !rules.restarts_lone)
    return {.outcome = Outcome::blocked, .message = "rolling replacement needs at least two brokers"};
  if (drains > 1) return {.message = "several Brokers are out of service: returning them to service first"};
  if (drained != nullptr) return replace(seen, *drained);
  if (rules.paused)
    return {.outcome = Outcome::paused,
            .message = fmt::format("paused; {} of {} Brokers have the old revision", old, rules.brokers)};
  if (rules.needs_approval && old < seen.brokers.size() && !rules.approved && !seen.planted("skip_canary_approval"))
    return {
        .outcome = Outcome::awaits_approval,
        .message = fmt::format("{} Brokers have revision {}: approve it to continue", seen.brokers.size() - old, rules.revision)};
  return replace(seen, *last_old);
}

Choice choose_removal(const Observation& seen, std::int64_t brokers) {
  const auto last =
      std::ranges::find_if(seen.brokers, [&](const Pod& pod) { return pod.ordinal && *pod.ordinal == brokers - 1; });
  if (last == seen.brokers.end()) return {.message = "the Broker with the highest ordinal does not exist yet"};
  if (!others_ready(seen.brokers, *last, brokers)) {
    const auto unready = std::ranges::find_if(seen.brokers, [&](const Pod& pod) { return !pod.ready && pod.name != last->name; });
    return {.message = unready == seen.brokers.end() ? "some Broker Pods are missing" : why_not(*unready)};
  }
  const Drain* drain = drain_of(seen, *last);
  const bool draining = drain != nullptr && drain->draining;
  if (draining && (drain->empty.value_or(drain->drained) || seen.planted("remove_with_messages")))
    return {.outcome = Outcome::completed,
            .message = fmt::format("{} is empty and is being removed", last->name),
            .target = &*last,
            .act = true};
  // Frozen, it would keep its messages for ever.
  const bool told = draining && !drain->frozen.value_or(false);
  std::string message = fmt::format("{} is draining its backlog", last->name);
  if (told && !drain->holding.empty())
    message += fmt::format("; messages remain in: {}. Consume, empty or delete them", drain->holding);
  return {.outcome = Outcome::draining, .message = std::move(message), .target = &*last, .drain = !told};
}

Choice choose_maintenance(const Observation& seen, std::int64_t brokers, const Pod& target) {
  if (!others_ready(seen.brokers, target, brokers)) {
    const auto unready =
        std::ranges::find_if(seen.brokers, [&](const Pod& pod) { return !pod.ready && pod.name != target.name; });
    return {.outcome = Outcome::blocked,
            .message = unready == seen.brokers.end() ? "some Broker Pods are missing"
                                                     : "another Broker is missing: " + why_not(*unready)};
  }
  const Drain* drain = drain_of(seen, target);
  const bool told = drain != nullptr && drain->draining && !drain->frozen.value_or(false);
  if (told && drain->drained)
    return {.outcome = Outcome::completed,
            .message = fmt::format("{} is drained and out of service", target.name),
            .target = &target};
  return {.outcome = Outcome::draining,
          .message = fmt::format("{} is draining its backlog", target.name),
          .target = &target,
          .drain = !told};
}

}  // namespace rq::op
