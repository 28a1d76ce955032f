// What a pass finds out for the status and for people.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/kube/quantity.h"
#include "core/operator/objects/fingerprint.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/pass.h"

namespace rq::op {
namespace {

constexpr std::size_t kNamedMax = 5;  // Pods in a message
constexpr const char* kTaintAdvice =
    ". Once the Node is off, the taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute frees the Pod and the volume";

// Without the name that the Pod would have had, which is another one each time.
std::string_view cause_of(std::string_view refusal) {
  constexpr std::string_view kBefore = " is forbidden: ";
  const std::size_t at = refusal.find(kBefore);
  return at == refusal.npos ? refusal : refusal.substr(at + kBefore.size());
}

}  // namespace

Condition Pass::availability() const {
  std::vector<std::string> unready;
  for (const Pod& pod : seen_.brokers) {
    if (pod.ready) continue;
    if (placement_->is_lost(pod)) {
      unready.push_back(fmt::format(
          "{}: its Node {}{}is gone or not ready: bring it back, or move its volume to another Node{}. As a last resort, "
          "delete PVC data-{} and the Pod, which loses the messages on it",
          pod.name, pod.node, pod.node.empty() ? "" : " ", pod.node.empty() ? "" : kTaintAdvice, pod.name));
    } else {
      unready.push_back(fmt::format("{}: {}", pod.name, trouble_of(seen_, pod)));
    }
  }
  if (static_cast<std::int64_t>(seen_.brokers.size()) < current_)
    unready.push_back(fmt::format("{} of {} Pods exist", seen_.brokers.size(), current_));
  std::ranges::sort(unready);
  const std::size_t all = unready.size();
  if (all > kNamedMax) unready.resize(kNamedMax);
  std::string message = fmt::format("{}", fmt::join(unready, "; "));
  if (all > kNamedMax) message += fmt::format("; and {} more", all - kNamedMax);
  return {"BrokersAvailable", all == 0, all == 0 ? "AllReady" : "PodsUnavailable", std::move(message)};
}

Operation Pass::rollout_operation() const {
  const Spec::Rollout& rollout = blueprint_.spec.rollout;
  Operation out{
      .id = operation_id(rollout.back_to ? "rollback" : "rollout", blueprint_.image, blueprint_.revision + ":" + rollout.retry),
      .kind = rollout.back_to ? "Rollback" : "Rollout",
      .phase = {},
      .target = blueprint_.image,
      .revision = blueprint_.revision,
      .message = {}};
  const auto old = std::ranges::find_if(seen_.brokers, [&](const Pod& pod) { return pod.revision != blueprint_.revision; });
  if (old != seen_.brokers.end()) out.previous_image = old->image;
  return out;
}

// The current operation goes on if it has the same aim; the revision may still change.
Operation Pass::preflight_operation() const {
  Operation out = rollout_operation();
  if (has_failed(out.id)) return out;
  const Json* now = was_ == nullptr ? nullptr : kube::find(*was_, {"currentOperation"});
  if (now != nullptr && kube::text_at(*now, {"kind"}) == out.kind && kube::text_at(*now, {"target"}) == out.target) {
    out.id = kube::text_at(*now, {"id"});
    out.revision = kube::text_at(*now, {"revision"});
    return out;
  }
  out.revision = fmt::format("preflight:{}", blueprint_.spec.feature_level);
  out.id = operation_id(out.kind == "Rollback" ? "rollback" : "rollout", out.target,
                        out.revision + ":" + blueprint_.spec.rollout.retry);
  return out;
}

bool Pass::is_outdated() const {
  const RolloutRules rules = rollout_rules();
  return std::ranges::any_of(seen_.brokers, [&](const Pod& pod) { return rules.is_outdated(pod); });
}

bool Pass::is_revision_outstanding() const {
  return is_outdated() ||
         kube::text_at(*set_, {"spec", "template", "metadata", "annotations", kRevisionAnnotation}) != blueprint_.revision;
}

// A revision is outstanding, or the rollout of one has not ended well.
bool Pass::is_rollout_due() const {
  const bool is_open = kube::text_at(seen_.queue, {"status", "currentOperation", "kind"}).starts_with("Roll") &&
                       api::operation_phase_of(seen_.queue) != OperationPhase::completed;
  return is_open || has_failed(rollout_operation().id) || is_revision_outstanding();
}

// Every Broker is on the revision and says that it is ready. Only a kubelet has yet to notice.
bool Pass::is_about_to_complete() const {
  const std::string leaving = rollout_rules().leaving;
  return !is_outdated() && is_exact_set(seen_.brokers, current_) && std::ranges::all_of(seen_.brokers, [&](const Pod& pod) {
    return pod.ready || pod.name == leaving || says_it_is_ready(seen_, pod);
  });
}

bool Pass::has_timed_out(const std::string& operation) const {
  if (was_ == nullptr) return false;
  const auto phase = api::operation_phase_of(seen_.queue);
  if (phase && !api::is_timed(*phase)) return false;
  const auto since = started_at(*was_, operation);
  return since && seen_.wall.ns - since->ns >= blueprint_.spec.rollout.timeout_seconds * kSecond;
}

bool Pass::has_failed(const std::string& operation) const {
  const Json* record = was_ == nullptr ? nullptr : record_of(*was_, operation);
  return record != nullptr && api::parse_operation_phase(kube::text_at(*record, {"phase"})) == OperationPhase::failed;
}

std::string Pass::last_message(const std::string& operation) const {
  const Json* record = was_ == nullptr ? nullptr : record_of(*was_, operation);
  return record == nullptr ? std::string() : std::string(kube::text_at(*record, {"message"}));
}

std::string Pass::failure_text(const std::string& last) const {
  if (!is_outdated())
    return fmt::format("not done within {} s: {}. This ends by itself when every Broker is ready",
                       blueprint_.spec.rollout.timeout_seconds, last);
  return fmt::format("not done within {} s; last: {}. {}", blueprint_.spec.rollout.timeout_seconds, last, kRetryAdvice);
}

// Pods that the server does not let anybody create, by a quota or an admission.
void Pass::note_refusals() {
  if (!report_.phase) return;
  if (!seen_.refusal.empty()) report_.message += "; " + seen_.refusal;
  if (const Json* discovery = seen_.object(kDeployments, discovery_name(blueprint_.queue)))
    for (const Json& condition : kube::list_at(*discovery, {"status", "conditions"}))
      if (kube::text_at(condition, {"type"}) == "ReplicaFailure" && kube::text_at(condition, {"status"}) == "True")
        report_.message += fmt::format("; discovery: {}", kube::text_at(condition, {"message"}));
  if (!seen_.proxy_refusal.empty()) report_.message += fmt::format("; proxy: {}", cause_of(seen_.proxy_refusal));
}

// An Event for each phase, and for each further cause of one that somebody has to mend.
void Pass::tell_phase(const Json& was) {
  if (!report_.phase) return;
  const std::string phase(api::phase_name(*report_.phase));
  const bool degraded = api::is_degraded(*report_.phase);
  const bool same = kube::text_at(was, {"phase"}) == phase;
  if (same && (!degraded || kube::text_at(was, {"message"}) == report_.message)) return;
  std::string message = report_.message;
  // The status keeps the bare sentence: programs compare it.
  if (choice_.lone && report_.phase == Phase::rollout_blocked)
    message += fmt::format("; delete Pod {} when an outage is acceptable, or set spec.rollout.allowLoneBrokerRestart to true",
                           broker_name(blueprint_.queue, 0));
  if (choice_.lone && !blueprint_.spec.tls_secret.empty() &&
      changed_inputs(seen_.brokers.front().inputs, blueprint_.inputs) == std::vector<std::string>{"Secret"})
    message += fmt::format(
        ". Only a Secret has changed. If that is a renewed certificate in {}, the Broker reloads it without a restart",
        blueprint_.spec.tls_secret);
  plan_.events.push_back({phase, std::move(message), degraded || waits_for_disks_});
}

// Once for a generation. Who has a limit below what a Broker may use finds it killed under load.
void Pass::warn_of_memory() {
  const std::int64_t generation = kube::number_at(seen_.queue, {"metadata", "generation"}).value_or(0);
  if (!report_.phase || (was_ != nullptr && kube::number_at(*was_, {"observedGeneration"}) == generation)) return;
  const std::string limit = memory_limit_of(blueprint_.spec);
  const auto bytes = kube::storage_bytes(limit);
  const std::int64_t needed = memory_bytes_of(blueprint_.spec);
  if (!bytes || *bytes >= static_cast<std::uint64_t>(needed)) return;
  plan_.events.push_back(
      {"MemoryLimitLow",
       fmt::format("Brokers may use {} Mi for the index cache and in-flight messages, but their memory limit is {}: they "
                   "can be OOM-killed under load. Raise the limit, or lower spec.nodeDeliveryInflightBytes",
                   (needed + kMiB - 1) / kMiB, limit),
       true});
}

}  // namespace rq::op
