#include "sim/kube/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "sim/kube/defaults.h"
#include "sim/kube/json_edit.h"
#include "sim/kube/quantity.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

Outcome invalid(const Place& place, std::string_view why) {
  return refusal(422, "Invalid", fmt::format("{} \"{}\" is invalid: {}", place.kind->name, place.name, why));
}

// Whether the specs are equal but for these members.
bool same_but(const Json& a, const Json& b, std::initializer_list<std::string_view> free) {
  const Json *left = kube::find(a, {"spec"}), *right = kube::find(b, {"spec"});
  if (left == nullptr || right == nullptr || !left->is_object() || !right->is_object()) return left == right;
  json::object one = left->get_object(), other = right->get_object();
  for (const std::string_view name : free) {
    one.erase(view(name));
    other.erase(view(name));
  }
  return one == other;
}

// Of a Pod only images may change.
bool same_pod(const Json& live, const Json& next) {
  Json plain = next;
  json::object& spec = members(plain, {"spec"});
  for (const std::string_view list : {"containers", "initContainers"}) {
    const json::array& old = kube::list_at(live, {"spec", list});
    if (!spec.contains(view(list)) || !spec[view(list)].is_array() || spec[view(list)].get_array().size() != old.size()) continue;
    for (std::size_t i = 0; i < old.size(); ++i)
      if (const Json* image = kube::find(old[i], {"image"})) members(spec[view(list)].get_array()[i], {})["image"] = *image;
  }
  return same_but(live, plain, {"activeDeadlineSeconds", "tolerations"});
}

std::optional<Outcome> refuse_claim(const Place& place, const Json& live, const Json& next, const FindClass& find) {
  const auto size_of = [](const Json& claim) {
    return bytes_of(kube::text_at(claim, {"spec", "resources", "requests", "storage"}));
  };
  const std::uint64_t was = size_of(live), is = size_of(next);
  const bool bound = kube::text_at(live, {"status", "phase"}) == "Bound";
  const bool binds = kube::text_at(live, {"spec", "volumeName"}).empty();
  const bool same = binds ? same_but(live, next, {"resources", "volumeName"}) : same_but(live, next, {"resources"});
  if (!same || (was != is && !bound))
    return invalid(place, "spec: Forbidden: spec is immutable after creation except resources.requests of bound claims");
  if (is < was && is <= bytes_of(kube::text_at(live, {"status", "capacity", "storage"})))
    return invalid(place, "spec.resources.requests.storage: Forbidden: field can not be less than status.capacity");
  if (is <= was) return std::nullopt;
  const Object storage = find(kube::text_at(live, {"spec", "storageClassName"}));
  if (storage != nullptr && kube::flag_at(*storage, {"allowVolumeExpansion"})) return std::nullopt;
  return refusal(
      403, "Forbidden",
      fmt::format("persistentvolumeclaims \"{}\" is forbidden: only dynamically provisioned pvc can be resized and the "
                  "storageclass that provisions the pvc must support resize",
                  place.name));
}

}  // namespace

std::optional<Outcome> refuse_new(const Place& place, const Json& object) {
  if (const op::CustomKind* own = custom_kind(*place.kind)) {
    const std::string defect = op::defect_of(*own, object);
    return defect.empty() ? std::nullopt : std::optional(invalid(place, defect));
  }
  if (place.kind->name == "Service") {
    const json::array& ports = kube::list_at(object, {"spec", "ports"});
    const auto nameless = [](const Json& port) { return kube::text_at(port, {"name"}).empty(); };
    if (ports.size() > 1 && std::ranges::any_of(ports, nameless)) return invalid(place, "spec.ports[*].name: Required value");
  }
  if (place.kind->resource.group != "apps") return std::nullopt;
  if (place.kind->name == "Deployment" && kube::number_at(object, {"spec", "progressDeadlineSeconds"}).value_or(600) <=
                                              kube::number_at(object, {"spec", "minReadySeconds"}).value_or(0))
    return invalid(place, "spec.progressDeadlineSeconds: Invalid value: must be greater than minReadySeconds");
  const Json* wanted = kube::find(object, {"spec", "selector", "matchLabels"});
  const json::object* labels = wanted == nullptr ? nullptr : wanted->if_object();
  if (labels == nullptr || labels->empty()) return invalid(place, "spec.selector: Required value");
  for (const auto& [name, value] : *labels) {
    const Json* said = kube::find(object, {"spec", "template", "metadata", "labels", view(name)});
    if (said == nullptr || *said != value)
      return invalid(place, "spec.template.metadata.labels: `selector` does not match template `labels`");
  }
  return std::nullopt;
}

std::optional<Outcome> refuse_change(const Place& place, const Json& live, const Json& next, const FindClass& find) {
  const std::string_view kind = place.kind->name;
  if (place.kind->resource.group == "apps") {
    if (kind == "StatefulSet" && !same_but(live, next,
                                           {"replicas", "ordinals", "template", "updateStrategy", "revisionHistoryLimit",
                                            "persistentVolumeClaimRetentionPolicy", "minReadySeconds"}))
      return invalid(place,
                     "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
                     "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and "
                     "'minReadySeconds' are forbidden");
    const Json *was = kube::find(live, {"spec", "selector"}), *is = kube::find(next, {"spec", "selector"});
    if (was != nullptr && (is == nullptr || *was != *is)) return invalid(place, "spec.selector: field is immutable");
    return refuse_new(place, next);
  }
  if (place.kind->is_custom() || kind == "Service") return refuse_new(place, next);
  if (kind == "Pod" && !same_pod(live, next))
    return invalid(place, "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`");
  if (kind == "PersistentVolumeClaim") return refuse_claim(place, live, next, find);
  return std::nullopt;
}

}  // namespace rq::sim
