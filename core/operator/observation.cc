#include "core/operator/observation.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/operator/names.h"
#include "core/operator/quantity.h"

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
  return fmt::format("{}: {}", reason, message.substr(0, 200));
}

void find_trouble(Pod& pod, const Json& object) {
  for (const Json& container : kube::list_at(object, {"status", "containerStatuses"})) {
    const Json* waiting = kube::find(container, {"state", "waiting"});
    const std::string_view reason = waiting == nullptr ? std::string_view() : kube::text_at(*waiting, {"reason"});
    if (!reason.empty() && reason != "ContainerCreating" && reason != "PodInitializing") {
      pod.trouble = reason_of(*waiting);
      pod.stuck = true;
      return;
    }
    if (!reason.empty()) {
      pod.trouble = fmt::format("{}; kubectl describe pod {} shows what it is waiting for", reason, pod.name);
      if (const auto since = parse_rfc3339(kube::text_at(object, {"status", "startTime"})))
        pod.creating_since = WallTime{*since * kSecond};
      return;
    }
    const std::int64_t restarts = kube::number_at(container, {"restartCount"}).value_or(0);
    if (restarts >= kRestartsMax && kube::find(container, {"lastState", "terminated"}) != nullptr) {
      pod.trouble = fmt::format("its container has exited {} times", restarts);
      pod.stuck = true;
      return;
    }
  }
  for (const Json& condition : kube::list_at(object, {"status", "conditions"})) {
    if (kube::text_at(condition, {"status"}) == "True") continue;
    const bool unplaced = kube::text_at(condition, {"type"}) == "PodScheduled";
    if (pod.trouble.empty() || unplaced) pod.trouble = reason_of(condition);
    pod.stuck |= unplaced;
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
  out.node = string_at(object, {"spec", "nodeName"});
  out.secret = secret_of_pod(object);
  out.revision = string_at(object, {"metadata", "annotations", kRevisionAnnotation});
  out.inputs = string_at(object, {"metadata", "annotations", kInputsAnnotation});
  out.terminating = kube::find(object, {"metadata", "deletionTimestamp"}) != nullptr;
  for (const Json& owner : kube::list_at(object, {"metadata", "ownerReferences"}))
    if (kube::flag_at(owner, {"controller"})) out.owner_uid = string_at(owner, {"uid"});
  for (const Json& container : kube::list_at(object, {"spec", "containers"}))
    if (out.image.empty()) out.image = string_at(container, {"image"});
  for (const Json& condition : kube::list_at(object, {"status", "conditions"}))
    if (kube::text_at(condition, {"type"}) == "Ready") out.ready = kube::text_at(condition, {"status"}) == "True";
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
  out.requested = storage_bytes(kube::text_at(object, {"spec", "resources", "requests", "storage"})).value_or(0);
  out.capacity = storage_bytes(kube::text_at(object, {"status", "capacity", "storage"})).value_or(0);
  for (const Json& condition : kube::list_at(object, {"status", "conditions"})) {
    if (kube::text_at(condition, {"type"}) != "FileSystemResizePending" || kube::text_at(condition, {"status"}) != "True")
      continue;
    if (const auto since = parse_rfc3339(kube::text_at(condition, {"lastTransitionTime"})))
      out.waits_since = WallTime{*since * kSecond};
  }
  return out;
}

}  // namespace rq::op
