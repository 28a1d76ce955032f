// What the oracles read from a Pod. They do not use the operator's own reading, which is what they test.
#pragma once

#include <string_view>

#include "sim/kube/controllers/pods.h"

namespace rq::sim::ops {

inline constexpr std::string_view kMirror = "mirror.example/";  // Admission may put it in front of images.

// Of a Pod or its template.
inline std::string_view image_in(const kube::Json& pod) {
  const std::string_view image = kube::text_at(main_container(pod), {"image"});
  return image.substr(image.starts_with(kMirror) ? kMirror.size() : 0);
}
inline std::string_view revision_in(const kube::Json& pod) {
  return kube::text_at(pod, {"metadata", "annotations", "rustqueue.io/revision"});
}
inline std::string_view node_of(const kube::Json& pod) { return kube::text_at(pod, {"spec", "nodeName"}); }

// The Pod is not ready, and it has no Node, its container is waiting, or its container has been restarted three times.
inline bool fails_to_start(const kube::Json& pod) {
  if (is_ready(pod)) return false;
  for (const kube::Json& container : kube::list_at(pod, {"status", "containerStatuses"}))
    if (kube::find(container, {"state", "waiting"}) != nullptr || kube::number_at(container, {"restartCount"}) >= 3) return true;
  return node_of(pod).empty();
}

}  // namespace rq::sim::ops
