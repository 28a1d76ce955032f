// Others in the same cluster: admission webhooks that change Pods, and objects that already have the names of the queue's.
//
//  JN1 The operator never writes or deletes an object of somebody else.
//
// That webhooks cause no loop and no idle write follows from the end of every seed: the cluster settles, and the writes stop.
#include <fmt/format.h>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Neighbours final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (const std::int64_t bits = site_.plan().webhook; bits != 0) {
      using Sidecar = Admission::Sidecar;
      site_.k8s().images().mirror = kMirror;
      site_.k8s().store().admission = {.mirror = std::string((bits & 1) != 0 ? kMirror : ""),
                                       .always_pull = (bits & 2) != 0,
                                       .raises_requests = (bits & 2) != 0,
                                       .sidecar = (bits & 4) == 0    ? Sidecar::none
                                                  : (bits & 16) != 0 ? Sidecar::last
                                                                     : Sidecar::first,
                                       .workloads_too = (bits & 8) != 0};
    }
    if (site_.plan().collide_ms == 0) return;
    site_.trouble(troubled::kSpec, site_.plan().collide_ms * kMillisecond);
    add("Service", "q-proxy", R"("spec":{"selector":{"app":"shop"},"ports":[{"port":80}]})");
    add("ConfigMap", "q-config", R"("data":{"colour":"green"})");
    site_.world().at(site_.plan().collide_ms * kMillisecond, [this] { heal(); });
  }

  void heal() override {
    for (const auto& [place, uid] : foreign_) site_.k8s().store().remove(place, kube::deletion({.uid = uid}), site_.as_user());
    if (!foreign_.empty()) site_.count("manual: remove objects that have the queue's names");
    foreign_.clear();
  }

  std::string defect_of(const Deed& deed, const kube::Json&) override {
    const auto at = foreign_.find(deed.asked.place);
    const Object live = site_.k8s().store().find(deed.asked.place);
    const bool hits = at != foreign_.end() && live != nullptr && kube::uid_of(*live) == at->second;
    return hits ? "JN1: " + deed.text() + " changes an object of somebody else" : "";
  }

 private:
  void add(std::string_view kind, const std::string& name, std::string_view members) {
    site_.create(kind, fmt::format(R"({{"metadata":{{"name":"{}"}},{}}})", name, members));
    foreign_[{&kind_named(kind), "default", name}] = kube::uid_of(*site_.k8s().find(kind, name));
  }

  std::map<Place, std::string> foreign_;  // with their uids
};

}  // namespace

std::unique_ptr<Part> neighbours(Site& site, Traffic& traffic) { return std::make_unique<Neighbours>(site, traffic); }

}  // namespace rq::sim::ops
