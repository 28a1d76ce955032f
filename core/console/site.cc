#include "core/console/site.h"

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/console/pick.h"
#include "core/http/url_secrets.h"

namespace rq::console {
namespace {

using boost::json::array;
using boost::json::object;
using kube::Json;

constexpr std::size_t kEventsMax = 100;

Json text(std::string_view value) { return Json(view_of(value)); }
Json text_or_null(std::string_view value) { return value.empty() ? Json() : text(value); }
Json number_or(const std::optional<std::int64_t>& value, const Json& otherwise) { return value ? Json(*value) : otherwise; }

// Those members, with null for what is not there.
Json members_of(const Json& from, std::span<const std::string_view> names) {
  if (!from.is_object()) return nullptr;
  object out;
  for (const std::string_view name : names) {
    const Json* value = kube::find(from, {name});
    out[view_of(name)] = value == nullptr ? Json() : *value;
  }
  return out;
}

constexpr std::string_view kConditionMembers[] = {
    "type", "status", "reason", "message", "observedGeneration", "lastTransitionTime"};
constexpr std::string_view kOperationMembers[] = {"id",          "kind",          "phase",        "target",
                                                  "revision",    "message",       "startedAt",    "updatedAt",
                                                  "completedAt", "previousImage", "currentBroker"};

Json list_of(const array& from, std::span<const std::string_view> names) {
  array out;
  for (const Json& one : from) out.push_back(members_of(one, names));
  return out;
}

// The Console has no login, and an auth server's address or a URL in a Pod's environment can hold a password.
Json without_url_secrets(Json value, bool is_address = false) {
  if (value.is_object())
    for (auto& member : value.get_object())
      member.value() = without_url_secrets(std::move(member.value()), member.key() == "addresses");
  if (value.is_array())
    for (Json& item : value.get_array()) item = without_url_secrets(std::move(item), is_address);
  const std::string_view shown = kube::text_at(value, {});
  if (!value.is_string() || (!is_address && shown.find("://") == shown.npos)) return value;
  return text(http::without_secrets(shown));
}

Json cluster_of(const Json& queue) {
  const Json* status = kube::find(queue, {"status"});
  const Json none;
  const Json& from = status == nullptr ? none : *status;
  const Json* spec = kube::find(queue, {"spec"});
  object out;
  out["phase"] = text(kube::text_at(from, {"phase"}));
  out["message"] = text(kube::text_at(from, {"message"}));
  out["desired_brokers"] = number_or(kube::number_at(from, {"desiredBrokers"}), 0);
  out["ready_brokers"] = number_or(kube::number_at(from, {"readyBrokers"}), 0);
  out["active_storage_feature_level"] = number_or(kube::number_at(from, {"activeStorageFeatureLevel"}), 0);
  out["observed_generation"] = number_or(kube::number_at(from, {"observedGeneration"}), nullptr);
  out["generation"] = number_or(kube::number_at(queue, {"metadata", "generation"}), nullptr);
  out["spec"] = spec == nullptr ? Json(object()) : without_url_secrets(*spec);
  return out;
}

const Json* named(const array& list, std::string_view name) {
  const auto* at = std::find_if(list.begin(), list.end(), [&](const Json& one) { return kube::text_at(one, {"name"}) == name; });
  return at == list.end() ? nullptr : &*at;
}

Json claim_of(std::string_view pod, const std::vector<Json>& claims) {
  const std::string name = "data-" + std::string(pod);
  const auto at = std::find_if(claims.begin(), claims.end(), [&](const Json& claim) { return kube::name_of(claim) == name; });
  if (at == claims.end()) return nullptr;
  return object{{"name", text(name)},
                {"phase", text(kube::text_at(*at, {"status", "phase"}))},
                {"requested", text(kube::text_at(*at, {"spec", "resources", "requests", "storage"}))},
                {"capacity", text(kube::text_at(*at, {"status", "capacity", "storage"}))},
                {"storage_class", text(kube::text_at(*at, {"spec", "storageClassName"}))}};
}

Place place_of(const Json& pod, const std::vector<Json>& claims, std::uint16_t port) {
  static const Json kNone;
  Place out;
  out.name = kube::name_of(pod);
  const std::string ip(kube::text_at(pod, {"status", "podIP"}));
  if (!ip.empty()) out.address = join_host_port(ip, port);
  out.identity = kube::uid_of(pod);
  const Json* status = named(kube::list_at(pod, {"status", "containerStatuses"}), "broker");
  const Json* container = named(kube::list_at(pod, {"spec", "containers"}), "broker");
  const Json& running = status == nullptr ? kNone : *status;
  std::string_view image = kube::text_at(running, {"image"});
  if (image.empty() && container != nullptr) image = kube::text_at(*container, {"image"});
  const auto& conditions = kube::list_at(pod, {"status", "conditions"});
  const bool ready = std::any_of(conditions.begin(), conditions.end(), [](const Json& condition) {
    return kube::text_at(condition, {"type"}) == "Ready" && kube::text_at(condition, {"status"}) == "True";
  });
  out.about = object{{"node_name", text(kube::text_at(pod, {"spec", "nodeName"}))},
                     {"pod_ip", text(ip)},
                     {"phase", text(kube::text_at(pod, {"status", "phase"}))},
                     {"ready", ready},
                     {"restarts", number_or(kube::number_at(running, {"restartCount"}), 0)},
                     {"image", text(image)},
                     {"image_id", text(kube::text_at(running, {"imageID"}))},
                     {"started_at", text_or_null(kube::text_at(pod, {"status", "startTime"}))},
                     {"pvc", claim_of(out.name, claims)}};
  return out;
}

std::string_view time_of(const Json& event) {
  for (const std::string_view key : {"eventTime", "lastTimestamp"})
    if (const std::string_view at = kube::text_at(event, {key}); !at.empty()) return at;
  return kube::text_at(event, {"metadata", "creationTimestamp"});
}

Json events_of(const KubeObjects& objects) {
  const std::string_view queue = kube::name_of(objects.queue), uid = kube::uid_of(objects.queue);
  std::vector<std::pair<std::string_view, const Json*>> found;
  for (const Json& event : objects.events) {
    const std::string_view name = kube::text_at(event, {"involvedObject", "name"});
    const bool ours = (!uid.empty() && kube::text_at(event, {"involvedObject", "uid"}) == uid) || name == queue ||
                      (name.starts_with(queue) && name.substr(queue.size()).starts_with('-'));
    if (ours) found.emplace_back(time_of(event), &event);
  }
  std::stable_sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  if (found.size() > kEventsMax) found.resize(kEventsMax);
  array out;
  for (const auto& [at, event] : found) {
    out.push_back(object{{"at", text(at)},
                         {"type_", text(kube::text_at(*event, {"type"}))},
                         {"reason", text(kube::text_at(*event, {"reason"}))},
                         {"message", text(kube::text_at(*event, {"message"}))},
                         {"object", text(kube::text_at(*event, {"involvedObject", "name"}))},
                         {"count", number_or(kube::number_at(*event, {"count"}), 1)}});
  }
  return out;
}

void put_in_order(std::vector<Place>& places) {
  std::sort(places.begin(), places.end(), [](const Place& a, const Place& b) { return a.name < b.name; });
  places.erase(std::unique(places.begin(), places.end(), [](const Place& a, const Place& b) { return a.name == b.name; }),
               places.end());
}

}  // namespace

Site listed_site(std::string_view name, std::span<const std::string> addresses) {
  Site site;
  site.name = name;
  for (const std::string& address : addresses) {
    site.places.push_back({address, address, address,
                           object{{"node_name", ""},
                                  {"pod_ip", text(host_of(address))},
                                  {"phase", ""},
                                  {"ready", false},
                                  {"restarts", 0},
                                  {"image", ""},
                                  {"image_id", ""},
                                  {"started_at", nullptr},
                                  {"pvc", nullptr}}});
  }
  put_in_order(site.places);
  site.desired_brokers = site.places.size();
  site.cluster = object{{"phase", ""},
                        {"message", ""},
                        {"desired_brokers", site.desired_brokers},
                        {"ready_brokers", 0},
                        {"active_storage_feature_level", 0},
                        {"observed_generation", nullptr},
                        {"generation", nullptr},
                        {"spec", object()}};
  return site;
}

std::string ctl_flags(const Site& site) {
  if (!site.listed) return "-n " + site.name_space + " --name " + site.name;
  std::string out;
  for (const Place& place : site.places) out.append(out.empty() ? "--brokers " : ",").append(place.address);
  return out;
}

Site site_of(const KubeObjects& objects, std::uint16_t broker_port) {
  Site site;
  site.listed = false;
  site.name = kube::name_of(objects.queue);
  site.name_space = kube::text_at(objects.queue, {"metadata", "namespace"});
  site.uid = kube::uid_of(objects.queue);
  site.cluster = cluster_of(objects.queue);
  const auto desired = kube::number_at(objects.queue, {"status", "desiredBrokers"});
  site.desired_brokers = desired && *desired > 0 ? static_cast<std::uint64_t>(*desired) : 0;
  site.conditions = list_of(kube::list_at(objects.queue, {"status", "conditions"}), kConditionMembers);
  if (const Json* operation = kube::find(objects.queue, {"status", "currentOperation"}))
    site.current_operation = members_of(*operation, kOperationMembers);
  site.operation_history = list_of(kube::list_at(objects.queue, {"status", "operationHistory"}), kOperationMembers);
  site.events = events_of(objects);
  for (const Json& pod : objects.pods) site.places.push_back(place_of(pod, objects.claims, broker_port));
  put_in_order(site.places);
  return site;
}

}  // namespace rq::console
