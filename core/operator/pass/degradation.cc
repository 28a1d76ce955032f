#include "core/operator/pass/degradation.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/api/conditions.h"
#include "core/base/text.h"
#include "core/operator/objects/names.h"
#include "core/operator/pass/preflight.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

constexpr std::int64_t kPlannedStartNs = 120 * kSecond;  // for an old Pod to end, and again for a new one to answer
constexpr std::int64_t kFirstPodNs = 5 * kSecond;        // A StatefulSet creates a Broker's first Pod right after its PVC.
constexpr std::size_t kCausesMax = 5;

const Pod* pod_named(const Observation& seen, std::string_view name) {
  const auto at = std::ranges::find(seen.brokers, name, &Pod::name);
  return at == seen.brokers.end() ? nullptr : &*at;
}

std::string_view of_operation(const Observation& seen, std::string_view member) {
  return kube::text_at(seen.queue, {"status", "currentOperation", member});
}

bool is_being_added(const Observation& seen, std::uint32_t ordinal) {
  const std::string_view first = of_operation(seen, "currentBroker");
  return of_operation(seen, "kind") == "ScaleUp" && parse_decimal(first.substr(first.rfind('-') + 1)).value_or(0) <= ordinal;
}

bool has_run(const Claim* claim, const Pod* pod) {
  if (claim == nullptr || !claim->has_volume()) return false;
  if (pod == nullptr || !pod->unstarted || !pod->created_at || !claim->created_at) return true;
  return pod->created_at->ns - claim->created_at->ns > kFirstPodNs;
}

// A Broker that rejects the token answers, and serves its clients. Without a valid Secret, no Broker is asked.
bool is_silent(const Observation& seen, const Pod* pod) {
  if (pod == nullptr) return true;
  const Answer* answer = seen.answer(*pod);
  return answer == nullptr ? !pod->ready : !answer->trouble.empty() && !answer->rejects_token;
}

std::optional<Stall> trouble_with_disk(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  if (answer == nullptr || !answer->drain || answer->drain->draining || pod.terminating) return std::nullopt;
  if (answer->drain->stalled_seconds)
    return Stall{"StorageStalled",
                 fmt::format("the disk of {} does not answer: check its volume and Node {}", pod.name, pod.node)};
  if (!answer->disk_pressure) return std::nullopt;
  return Stall{"DiskPressure", pod.name + " refuses publishes because of disk pressure"};
}

std::vector<Stall> troubled_disks(const Observation& seen, const Placement& placement, std::int64_t brokers) {
  std::vector<Stall> out;
  for (const Pod& pod : seen.brokers) {
    if (!pod.ordinal || *pod.ordinal >= brokers || starts_as_planned(seen, placement, *pod.ordinal)) continue;
    if (auto trouble = trouble_with_disk(seen, pod)) out.push_back(std::move(*trouble));
  }
  return out;
}

// The reason is that of the first cause.
Stall summary_of(const std::vector<Stall>& causes) {
  Stall out = causes.front();
  for (std::size_t i = 1; i < std::min(causes.size(), kCausesMax); ++i) out.message += "; " + causes[i].message;
  if (causes.size() > kCausesMax) out.message += fmt::format("; and {} more", causes.size() - kCausesMax);
  return out;
}

}  // namespace

std::string replaced_broker(const Observation& seen) {
  const auto phase = api::operation_phase_of(seen.queue);
  if (!phase || !api::is_timed(*phase) || !of_operation(seen, "kind").starts_with("Roll")) return {};
  const std::string_view name = of_operation(seen, "currentBroker");
  const Pod* pod = pod_named(seen, name);
  if (pod == nullptr || pod->terminating) return std::string(name);
  // The status may have missed the deletion.
  const bool is_new = phase != OperationPhase::draining || pod->revision == of_operation(seen, "revision");
  return is_new && !pod->ready ? std::string(name) : std::string();
}

bool starts_as_planned(const Observation& seen, const Placement& placement, std::uint32_t ordinal) {
  const std::string name = broker_name(kube::name_of(seen.queue), ordinal);
  if (name != replaced_broker(seen) && !is_being_added(seen, ordinal)) return false;
  const Pod* pod = pod_named(seen, name);
  if (pod == nullptr) return seen.refusal.empty();
  const std::optional<WallTime> since = pod->terminating ? pod->ends_at : pod->created_at;
  return !is_stuck(seen, *pod) && !placement.is_lost(*pod) && seen.wall.ns - since.value_or(seen.wall).ns < kPlannedStartNs;
}

std::map<std::string, bool> down_brokers(const Observation& seen, const Placement& placement, std::int64_t brokers) {
  std::map<std::string, bool> out;
  for (std::uint32_t ordinal = 0; ordinal < brokers; ++ordinal) {
    const std::string name = broker_name(kube::name_of(seen.queue), ordinal);
    const Pod* pod = pod_named(seen, name);
    if (has_run(placement.claim(ordinal), pod)) out[name] = is_silent(seen, pod);
  }
  return out;
}

std::optional<Stall> disk_trouble(const Observation& seen, const Placement& placement, std::int64_t brokers) {
  const std::vector<Stall> causes = troubled_disks(seen, placement, brokers);
  return causes.empty() ? std::nullopt : std::optional(summary_of(causes));
}

bool is_up_but_for_its_disk(const Observation& seen, const Pod& pod) { return pod.ready || trouble_with_disk(seen, pod); }

std::optional<Stall> degradation_of(const Observation& seen, const Placement& placement, std::int64_t brokers,
                                    std::string_view maintained) {
  const bool proxy_ends_tls = !kube::text_at(seen.queue, {"spec", "proxyTlsSecretName"}).empty();
  std::vector<Stall> causes;
  // This reason comes first, because `rollout status` looks for it.
  const auto lacking = std::ranges::find_if(seen.answers, [](const auto& one) { return !one.second.certificate_lacks.empty(); });
  if (proxy_ends_tls && lacking != seen.answers.end())
    causes.push_back(
        {std::string(api::kCertificateLacksName),
         fmt::format("the certificate of {} is not valid for {}, so the proxy cannot send it the publishes of producers "
                     "with TLS: add the name *.{}.{}.svc",
                     lacking->first, lacking->second.certificate_lacks, brokers_name(kube::name_of(seen.queue)),
                     kube::text_at(seen.queue, {"metadata", "namespace"}))});
  for (std::uint32_t ordinal = 0; ordinal < brokers; ++ordinal) {
    const std::string name = broker_name(kube::name_of(seen.queue), ordinal);
    const Pod* pod = pod_named(seen, name);
    if (!is_silent(seen, pod) || !has_run(placement.claim(ordinal), pod)) continue;
    if (name == maintained || starts_as_planned(seen, placement, ordinal)) continue;
    causes.push_back({"BrokerUnavailable", pod == nullptr ? name + " has no Pod" : silence_of(seen, *pod)});
  }
  std::ranges::move(troubled_disks(seen, placement, brokers), std::back_inserter(causes));
  for (const auto& [name, answer] : seen.answers)
    if (answer.admits_nobody)
      causes.push_back({"AdmitsNobody", name + " turns every new client away: rustqueuectl doctor gives the cause"});
  return causes.empty() ? std::nullopt : std::optional(summary_of(causes));
}

}  // namespace rq::op
