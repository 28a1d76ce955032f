// How an object goes: at once, when its finalizers are gone, or when the kubelet of its Pod says so.
#include <fmt/format.h>

#include <utility>

#include "core/base/utc.h"
#include "sim/kube/facts.h"
#include "sim/kube/json_edit.h"
#include "sim/kube/store.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

// What a Pod gets to end; one that has no node, or has ended, needs nothing.
std::int64_t grace_of(const Place& place, const Json& live, const Json& options) {
  const std::string_view phase = kube::text_at(live, {"status", "phase"});
  if (place.kind->name != "Pod" || kube::text_at(live, {"spec", "nodeName"}).empty() || phase == "Succeeded" || phase == "Failed")
    return 0;
  const std::int64_t own = kube::number_at(live, {"spec", "terminationGracePeriodSeconds"}).value_or(30);
  return kube::number_at(options, {"gracePeriodSeconds"}).value_or(own);
}

// The garbage collector sees to the dependents first, and takes these away.
std::string_view finalizer_of(std::string_view propagation) {
  if (propagation == "Foreground") return "foregroundDeletion";
  return propagation == "Orphan" ? "orphan" : "";
}

// Who deletes a Pod is answered with it and not with a Status, even when it is gone at once.
Json last_of(Json pod, std::uint64_t version, WallTime now) {
  json::object& metadata = members(pod, {"metadata"});
  metadata["resourceVersion"] = std::to_string(version);
  metadata["deletionTimestamp"] = rfc3339_seconds(now.ns / kSecond);
  metadata["deletionGracePeriodSeconds"] = 0;
  return pod;
}

}  // namespace

Outcome Store::remove(const Place& place, const Json& options, const Write& write) {
  const auto found = objects_.find(place);
  if (found == objects_.end()) return missing(place);
  const Json& live = *found->second.object;
  const auto fails = [&](std::string_view name, std::string_view now) {
    const std::string_view wanted = kube::text_at(options, {"preconditions", name});
    return !wanted.empty() && wanted != now;
  };
  if (fails("uid", kube::uid_of(live)) || fails("resourceVersion", kube::version_of(live)))
    return refusal(
        409, "Conflict",
        fmt::format("Operation cannot be fulfilled on {} \"{}\": Precondition failed", place.kind->resource.plural, place.name));
  const std::string_view finalizer = finalizer_of(kube::text_at(options, {"propagationPolicy"}));
  const std::int64_t grace = grace_of(place, live, options);
  if (grace == 0 && finalizer.empty() && kube::list_at(live, {"metadata", "finalizers"}).empty()) {
    if (place.kind->name == "Pod") return drop(place, {200, last_of(live, version_ + 1, write.now)});
    json::object details{{"name", place.name}, {"kind", view(place.kind->resource.plural)}, {"uid", view(kube::uid_of(live))}};
    return drop(place, {200, json::object{{"kind", "Status"},
                                          {"apiVersion", "v1"},
                                          {"metadata", json::object()},
                                          {"status", "Success"},
                                          {"details", std::move(details)}}});
  }
  // What goes already can only be told to go sooner.
  const auto going = kube::number_at(live, {"metadata", "deletionGracePeriodSeconds"});
  if (going && (kube::find(options, {"gracePeriodSeconds"}) == nullptr || grace >= *going)) return {200, live};
  Json marked = live;
  json::object& metadata = members(marked, {"metadata"});
  metadata["deletionTimestamp"] = rfc3339_seconds(write.now.ns / kSecond + grace);
  metadata["deletionGracePeriodSeconds"] = grace;
  if (place.kind->counts_changes && !going)
    metadata["generation"] = kube::number_at(live, {"metadata", "generation"}).value_or(0) + 1;
  if (!finalizer.empty()) {
    Json& list = metadata["finalizers"];
    if (!list.is_array()) list = json::array();
    list.get_array().push_back(view(finalizer));
  }
  return commit(place, FieldOwners(found->second.owners), std::move(marked), 200);
}

Outcome Store::evict(const Place& place, const Json& eviction, const Write& write) {
  const Object pod = find(place);
  if (pod == nullptr) return missing(place);
  const Json* given = kube::find(eviction, {"deleteOptions"});
  const std::string_view phase = kube::text_at(*pod, {"status", "phase"});
  const bool free = is_going(*pod) || phase == "Pending" || phase == "Succeeded" || phase == "Failed";
  for (const Object& budget : free ? std::vector<Object>() : all(kind_named("PodDisruptionBudget"), place.name_space)) {
    if (!selects(kube::find(*budget, {"spec", "selector"}), *pod)) continue;
    if (!has_condition(*pod, "Ready") && kube::text_at(*budget, {"spec", "unhealthyPodEvictionPolicy"}) == "AlwaysAllow")
      continue;
    const auto figure = [&](std::string_view name) { return kube::number_at(*budget, {"status", name}).value_or(0); };
    const bool useless = !has_condition(*pod, "Ready") && figure("currentHealthy") >= figure("desiredHealthy");
    if (useless && figure("desiredHealthy") > 0) continue;
    const bool known = figure("observedGeneration") >= kube::number_at(*budget, {"metadata", "generation"}).value_or(0);
    if (!known || figure("disruptionsAllowed") <= 0)
      return refusal(429, "TooManyRequests", "Cannot evict pod as it would violate the pod's disruption budget.");
    const Json less{{"status", {{"disruptionsAllowed", figure("disruptionsAllowed") - 1}}}};
    merge({&kind_named("PodDisruptionBudget"), place.name_space, std::string(kube::name_of(*budget))}, less,
          {write.manager, "status", write.now});
  }
  Outcome outcome = remove(place, given == nullptr ? Json() : *given, write);
  if (outcome.status < 300) outcome = {201, json::object{{"kind", "Status"}, {"apiVersion", "v1"}, {"status", "Success"}}};
  return outcome;
}

}  // namespace rq::sim
