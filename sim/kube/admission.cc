#include "sim/kube/admission.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "sim/kube/json_edit.h"

namespace rq::sim {
namespace {

bool is_sidecar(const kube::Json& container) { return kube::text_at(container, {"name"}) == Admission::kSidecar; }

}  // namespace

void Admission::mutate(std::string_view kind, kube::Json& object, bool is_new) const {
  const bool pod = kind == "Pod" && is_new;
  const bool workload = workloads_too && (kind == "StatefulSet" || kind == "Deployment" || kind == "DaemonSet");
  if (!pod && !workload) return;
  const kube::Json* shape = pod ? &object : kube::find(object, {"spec", "template"});
  if (shape == nullptr || kube::list_at(*shape, {"spec", "containers"}).empty()) return;
  boost::json::array& containers =
      (pod ? member(object, {"spec", "containers"}) : member(object, {"spec", "template", "spec", "containers"})).get_array();
  for (kube::Json& container : containers) {
    const std::string image(kube::text_at(container, {"image"}));
    if (!image.starts_with(mirror)) member(container, {"image"}) = mirror + image;
    if (always_pull) member(container, {"imagePullPolicy"}) = "Always";
    if (raises_requests) member(container, {"resources", "requests", "cpu"}) = "500m";
  }
  if (!pod || sidecar == Sidecar::none || has_sidecar(object)) return;
  kube::Json agent = boost::json::object{{"name", view(kSidecar)}, {"image", "agent:1"}};
  containers.insert(sidecar == Sidecar::first ? containers.begin() : containers.end(), std::move(agent));
}

const kube::Json& main_container(const kube::Json& pod) {
  const boost::json::array& containers = kube::list_at(pod, {"spec", "containers"});
  const auto found = std::ranges::find_if_not(containers, is_sidecar);
  RQ_CHECK(found != containers.end());
  return *found;
}

bool has_sidecar(const kube::Json& pod) { return std::ranges::any_of(kube::list_at(pod, {"spec", "containers"}), is_sidecar); }

}  // namespace rq::sim
