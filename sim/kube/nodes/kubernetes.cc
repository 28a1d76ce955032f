#include "sim/kube/nodes/kubernetes.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/operator/definitions.h"
#include "sim/kube/nodes/names.h"

namespace rq::sim {

namespace json = boost::json;
using kube::Json;

Kubernetes::Kubernetes(World& world, std::uint64_t seed)
    : world_(world),
      random_(world.random("kubernetes").split(std::to_string(seed))),
      machines_(world),
      server_(world, world.make_disk("kube-apiserver"), "kube-apiserver", "0.0.0.0:80"),
      controllers_(random_.split("delays")) {
  server_.start();
  wall_offset_ns_ = server_.process().host()->clock.wall().ns - world.now().ns;
  machines_.api = config();
  store().create({&kind_named("ServiceAccount"), "default", ""}, {{"metadata", {{"name", "default"}}}}, {.now = now().wall});
  for (const op::CustomKind* kind : op::kCustomKinds) create("CustomResourceDefinition", op::definition_of(*kind));
  store().accounts_needed = true;
  store().on_change = [this](const Change& change) {
    controllers_.notice(change, world_.now());
    arrange();
  };
  for (auto& controller : standard_controllers(store(), random_)) controllers_.add(std::move(controller), world.now());
  controllers_.add(names(store(), machines_), world.now());
  auto life = node_life(store(), silent_);
  node_life_ = life.get();
  controllers_.add(std::move(life), world.now());
  arrange();
}

Now Kubernetes::now() const { return {world_.now(), {world_.now().ns + wall_offset_ns_}}; }

kube::Config Kubernetes::config(std::string_view name_space) const {
  kube::Config out;
  out.server = {.host = server_.process().ip(), .authority = server_.process().ip(), .target = "/"};
  out.token = server_.token;
  out.name_space = name_space;
  return out;
}

// One event at the earliest deadline of all.
void Kubernetes::arrange() {
  const Instant next = std::max(controllers_.next_deadline(), world_.now());
  if (next >= woken_at_) return;
  woken_at_ = next;
  world_.at(next - world_.now(), [this, next] {
    if (woken_at_ != next) return;
    woken_at_ = Instant::never();
    controllers_.work(now());
    arrange();
  });
}

// ---- nodes

Kubelet& Kubernetes::kubelet(std::string_view name) const {
  const auto found = kubelets_.find(name);
  RQ_CHECK(found != kubelets_.end());
  return *found->second;
}

Outcome Kubernetes::create(std::string_view kind, Json object) {
  Outcome made = store().create({&kind_named(kind), "", ""}, std::move(object), {.manager = "admin", .now = now().wall});
  RQ_CHECK(made.status == 201);
  return made;
}

void Kubernetes::add_node(std::string_view name, const Labels& labels) {
  json::object all{{"kubernetes.io/hostname", view(name)}, {"kubernetes.io/os", "linux"}};
  for (const auto& [label, value] : labels) all[label] = value;
  create("Node", {{"metadata", {{"name", view(name)}, {"labels", std::move(all)}}}});
  if (const auto old = kubelets_.find(name); old != kubelets_.end()) return return_node(name);
  auto kubelet = std::make_unique<Kubelet>(store(), machines_, std::string(name), random_.split(name));
  kubelet->on_event = [this, own = kubelet.get()] {
    controllers_.wake(*own, world_.now());
    arrange();
  };
  kubelets_[std::string(name)] = kubelet.get();
  controllers_.add(std::move(kubelet), world_.now());
  arrange();
}

void Kubernetes::remove_node(std::string_view name) {
  lose_node(name, Kubelet::Loss::power);
  store().remove({&kind_named("Node"), "", std::string(name)}, {}, {.manager = "admin", .now = now().wall});
}

void Kubernetes::lose_node(std::string_view name, Kubelet::Loss how) {
  kubelet(name).lose(how, now().wall);
  silent_.emplace(name, world_.now());
  controllers_.wake(*node_life_, world_.now());
  arrange();
}

void Kubernetes::return_node(std::string_view name) {
  kubelet(name).come_back();
  silent_.erase(std::string(name));
  controllers_.wake(*node_life_, world_.now());
  controllers_.wake(kubelet(name), world_.now());
  arrange();
}

bool Kubernetes::crash(std::string_view pod) {
  ProgramProcess* victim = process(pod);
  if (victim == nullptr || !victim->running()) return false;
  victim->kill();
  if (victim->on_end) victim->on_end({137, ""});
  return true;
}

void Kubernetes::pause_controllers(bool paused) {
  controllers_.paused = paused;
  arrange();
}

void Kubernetes::add_class(std::string_view name, bool can_grow, std::string_view resize, std::string_view provisioner) {
  create("StorageClass", {{"metadata", {{"name", view(name)}}},
                          {"provisioner", view(provisioner)},
                          {"parameters", {{"resize", view(resize)}}},
                          {"volumeBindingMode", "WaitForFirstConsumer"},
                          {"allowVolumeExpansion", can_grow}});
}

// ---- what there is

Object Kubernetes::find(std::string_view kind, std::string_view name, std::string_view name_space) const {
  const Kind& known = kind_named(kind);
  return server_.store().find({&known, known.in_namespace ? std::string(name_space) : "", std::string(name)});
}

bool Kubernetes::ready(std::string_view pod, std::string_view name_space) const {
  const Object found = find("Pod", pod, name_space);
  return found != nullptr && !is_going(*found) && is_ready(*found);
}

ProgramProcess* Kubernetes::process(std::string_view pod, std::string_view name_space) const {
  const Object found = find("Pod", pod, name_space);
  const auto node = found == nullptr ? kubelets_.end() : kubelets_.find(kube::text_at(*found, {"spec", "nodeName"}));
  PodLife* life = node == kubelets_.end() ? nullptr : node->second->life(kube::uid_of(*found));
  return life == nullptr ? nullptr : life->process();
}

SimDisk* Kubernetes::disk(std::string_view claim, std::string_view name_space) const {
  const Object found = find("PersistentVolumeClaim", claim, name_space);
  const std::string_view volume = found == nullptr ? "" : kube::text_at(*found, {"spec", "volumeName"});
  return volume.empty() ? nullptr : &machines_.volumes.disk(volume);
}

}  // namespace rq::sim
