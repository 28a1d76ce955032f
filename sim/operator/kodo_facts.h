// What the Kodo parts read from the cluster's objects. They do not use the operator's own reading, which is what they test.
#pragma once

#include <string_view>

#include "sim/operator/pod_facts.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

inline constexpr std::string_view kDiscoveryModeLabel = "rustqueue.io/discovery-publisher-mode";
inline constexpr std::int64_t kKodoGraceNs = 630 * kSecond;

inline bool is_kodo_enabled(const kube::Json& queue) { return kube::flag_at(queue, {"spec", "kodoCompatibility", "enabled"}); }
inline std::string_view kodo_nonce_of(const kube::Json& queue) {
  return kube::text_at(queue, {"spec", "kodoCompatibility", "producerRestartNonce"});
}
inline std::string_view route_in(const kube::Json& service) {
  return kube::text_at(service, {"spec", "selector", kDiscoveryModeLabel});
}
inline std::string_view mode_in(const kube::Json& deployment) {
  return kube::text_at(deployment, {"spec", "template", "metadata", "labels", kDiscoveryModeLabel});
}

}  // namespace rq::sim::ops
