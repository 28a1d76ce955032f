#include "core/operator/objects/live.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "core/base/fingerprint.h"
#include "core/kube/quantity.h"

namespace rq::op {
namespace {

using kube::Json;

// What a server leaves out.
bool is_nothing(const Json& value) {
  if (value.is_object()) return value.get_object().empty();
  if (value.is_array()) return value.get_array().empty();
  if (value.is_string()) return value.get_string().empty();
  return value.is_null() || value == false || value == 0;
}

const Json* same_element(const Array& live, const Json& wanted, std::size_t position, std::size_t size) {
  const std::string_view name = kube::text_at(wanted, {"name"});
  if (name.empty()) return live.size() == size ? &live[position] : nullptr;
  const auto at = std::ranges::find_if(live, [&](const Json& item) { return kube::text_at(item, {"name"}) == name; });
  return at == live.end() ? nullptr : &*at;
}

}  // namespace

bool covers(const Json& live, const Json& wanted) {
  if (const Object* members = wanted.if_object()) {
    return std::ranges::all_of(*members, [&](const auto& member) {
      const Json* there = kube::find(live, {from_json(member.key())});
      return there == nullptr ? is_nothing(member.value()) : covers(*there, member.value());
    });
  }
  if (const Array* items = wanted.if_array()) {
    if (!live.is_array()) return false;
    for (std::size_t i = 0; i < items->size(); ++i) {
      const Json* there = same_element(live.get_array(), (*items)[i], i, items->size());
      if (there == nullptr || !covers(*there, (*items)[i])) return false;
    }
    return true;
  }
  if (live == wanted || !live.is_string()) return live == wanted;
  // A quantity comes back as text in its canonical form, even if it was written as a number.
  if (wanted.is_int64()) return kube::same_amount(kube::text_at(live, {}), std::to_string(wanted.get_int64()));
  return kube::same_amount(kube::text_at(live, {}), kube::text_at(wanted, {}));
}

void sign(Object& wanted) {
  const std::string mark = fingerprint(boost::json::serialize(wanted));
  Object& metadata = wanted["metadata"].as_object();
  if (!metadata["annotations"].is_object()) metadata["annotations"] = Object();
  metadata["annotations"].get_object()[to_json(kAppliedAnnotation)] = to_json(mark);
}

// In a list objects do not say their kind.
bool needs_apply(const Json* live, const Object& wanted) {
  if (live == nullptr) return true;
  return !std::ranges::all_of(wanted, [&](const auto& member) {
    if (member.key() == "apiVersion" || member.key() == "kind") return true;
    const Json* there = kube::find(*live, {from_json(member.key())});
    return there == nullptr ? is_nothing(member.value()) : covers(*there, member.value());
  });
}

Json content_of(const Json& object) {
  Object out = object.is_object() ? object.get_object() : Object(), metadata;
  for (const char* member : {"apiVersion", "kind", "status"}) out.erase(member);
  for (const char* member : {"labels", "annotations", "ownerReferences"})
    if (const Json* value = kube::find(object, {"metadata", member})) metadata[member] = *value;
  out["metadata"] = std::move(metadata);
  return out;
}

bool is_as_admitted(const Json& live, const Object& wanted, const Json& admitted) {
  const kube::Path mark{"annotations", kAppliedAnnotation};
  return kube::text_at(admitted.at("metadata"), mark) == kube::text_at(wanted.at("metadata"), mark) &&
         content_of(live) == admitted;
}

bool is_own(const Json& live, std::string_view queue) {
  for (const Json& owner : kube::list_at(live, {"metadata", "ownerReferences"}))
    if (kube::flag_at(owner, {"controller"}))
      return kube::text_at(owner, {"kind"}) == "RustQueue" && kube::text_at(owner, {"name"}) == queue;
  return kube::text_at(live, {"metadata", "labels", kManagedByLabel}) == kManager &&
         kube::text_at(live, {"metadata", "labels", kInstanceLabel}) == queue;
}

}  // namespace rq::op
