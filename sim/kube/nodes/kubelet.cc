#include "sim/kube/nodes/kubelet.h"

#include <utility>

namespace rq::sim {

using kube::Json;

Kubelet::Kubelet(Store& store, Machines& machines, std::string name, Random random)
    : Controller(store, "kubelet"),
      prober_(machines.world, machines.world.make_disk(name), name),
      parts_{.machines = machines, .name = std::move(name), .prober = prober_, .random = random} {
  parts_.wake = prober_.on_turn = [this] {
    if (on_event) on_event();
  };
  prober_.start();
}

PodLife* Kubelet::life(std::string_view uid) const {
  const auto found = lives_.find(uid);
  return found == lives_.end() ? nullptr : found->second.get();
}

Instant Kubelet::look(Now now) {
  // A cloud takes the volumes from a machine that it has deleted.
  if (lost_ == Loss::power && objects_.find("Node", "", parts_.name) == nullptr) lives_.clear();
  if (lost_) return Instant::never();
  tell_node(now);
  Instant again = Instant::never();
  std::map<std::string_view, Object> pods;
  for (const Object& pod : objects_.all("Pod"))
    if (kube::text_at(*pod, {"spec", "nodeName"}) == parts_.name) pods[kube::uid_of(*pod)] = pod;
  // Whose object went without waiting for this is killed.
  std::erase_if(lives_, [&](const auto& life) { return !pods.contains(life.first); });
  for (const auto& [uid, pod] : pods) {
    const auto found = lives_.find(uid);
    if (found == lives_.end() && has_ended(*pod)) continue;
    auto& life = found != lives_.end() ? found->second : lives_.emplace(uid, std::make_unique<PodLife>(parts_)).first->second;
    again = std::min(again, life->work(objects_, *pod, now));
  }
  return again;
}

void Kubelet::tell_node(Now now) {
  const Object node = objects_.find("Node", "", parts_.name);
  if (node == nullptr || has_condition(*node, "Ready")) return;
  const Json* before = kube::find(*node, {"status"});
  Json status = before == nullptr ? Json(boost::json::object()) : *before;
  status.get_object()["addresses"] =
      boost::json::array{boost::json::object{{"type", "InternalIP"}, {"address", prober_.process().ip()}}};
  set_condition(status, "Ready", "True", "KubeletReady", "kubelet is posting ready status", now.wall);
  objects_.set_status(*node, std::move(status));
}

void Kubelet::lose(Loss how, WallTime now) {
  if (lost_) return;
  lost_ = how;
  if (how == Loss::frozen) return stand_still();
  prober_.stop();
  for (auto& [uid, life] : lives_) life->lose_power(now);
}

// A process stands still for a time that is known, so it is told again and again.
void Kubelet::stand_still() {
  if (lost_ != Loss::frozen) return;
  constexpr std::int64_t kStepNs = kSecond;
  prober_.process().stand_still(2 * kStepNs);
  for (auto& [uid, life] : lives_)
    if (life->process() != nullptr) life->process()->process().stand_still(2 * kStepNs);
  parts_.machines.world.at(kStepNs, [this] { stand_still(); });
}

void Kubelet::come_back() {
  lost_.reset();
  prober_.start();
}

}  // namespace rq::sim
