// Claims get their volumes, grow, and go when nobody uses them.
//
// A class whose provisioner ends with "/local" or "/local-path" makes volumes of one node. How volumes of a class grow says its
// parameter "resize": "online" by default; "mounted": only under a running Pod; "stuck": never. Its parameter "largest" is
// the size above which an expansion fails, until the request is lowered.
// Not modelled: snapshots, volumes that somebody made beforehand, quotas.
#include <fmt/format.h>

#include <algorithm>

#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"
#include "sim/kube/quantity.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

constexpr std::string_view kProtection = "kubernetes.io/pvc-protection";

std::string_view requested(const Json& claim) { return kube::text_at(claim, {"spec", "resources", "requests", "storage"}); }
std::string_view capacity(const Json& claim) { return kube::text_at(claim, {"status", "capacity", "storage"}); }

class Claims final : public Controller {
 public:
  Claims(Store& store, Random random) : Controller(store, "kube-controller-manager"), random_(random) {}
  bool minds(std::string_view kind) const override {
    return kind == "PersistentVolumeClaim" || kind == "Pod" || kind == "StorageClass";
  }

 private:
  Instant look(Now now) override {
    again_ = Instant::never();
    const std::vector<Object> claims = objects_.all("PersistentVolumeClaim");
    for (const Object& claim : claims) {
      const Object storage = objects_.find("StorageClass", "", kube::text_at(*claim, {"spec", "storageClassName"}));
      if (is_going(*claim)) {
        release(*claim);
      } else if (kube::text_at(*claim, {"status", "phase"}) != "Bound") {
        bind(*claim, storage, now);
      } else if (bytes_of(requested(*claim)) > bytes_of(capacity(*claim)) && storage != nullptr) {
        grow(*claim, *storage, now);
      }
    }
    for (const Object& volume : objects_.all("PersistentVolume")) {
      const std::string_view uid = kube::text_at(*volume, {"spec", "claimRef", "uid"});
      const bool used = std::ranges::any_of(claims, [&](const Object& claim) { return kube::uid_of(*claim) == uid; });
      if (!used && kube::text_at(*volume, {"spec", "persistentVolumeReclaimPolicy"}) == "Delete") objects_.remove(*volume);
    }
    return again_;
  }

  // What takes its time: true when that is over. It begins with the first question.
  bool passed(const Json& claim, std::string_view what, std::int64_t max_ns, Now now) {
    const std::string key = fmt::format("{}/{}", kube::uid_of(claim), what);
    auto found = due_.find(key);
    if (found == due_.end()) {
      const auto pause = static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(max_ns)));
      found = due_.emplace(key, now.mono + pause).first;
    }
    if (found->second > now.mono) {
      again_ = std::min(again_, found->second);
      return false;
    }
    due_.erase(found);
    return true;
  }

  void bind(const Json& claim, const Object& storage, Now now) {
    const Json* before = kube::find(claim, {"status"});
    if (before == nullptr || kube::text_at(claim, {"status", "phase"}).empty())
      return objects_.set_status(claim, json::object{{"phase", "Pending"}});
    if (storage == nullptr) return;
    const std::string_view node = kube::text_at(claim, {"metadata", "annotations", kSelectedNode});
    if (node.empty() && kube::text_at(*storage, {"volumeBindingMode"}) == "WaitForFirstConsumer") return;
    if (!passed(claim, "bind", 5 * kSecond, now)) return;
    const std::string name = fmt::format("pvc-{}", kube::uid_of(claim));
    const Json modes = kube::list_at(claim, {"spec", "accessModes"});
    json::object spec{{"accessModes", modes},
                      {"capacity", {{"storage", view(requested(claim))}}},
                      {"persistentVolumeReclaimPolicy", *kube::find(*storage, {"reclaimPolicy"})},
                      {"storageClassName", view(kube::name_of(*storage))},
                      {"claimRef",
                       {{"namespace", view(kube::text_at(claim, {"metadata", "namespace"}))},
                        {"name", view(kube::name_of(claim))},
                        {"uid", view(kube::uid_of(claim))}}}};
    const std::string_view maker = kube::text_at(*storage, {"provisioner"});
    if (!node.empty() && (maker.ends_with("/local") || maker.ends_with("/local-path"))) {
      const Json here{{"key", "kubernetes.io/hostname"}, {"operator", "In"}, {"values", json::array{view(node)}}};
      const Json term{{"matchExpressions", json::array{here}}};
      spec["nodeAffinity"] = {{"required", {{"nodeSelectorTerms", json::array{term}}}}};
    }
    objects_.create("PersistentVolume", "", {{"metadata", {{"name", name}}}, {"spec", std::move(spec)}});
    objects_.merge(claim, {{"spec", {{"volumeName", name}}}});
    objects_.set_status(
        claim, json::object{{"phase", "Bound"}, {"accessModes", modes}, {"capacity", {{"storage", view(requested(claim))}}}});
  }

  void grow(const Json& claim, const Json& storage, Now now) {
    const std::string_view how = kube::text_at(storage, {"parameters", "resize"});
    Json status = *kube::find(claim, {"status"});
    const bool pending = condition_of(claim, "FileSystemResizePending") != nullptr;
    const std::string_view largest = kube::text_at(storage, {"parameters", "largest"});
    if (!largest.empty() && bytes_of(requested(claim)) > bytes_of(largest)) return refuse_growth(claim, largest, now);
    if (kube::find(status, {"allocatedResourceStatuses"}) != nullptr) {
      for (const char* failure : {"allocatedResourceStatuses", "allocatedResources", "conditions"})
        status.get_object().erase(failure);
      return objects_.set_status(claim, std::move(status));
    }
    if (!pending) {
      if (condition_of(claim, "Resizing") == nullptr) {
        set_condition(status, "Resizing", "True", "", "", now.wall);
        return objects_.set_status(claim, std::move(status));
      }
      if (how == "stuck" || !passed(claim, "grow", 10 * kSecond, now)) return;
      const Object volume = objects_.find("PersistentVolume", "", kube::text_at(claim, {"spec", "volumeName"}));
      if (volume != nullptr) objects_.merge(*volume, {{"spec", {{"capacity", {{"storage", view(requested(claim))}}}}}});
      if (how == "mounted") {
        status.get_object().erase("conditions");
        set_condition(status, "FileSystemResizePending", "True", "",
                      "Waiting for user to (re-)start a pod to finish file system resize of volume on node.", now.wall);
        return objects_.set_status(claim, std::move(status));
      }
    } else if (!is_mounted(claim) || !passed(claim, "file system", 2 * kSecond, now)) {
      return;
    }
    status.get_object().erase("conditions");
    members(status, {"capacity"})["storage"] = view(requested(claim));
    objects_.set_status(claim, std::move(status));
  }

  void refuse_growth(const Json& claim, std::string_view largest, Now now) {
    Json status = *kube::find(claim, {"status"});
    member(status, {"allocatedResources", "storage"}) = view(requested(claim));
    member(status, {"allocatedResourceStatuses", "storage"}) = "ControllerResizeInfeasible";
    set_condition(status, "ControllerResizeError", "True", "", fmt::format("the largest volume is {}", largest), now.wall);
    if (status != *kube::find(claim, {"status"})) objects_.set_status(claim, std::move(status));
  }

  std::vector<Object> users_of(const Json& claim) const {
    std::vector<Object> out;
    for (const Object& pod : objects_.all("Pod", kube::text_at(claim, {"metadata", "namespace"}))) {
      const auto& volumes = kube::list_at(*pod, {"spec", "volumes"});
      const auto uses = [&](const Json& volume) {
        return kube::text_at(volume, {"persistentVolumeClaim", "claimName"}) == kube::name_of(claim);
      };
      if (!has_ended(*pod) && std::ranges::any_of(volumes, uses)) out.push_back(pod);
    }
    return out;
  }
  bool is_mounted(const Json& claim) const {
    return std::ranges::any_of(users_of(claim), [](const Object& pod) {
      return kube::text_at(*pod, {"status", "phase"}) == "Running";
    });
  }

  void release(const Json& claim) {
    if (!users_of(claim).empty()) return;
    json::array left = kube::list_at(claim, {"metadata", "finalizers"});
    erase_if(left, [](const Json& name) { return name == view(kProtection); });
    objects_.merge(claim, {{"metadata", {{"finalizers", left}}}});
  }

  Random random_;
  std::map<std::string, Instant> due_;  // what takes its time
  Instant again_{};
};

}  // namespace

std::unique_ptr<Controller> claims(Store& store, Random random) { return std::make_unique<Claims>(store, random); }

}  // namespace rq::sim
