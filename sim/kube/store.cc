#include "sim/kube/store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "sim/kube/defaults.h"
#include "sim/kube/json_edit.h"
#include "sim/kube/rules.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

json::object& metadata_of(Json& object) { return members(object, {"metadata"}); }

void copy_member(json::object& to, const Json& from, std::string_view name) {
  if (const Json* value = kube::find(from, {name})) {
    to[view(name)] = *value;
  } else {
    to.erase(view(name));
  }
}

// Whether anything differs but metadata and status.
bool same_wish(const Json& a, const Json& b) {
  const auto within = [](const json::object& one, const json::object& other) {
    return std::ranges::all_of(one, [&](const json::key_value_pair& member) {
      if (member.key() == "metadata" || member.key() == "status") return true;
      const Json* there = other.if_contains(member.key());
      return there != nullptr && *there == member.value();
    });
  };
  return within(a.get_object(), b.get_object()) && within(b.get_object(), a.get_object());
}

bool is_name(std::string_view text) {
  const auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.'; };
  return !text.empty() && text.size() <= 253 && std::ranges::all_of(text, fits) && text.front() != '-' && text.back() != '-';
}

// The members of `object` that `other` has not, or has otherwise: a write seldom touches both spec and status.
Json unlike(const Json& object, const Json& other) {
  json::object out{{"kind", object.at("kind")}};
  for (const auto& [name, member] : object.get_object())
    if (const Json* there = other.get_object().if_contains(name); there == nullptr || *there != member) out[name] = member;
  return out;
}

}  // namespace

Outcome refusal(int status, std::string_view reason, std::string_view message) {
  return {status, json::object{{"kind", "Status"},
                               {"apiVersion", "v1"},
                               {"metadata", json::object()},
                               {"status", "Failure"},
                               {"message", view(message)},
                               {"reason", view(reason)},
                               {"code", status}}};
}

Store::Store() {
  const Place place{find_kind("", "v1", "namespaces"), "", "default"};
  create(place, json::object{{"metadata", json::object{{"name", "default"}}}}, {});
}

Outcome Store::missing(const Place& place) const {
  return refusal(404, "NotFound", fmt::format("{} \"{}\" not found", place.kind->resource.plural, place.name));
}

// What an object says of itself has to fit the path that it came to.
std::optional<Outcome> Store::refuse_names(const Place& place, const Json& object) const {
  const auto differs = [&](std::string_view said, std::string_view path) { return !said.empty() && said != path; };
  if (!object.is_object()) return refusal(400, "BadRequest", "the body is no object");
  if (place.kind->is_custom() && kube::text_at(object, {"kind"}).empty())
    return refusal(400, "BadRequest", "the object provided is unrecognized: Object 'Kind' is missing");
  if (differs(kube::text_at(object, {"kind"}), place.kind->name) ||
      differs(kube::text_at(object, {"apiVersion"}), place.kind->api_version()))
    return refusal(400, "BadRequest", "the object is of another kind than its path");
  if (differs(kube::name_of(object), place.name))
    return refusal(400, "BadRequest", "the name of the object is not that of the URL");
  if (differs(kube::text_at(object, {"metadata", "namespace"}), place.name_space))
    return refusal(400, "BadRequest", "the namespace of the object is not that of the request");
  return std::nullopt;
}

void Store::complete(const Kind& kind, Json& object) const {
  set_defaults(kind, object);
  if (kind.name == "RustQueue" && kube::find(object, {"spec"}) != nullptr)
    for (const std::string& name : unknown_members) members(object, {"spec"}).erase(name);
}

std::optional<Outcome> Store::refuse_pod(const Place& place, const Json& object) const {
  if (!refuses_pods.empty() && place.kind->name == "Pod")
    return refusal(403, "Forbidden", fmt::format("pods \"{}\" is forbidden: {}", place.name, refuses_pods));
  if (!accounts_needed || place.kind->name != "Pod") return std::nullopt;
  std::string name(kube::text_at(object, {"spec", "serviceAccountName"}));
  if (name.empty()) name = "default";
  if (find({&kind_named("ServiceAccount"), place.name_space, name}) != nullptr) return std::nullopt;
  return refusal(403, "Forbidden",
                 fmt::format("pods \"{}\" is forbidden: error looking up service account {}/{}: serviceaccount \"{}\" not found",
                             place.name, place.name_space, name, name));
}

std::optional<Outcome> Store::refuse_service(const Place& place, const Json& object) const {
  if (refuses_traffic_distribution != 0 && kube::find(object, {"spec", "trafficDistribution"}) != nullptr)
    return refuses_traffic_distribution == 500
               ? refusal(500, "", "failed to create typed patch object: .spec.trafficDistribution: field not declared in schema")
               : refusal(422, "Invalid", "spec.trafficDistribution: Unsupported value");
  const auto is_balancer = [](const Json& service) { return kube::text_at(service, {"spec", "type"}) == "LoadBalancer"; };
  if (!refuses_balancers || !is_balancer(object)) return std::nullopt;
  if (const Object live = find(place); live != nullptr && is_balancer(*live)) return std::nullopt;
  return refusal(403, "Forbidden", fmt::format("services \"{}\" is forbidden: exceeded quota", place.name));
}

Outcome Store::get(const Place& place) const {
  const auto found = objects_.find(place);
  return found == objects_.end() ? missing(place) : Outcome{200, *found->second.object};
}

Outcome Store::get_at(std::uint64_t version, const Place& place) const {
  const auto then = state_at(std::max(version, oldest_), *place.kind);
  const auto found = then.find(place);
  return found == then.end() ? missing(place) : Outcome{200, *found->second};
}

Object Store::find(const Place& place) const {
  const auto found = objects_.find(place);
  return found == objects_.end() ? nullptr : found->second.object;
}

std::vector<Object> Store::all(const Kind& kind, std::string_view name_space) const {
  std::vector<Object> out;
  for (auto at = objects_.lower_bound({&kind, std::string(name_space), ""}); at != objects_.end(); ++at) {
    if (at->first.kind != &kind || (!name_space.empty() && at->first.name_space != name_space)) break;
    out.push_back(at->second.object);
  }
  return out;
}

// ---- writes

Outcome Store::create(const Place& at, Json object, const Write& write) {
  Place place = at;
  if (place.name.empty()) place.name = kube::name_of(object);
  if (const std::string_view begin = kube::text_at(object, {"metadata", "generateName"}); place.name.empty() && !begin.empty())
    place.name = fmt::format("{}{:05x}", begin, uids_ + 1);
  if (auto refused = refuse_names(place, object)) return *refused;
  if (!is_name(place.name))
    return refusal(422, "Invalid", fmt::format("{} \"{}\" is invalid: metadata.name", place.kind->name, place.name));
  if (objects_.contains(place))
    return refusal(409, "AlreadyExists", fmt::format("{} \"{}\" already exists", place.kind->resource.plural, place.name));
  if (place.kind->in_namespace) {
    const Place home{find_kind("", "v1", "namespaces"), "", place.name_space};
    if (!objects_.contains(home)) return missing(home);
  }
  if (!kube::version_of(object).empty())
    return refusal(500, "InternalError", "resourceVersion should not be set on objects to be created");
  json::object& all = object.get_object();
  all["apiVersion"] = place.kind->api_version();
  all["kind"] = view(place.kind->name);
  if (place.kind->has_status && !place.kind->made_with_status && !write.keeps_status) all.erase("status");
  admission.mutate(place.kind->name, object, true);
  complete(*place.kind, object);
  if (auto refused = refuse_new(place, object)) return *refused;
  if (auto refused = refuse_service(place, object)) return *refused;
  if (auto refused = refuse_pod(place, object)) return *refused;
  json::object& metadata = metadata_of(object);
  metadata["name"] = place.name;
  if (place.kind->in_namespace) metadata["namespace"] = place.name_space;
  metadata["uid"] = fmt::format("00000000-0000-4000-8000-{:012x}", ++uids_);
  metadata["creationTimestamp"] = rfc3339_seconds(write.now.ns / kSecond);
  if (place.kind->counts_changes) metadata["generation"] = 1;
  if (place.kind->name == "PersistentVolumeClaim") metadata["finalizers"] = json::array{"kubernetes.io/pvc-protection"};
  FieldOwners owners;
  owners.changed({write.manager, false, write.subresource}, {}, fields_of(*place.kind, object));
  return commit(place, owners, std::move(object), 201);
}

Outcome Store::replace(const Place& place, Json object, const Write& write) {
  if (auto refused = refuse_names(place, object)) return *refused;
  const auto found = objects_.find(place);
  if (found == objects_.end()) return missing(place);
  if (!place.kind->blind_writes && kube::version_of(object).empty())
    return refusal(422, "Invalid", "metadata.resourceVersion: Invalid value: 0x0: must be specified for an update");
  return update(place, found->second, std::move(object), write, false);
}

Outcome Store::merge(const Place& place, const Json& patch, const Write& write) {
  const auto found = objects_.find(place);
  if (found == objects_.end()) return missing(place);
  if (!patch.is_object()) return refusal(400, "BadRequest", "the patch is no object");
  Json object = *found->second.object;
  merge_patch(object, patch);
  if (auto refused = refuse_names(place, object)) return *refused;
  return update(place, found->second, std::move(object), write, false);
}

Outcome Store::apply(const Place& place, const Json& wanted, const Write& write) {
  if (auto refused = refuse_names(place, wanted)) return *refused;
  if (kube::text_at(wanted, {"kind"}).empty() || kube::text_at(wanted, {"apiVersion"}).empty())
    return refusal(400, "BadRequest", "an applied object says its apiVersion and kind");
  const FieldOwners::Manager manager{write.manager, true, write.subresource};
  const Fields named = fields_of(*place.kind, wanted);
  const auto found = objects_.find(place);
  if (found == objects_.end()) {
    if (!write.subresource.empty()) return missing(place);
    Outcome made = create(place, wanted, write);
    if (made.status != 201) return made;
    FieldOwners owners;
    owners.applied(manager, {}, named);
    objects_.at(place).owners = owners;
    return made;
  }
  Json object = *found->second.object;
  FieldOwners before = found->second.owners;
  const FieldSet dropped = found->second.owners.applied(manager, fields_of(*place.kind, object), named);
  merge_fields(*place.kind, object, wanted);
  for (const FieldPath& path : dropped) remove_field(*place.kind, object, path);
  Outcome outcome = update(place, found->second, std::move(object), write, true);
  if (outcome.status >= 300) found->second.owners = std::move(before);
  return outcome;
}

// `wanted` is the whole object as it should be.
Outcome Store::update(const Place& place, Stored& stored, Json wanted, const Write& write, bool applies) {
  const Json& live = *stored.object;
  const auto differs = [&](std::string_view said, std::string_view now) { return !said.empty() && said != now; };
  const auto conflict = [&](std::string_view why) {
    return refusal(409, "Conflict",
                   fmt::format("Operation cannot be fulfilled on {} \"{}\": {}", place.kind->resource.plural, place.name, why));
  };
  if (differs(kube::version_of(wanted), kube::version_of(live)))
    return conflict("the object has been modified; please apply your changes to the latest version and try again");
  if (differs(kube::uid_of(wanted), kube::uid_of(live))) return conflict("Precondition failed: UID in precondition");
  if (auto refused = refuse_service(place, wanted)) return *refused;
  Json next;
  if (write.subresource == "status") {
    next = live;
    copy_member(next.get_object(), wanted, "status");
    complete(*place.kind, next);
    if (place.kind->is_custom())
      if (auto refused = refuse_new(place, next)) return *refused;
  } else {
    const Json status = kube::find(live, {"status"}) == nullptr ? Json() : *kube::find(live, {"status"});
    next = std::move(wanted);
    json::object& all = next.get_object();
    all["apiVersion"] = place.kind->api_version();
    all["kind"] = view(place.kind->name);
    if (place.kind->has_status) {
      all.erase("status");
      if (!status.is_null()) all["status"] = status;
    }
    json::object& metadata = metadata_of(next);
    for (const std::string_view own : {"name", "namespace", "uid", "resourceVersion", "creationTimestamp", "generation",
                                       "deletionTimestamp", "deletionGracePeriodSeconds"})
      copy_member(metadata, *kube::find(live, {"metadata"}), own);
    admission.mutate(place.kind->name, next, false);
    complete(*place.kind, next);
    const FindClass find_class = [this](std::string_view name) {
      return find({&kind_named("StorageClass"), "", std::string(name)});
    };
    if (write.subresource != "binding")
      if (auto refused = refuse_change(place, live, next, find_class)) return *refused;
  }
  if (next == live) return {200, live};
  if (!applies && (write.subresource != "status" || stored.owners.has_applier("status")))
    stored.owners.changed({write.manager, false, write.subresource}, fields_of(*place.kind, unlike(live, next)),
                          fields_of(*place.kind, unlike(next, live)));
  if (place.kind->counts_changes && !same_wish(live, next))
    metadata_of(next)["generation"] = kube::number_at(live, {"metadata", "generation"}).value_or(0) + 1;
  const bool goes = kube::number_at(next, {"metadata", "deletionGracePeriodSeconds"}) == 0;
  if (goes && kube::list_at(next, {"metadata", "finalizers"}).empty()) return drop(place, {200, std::move(next)});
  return commit(place, stored.owners, std::move(next), 200);
}

Outcome Store::commit(const Place& place, const FieldOwners& owners, Json object, int status) {
  metadata_of(object)["resourceVersion"] = std::to_string(++version_);
  const Object after = std::make_shared<const Json>(std::move(object));
  Stored& stored = objects_[place];
  if (&owners != &stored.owners) stored.owners = owners;
  const Object before = std::exchange(stored.object, after);
  note(place, before, after);
  return {status, *after};
}

Outcome Store::drop(const Place& place, Outcome answer) {
  const auto found = objects_.find(place);
  const Object before = found->second.object;
  objects_.erase(found);
  ++version_;
  note(place, before, nullptr);
  return answer;
}

// ---- versions

void Store::note(const Place& place, Object before, Object after) {
  changes_.push_back({version_, place, std::move(before), std::move(after)});
  const Change change = changes_.back();
  if (changes_.size() > kChangesMax) forget(changes_[kChangesMax / 2].version);
  if (on_change) on_change(change);
}

void Store::forget(std::uint64_t before) {
  oldest_ = std::max(oldest_, std::min(before, version_));
  while (!changes_.empty() && changes_.front().version <= oldest_) changes_.pop_front();
}

std::map<Place, Object> Store::state_at(std::uint64_t version, const Kind& kind) const {
  std::map<Place, Object> out;
  for (auto at = objects_.lower_bound({&kind, "", ""}); at != objects_.end() && at->first.kind == &kind; ++at)
    out.emplace(at->first, at->second.object);
  for (auto change = changes_.rbegin(); change != changes_.rend() && change->version > version; ++change) {
    if (change->place.kind != &kind) continue;
    if (change->before == nullptr) {
      out.erase(change->place);
    } else {
      out[change->place] = change->before;
    }
  }
  return out;
}

}  // namespace rq::sim
