#include "core/operator/objects/observation.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/short_text.h"
#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/kube/quantity.h"
#include "core/operator/objects/names.h"

namespace rq::op {
namespace {

constexpr std::size_t kRefusalBytesMax = 400;
constexpr std::int64_t kRestartsMax = 3;  // of a container that never gets ready; then it does not by itself

std::string string_at(const Json& from, kube::Path path) { return std::string(kube::text_at(from, path)); }

std::optional<std::uint32_t> ordinal_of(std::string_view name) {
  const auto number = parse_decimal(name.substr(name.rfind('-') + 1));
  if (!number || *number > UINT32_MAX || name.find('-') == name.npos) return std::nullopt;
  return static_cast<std::uint32_t>(*number);
}

// "Reason: message", or one of them.
std::string reason_of(const Json& from) {
  const std::string_view reason = kube::text_at(from, {"reason"}), message = kube::text_at(from, {"message"});
  if (reason.empty() || message.empty()) return std::string(reason.empty() ? message : reason);
  return fmt::format("{}: {}", reason, shortened(message, 200));
}

std::optional<WallTime> wall_time_at(const Json& from, kube::Path path) {
  const auto seconds = parse_rfc3339(kube::text_at(from, path));
  return seconds ? std::optional(WallTime{*seconds * kSecond}) : std::nullopt;
}

// Admission may add containers in any position, so the operator's own are known by their names.
// An injected sidecar is often called "proxy" too, so the Pod's component decides.
bool is_own_container(const Json& pod, const Json& container) {
  const std::string_view component = kube::text_at(pod, {"metadata", "labels", kComponentLabel});
  const std::string_view name = kube::text_at(container, {"name"});
  return name == "broker" || name == "probe" || name.empty() || component.ends_with(name);
}

// The error with which a container last exited, from the end of its log; empty: it was killed, or its log is not shown.
std::string last_error_of(const Json& container) {
  constexpr std::string_view kMark = "Error: ";
  const Json* end = kube::find(container, {"state", "terminated"});
  if (end == nullptr) end = kube::find(container, {"lastState", "terminated"});
  if (end == nullptr || kube::number_at(*end, {"exitCode"}) > 2) return {};
  const std::string_view log = kube::text_at(*end, {"message"});
  std::size_t at = log.rfind(fmt::format("\n{}", kMark));
  if (at == log.npos && !log.starts_with(kMark)) return {};
  at = (at == log.npos ? 0 : at + 1) + kMark.size();
  std::string out(shortened(log.substr(at, log.find('\n', at) - at), kRefusalBytesMax));
  if (out.find("storage.feature_level") != out.npos) out += " (here that is spec.storageFeatureLevel)";
  return out;
}

// True if this container explains why its Pod is not ready.
bool find_container_trouble(Pod& pod, const Json& object, const Json& container) {
  const Json* waiting = kube::find(container, {"state", "waiting"});
  const std::string_view reason = waiting == nullptr ? std::string_view() : kube::text_at(*waiting, {"reason"});
  const std::int64_t restarts = kube::number_at(container, {"restartCount"}).value_or(0);
  if (reason == "ContainerCreating" || reason == "PodInitializing") {
    pod.trouble = fmt::format("{}; kubectl describe pod {} shows what it is waiting for", reason, pod.name);
    pod.creating_since = wall_time_at(object, {"status", "startTime"});
    return true;
  }
  if (!reason.empty()) {
    pod.trouble = reason_of(*waiting);
  } else if (restarts >= kRestartsMax && kube::find(container, {"lastState", "terminated"}) != nullptr) {
    pod.trouble = fmt::format("its container has exited {} times", restarts);
  } else {
    return false;
  }
  if (const std::string error = last_error_of(container); !error.empty()) pod.trouble += "; its last error: " + error;
  pod.stuck = true;
  pod.sidecar_stuck = !is_own_container(object, container);
  if (pod.sidecar_stuck) pod.trouble = fmt::format("sidecar {}: {}", kube::text_at(container, {"name"}), pod.trouble);
  return true;
}

void find_trouble(Pod& pod, const Json& object) {
  const auto& containers = kube::list_at(object, {"status", "containerStatuses"});
  for (const Json& container : containers)
    if (is_own_container(object, container) && find_container_trouble(pod, object, container)) return;
  for (const Json& container : containers)
    if (!is_own_container(object, container) && !kube::flag_at(container, {"ready"}) &&
        find_container_trouble(pod, object, container))
      return;
  for (const Json& condition : kube::list_at(object, {"status", "conditions"})) {
    if (kube::text_at(condition, {"status"}) == "True") continue;
    const bool unplaced = kube::text_at(condition, {"type"}) == "PodScheduled";
    if (pod.trouble.empty() || unplaced) pod.trouble = reason_of(condition);
    pod.stuck |= unplaced;
    pod.unschedulable |= unplaced && pod.node.empty();
  }
  if (pod.trouble.empty()) pod.trouble = "not ready";
}

}  // namespace

std::string secret_of_pod(const Json& object) {
  for (const Json& volume : kube::list_at(object, {"spec", "volumes"}))
    if (kube::text_at(volume, {"name"}) == "auth") return string_at(volume, {"secret", "secretName"});
  return {};
}

Pod pod_of(const Json& object) {
  Pod out;
  out.name = kube::name_of(object);
  out.uid = kube::uid_of(object);
  out.ordinal = ordinal_of(out.name);
  out.ip = string_at(object, {"status", "podIP"});
  out.host_ip = string_at(object, {"status", "hostIP"});
  out.node = string_at(object, {"spec", "nodeName"});
  out.secret = secret_of_pod(object);
  out.revision = string_at(object, {"metadata", "annotations", kRevisionAnnotation});
  out.inputs = string_at(object, {"metadata", "annotations", kInputsAnnotation});
  out.terminating = kube::find(object, {"metadata", "deletionTimestamp"}) != nullptr;
  for (const Json& owner : kube::list_at(object, {"metadata", "ownerReferences"}))
    if (kube::flag_at(owner, {"controller"})) out.owner_uid = string_at(owner, {"uid"});
  for (const Json& container : kube::list_at(object, {"spec", "containers"}))
    if (is_own_container(object, container) || out.image.empty()) out.image = string_at(container, {"image"});
  out.users_mark = string_at(object, {"metadata", "annotations", kUsersAnnotation});
  out.topics_mark = string_at(object, {"metadata", "annotations", kTopicsAnnotation});
  out.secured_mark = string_at(object, {"metadata", "annotations", kSecuredAnnotation});
  out.guards_node = kube::find(object, {"metadata", "annotations", kGuardAnnotation}) != nullptr;
  out.tolerations = kube::list_at(object, {"spec", "tolerations"});
  out.unready_since = out.created_at = wall_time_at(object, {"metadata", "creationTimestamp"});
  out.ends_at = wall_time_at(object, {"metadata", "deletionTimestamp"});
  out.unstarted = std::ranges::none_of(kube::list_at(object, {"status", "containerStatuses"}), [&](const Json& container) {
    return is_own_container(object, container) &&
           (kube::find(container, {"state", "waiting"}) == nullptr || kube::number_at(container, {"restartCount"}) > 0 ||
            kube::find(container, {"lastState", "terminated"}) != nullptr);
  });
  for (const Json& condition : kube::list_at(object, {"status", "conditions"})) {
    if (kube::text_at(condition, {"type"}) != "Ready") continue;
    out.ready = kube::text_at(condition, {"status"}) == "True";
    out.unready_since = out.ready ? std::nullopt : wall_time_at(condition, {"lastTransitionTime"});
  }
  for (const Json& container : kube::list_at(object, {"status", "containerStatuses"}))
    if (is_own_container(object, container) && kube::number_at(container, {"lastState", "terminated", "exitCode"}) == 1)
      out.failed_at = wall_time_at(container, {"lastState", "terminated", "finishedAt"});
  if (out.terminating) {
    out.ready = false;
    out.trouble = "terminating";
  } else if (!out.ready) {
    find_trouble(out, object);
  }
  return out;
}

std::string refusal_of(const std::vector<Json>& events) {
  std::string_view latest, out;
  for (const Json& event : events) {
    const std::string_view time = kube::text_at(event, {"lastTimestamp"});
    if (kube::text_at(event, {"reason"}) != "FailedCreate" || time < latest) continue;
    latest = time;
    out = kube::text_at(event, {"message"});
  }
  return std::string(out.substr(0, kRefusalBytesMax));
}

Claim claim_of(const Json& object) {
  Claim out;
  out.name = kube::name_of(object);
  out.ordinal = ordinal_of(out.name);
  out.storage_class = string_at(object, {"spec", "storageClassName"});
  out.requested = kube::storage_bytes(kube::text_at(object, {"spec", "resources", "requests", "storage"})).value_or(0);
  out.capacity = kube::storage_bytes(kube::text_at(object, {"status", "capacity", "storage"})).value_or(0);
  if (const Json* given = kube::find(object, {"metadata", "annotations"}); given != nullptr && given->is_object())
    out.annotations = given->get_object();
  out.created_at = wall_time_at(object, {"metadata", "creationTimestamp"});
  out.volume = string_at(object, {"spec", "volumeName"});
  out.terminating = kube::find(object, {"metadata", "deletionTimestamp"}) != nullptr;
  for (const Json& condition : kube::list_at(object, {"status", "conditions"})) {
    if (kube::text_at(condition, {"status"}) != "True") continue;
    const std::string_view type = kube::text_at(condition, {"type"});
    if (type == "FileSystemResizePending") out.waits_since = wall_time_at(condition, {"lastTransitionTime"});
    if (type.ends_with("ResizeError")) out.resize_error = reason_of(condition);
  }
  // The verdict is about the size that the driver last tried, which a lowered request has not reached yet.
  const std::string_view verdict = kube::text_at(object, {"status", "allocatedResourceStatuses", "storage"});
  const auto tried = kube::storage_bytes(kube::text_at(object, {"status", "allocatedResources", "storage"}));
  out.resize_failed =
      (verdict.ends_with("Infeasible") || verdict.ends_with("Failed")) && tried.value_or(out.requested) == out.requested;
  if (out.resize_failed && out.resize_error.empty()) out.resize_error = verdict;
  return out;
}

std::string trouble_of(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  const bool explains = !pod.terminating && answer != nullptr && answer->health && !answer->health->reason.empty();
  return explains ? answer->health->reason : pod.trouble;
}

void add_claim(Observation& seen, const Json& object) {
  const std::string_view queue = kube::name_of(seen.queue), name = kube::name_of(object);
  const auto label = [&](std::string_view key) { return kube::text_at(object, {"metadata", "labels", key}); };
  if (label(kManagedByLabel) == kManager && label(kInstanceLabel) == queue && label(kComponentLabel) == kBroker) {
    seen.claims.push_back(claim_of(object));
  } else if (const auto ordinal = ordinal_of(name); ordinal && name == claim_name(queue, *ordinal)) {
    seen.unlabelled_claims.push_back(claim_of(object));
    const std::string_view application = label(kNameLabel).empty() ? label("app") : label(kNameLabel);
    seen.unlabelled_claims.back().foreign = !application.empty() && application != "rustqueue";
  }
}

bool is_node_ready(const Json& node) {
  return std::ranges::any_of(kube::list_at(node, {"status", "conditions"}), [](const Json& condition) {
    return kube::text_at(condition, {"type"}) == "Ready" && kube::text_at(condition, {"status"}) == "True";
  });
}

}  // namespace rq::op
