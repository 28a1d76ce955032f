#include "sim/operator/volume_moves.h"

#include <algorithm>
#include <map>
#include <string>

#include "core/base/check.h"
#include "sim/kube/controllers/objects.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {
namespace {

constexpr const char* kHome = "volume.kubernetes.io/selected-node";

std::string home_of(const kube::Json& claim) { return std::string(kube::text_at(claim, {"metadata", "annotations", kHome})); }

void move_volume(Kubernetes& k8s, kube::Json claim, kube::Json volume, const std::string& node) {
  claim.at("metadata").at("annotations").at(kHome) = node;
  volume.at_pointer("/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0/values/0") = node;
  for (const kube::Json* object : {&claim, &volume}) {
    const Outcome made = k8s.store().replace(place_of(*object), *object, {.manager = "admin", .now = k8s.now().wall});
    RQ_CHECK(made.status == 200);
  }
}

}  // namespace

int part_volumes(Kubernetes& k8s) {
  int moves = 0;
  const auto claims = k8s.store().all(kind_named("PersistentVolumeClaim"));
  std::map<std::string, int> counts;  // by Node
  for (const Object& node : k8s.store().all(kind_named("Node")))
    if (kube::name_of(*node) != kControlNode) counts.emplace(kube::name_of(*node), 0);
  for (const Object& claim : claims) ++counts[home_of(*claim)];
  for (const Object& claim : claims) {
    const Object volume = k8s.find("PersistentVolume", kube::text_at(*claim, {"spec", "volumeName"}));
    const Object pod = k8s.find("Pod", kube::name_of(*claim).substr(std::string_view("data-").size()));
    const bool in_use = pod != nullptr && !kube::text_at(*pod, {"spec", "nodeName"}).empty();
    if (volume == nullptr || in_use || counts[home_of(*claim)] < 2) continue;
    const auto empty = std::ranges::find_if(counts, [](const auto& node) { return node.second == 0; });
    RQ_CHECK(empty != counts.end());
    move_volume(k8s, *claim, *volume, empty->first);
    --counts[home_of(*claim)];
    ++empty->second;
    ++moves;
  }
  return moves;
}

}  // namespace rq::sim::ops
