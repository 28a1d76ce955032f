#include "core/console/predecessor.h"

#include <algorithm>

#include "core/base/utc.h"

namespace rq::console {

// A Pod on a lost Node stays in the API for ever, so a terminating Pod counts only until its grace period ends.
std::string predecessor_of(std::string_view own, const std::vector<kube::Json>& pods, WallTime now) {
  const auto is_ready = [](const kube::Json& condition) {
    return kube::text_at(condition, {"type"}) == "Ready" && kube::text_at(condition, {"status"}) == "True";
  };
  for (const kube::Json& pod : pods) {
    if (kube::name_of(pod) == own || kube::text_at(pod, {"status", "phase"}) != "Running") continue;
    const auto killed_at = parse_rfc3339(kube::text_at(pod, {"metadata", "deletionTimestamp"}));
    if (killed_at ? now.ns / kSecond <= *killed_at : std::ranges::any_of(kube::list_at(pod, {"status", "conditions"}), is_ready))
      return std::string(kube::name_of(pod));
  }
  return {};
}

}  // namespace rq::console
