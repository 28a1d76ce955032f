// A person's slips: a PVC is deleted, the wrong Node loses its label, a volume is asked to grow beyond what its class can, or the
// reserve exceeds the volume. The person takes each back as the manual says.
//
//  JV1 The operator never deletes a Pod that keeps a deleted PVC alive.
#include <fmt/format.h>

#include "sim/kube/json_edit.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Slips final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.merge("StorageClass", "local-path", R"({"parameters":{"largest":"1Ti"}})");
    site_.on_change.emplace_back([this](const Change& change) {
      if (change.place.kind->name == "PersistentVolumeClaim" && change.after == nullptr) bind_again(*change.before);
    });
    site_.timetable().every("slips", site_.plan().slip_ms, [this](Random& draws) {
      const auto noticed_ns = static_cast<std::int64_t>(draws.between(5, 60)) * kSecond;
      const std::uint64_t kind = draws.below(4), ordinal = draws.below(site_.nodes().size());
      if (site_.replicas() == 0) return;  // The first volumes would simply be created with that size.
      if (kind == 0) delete_claim(fmt::format("q-{}", ordinal), noticed_ns);
      if (kind == 3) unlabel_first_broker();
      // These two cost nothing until the next rollout.
      if (kind == 0 || kind == 3) {
        site_.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", site_.next_nonce()));
        return;
      }
      site_.patch(kind == 1 ? R"({"storageSize":"100Ti"})" : R"({"minFreeBytes":1000000000000})");
      site_.gigabytes += kind == 1 ? static_cast<std::int64_t>(draws.below(2)) : 0;
    });
  }

  void heal() override {
    if (site_.patch(R"({"minFreeBytes":1048576})")) site_.count("manual: revert the reserve");
    for (const auto& [pod, since] : std::map(deleted_)) rescue(pod);
  }

  std::string defect_of(const Deed& deed, const kube::Json&) override {
    const auto since = deleted_.find(std::string(deed.name()));
    if (deed.kind() != "Pod" || deed.method != "DELETE" || since == deleted_.end() || since->second >= deed.pass.began) return {};
    const Object pod = site_.k8s().find("Pod", deed.name());
    return pod == nullptr || is_going(*pod) ? "" : "JV1: " + deed.text() + " completes the deletion of its PVC";
  }

 private:
  void unlabel_first_broker() {
    if (!site_.k8s().ready("q-0")) return;
    const std::string node(node_of(*site_.k8s().find("Pod", "q-0")));
    if (site_.k8s().find("Node", node) != nullptr) site_.label_node(node, false);
  }

  void delete_claim(const std::string& pod, std::int64_t noticed_ns) {
    const Object claim = site_.k8s().find("PersistentVolumeClaim", "data-" + pod);
    if (!site_.k8s().ready(pod) || is_going(*claim)) return;
    site_.merge("PersistentVolume", kube::text_at(*claim, {"spec", "volumeName"}),
                R"({"spec":{"persistentVolumeReclaimPolicy":"Retain"}})");
    deleted_[pod] = site_.world().now();
    site_.k8s().store().remove({&kind_named("PersistentVolumeClaim"), "default", "data-" + pod}, {}, site_.as_user());
    site_.world().at(noticed_ns, [this, pod] { rescue(pod); });
  }

  void rescue(const std::string& pod) {
    if (!deleted_.contains(pod)) return;
    traffic_.stir();
    site_.delete_pod(pod);
  }

  // The volume was retained and reserved for a PVC of the same name, so the next one gets it.
  void bind_again(kube::Json claim) {
    const std::string name(kube::name_of(claim));
    if (deleted_.erase(name.substr(std::string_view("data-").size())) == 0) return;
    for (const char* member : {"uid", "resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds"})
      members(claim, {"metadata"}).erase(member);
    const Place place{&kind_named("PersistentVolumeClaim"), "default", name};
    Store::Write write = site_.as_user();
    site_.k8s().store().create(place, claim, write);
    write.subresource = "status";
    site_.k8s().store().merge(place, boost::json::object{{"status", claim.at("status")}}, write);
    site_.count("manual: rescue a deleted PVC");
  }

  std::map<std::string, Instant> deleted_;  // Pods whose PVC is terminating, and since when
};

}  // namespace

std::unique_ptr<Part> slips(Site& site, Traffic& traffic) { return std::make_unique<Slips>(site, traffic); }

}  // namespace rq::sim::ops
