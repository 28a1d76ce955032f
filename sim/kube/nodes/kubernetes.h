// A whole Kubernetes in the simulated world: API server, controllers, and nodes whose containers are the real programs as
// simulated processes.
//
//   sim::World world(seed);
//   sim::Kubernetes k8s(world);
//   k8s.images().add("rustqueue:1");
//   k8s.add_class("local-path");
//   for (const char* node : {"n1", "n2", "n3"}) k8s.add_node(node, {{"rustqueue.io/eligible", "true"}});
//   ... an operator with k8s.config(), or objects written into k8s.store() ...
//   world.run_until([&] { return k8s.ready("queue-0"); }, 60 * kSecond);
//   k8s.program<broker::Broker>("queue-0")->set_drain(true, false);
//   k8s.lose_node("n1", Kubelet::Loss::power);
//
//  I1 The world outlives it, and nothing runs in it after.
//  I2 Everybody hears of everything late, by draws of the world's seed: k8s.controllers().delays.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kube/api_server.h"
#include "sim/kube/controllers/controllers.h"
#include "sim/kube/controllers/workloads.h"
#include "sim/kube/nodes/kubelet.h"

namespace rq::sim {

class Kubernetes {
 public:
  using Labels = std::map<std::string, std::string>;

  explicit Kubernetes(World& world, std::uint64_t seed = 0);  // another seed: other delays in the same world
  Kubernetes(const Kubernetes&) = delete;

  // --- nodes
  void add_node(std::string_view name, const Labels& labels = {});
  void remove_node(std::string_view name);  // with all that runs there
  void lose_node(std::string_view name, Kubelet::Loss how);
  void return_node(std::string_view name);
  bool lost(std::string_view name) const { return kubelet(name).lost(); }

  bool crash(std::string_view pod);  // SIGKILL for its container, which the kubelet restarts. False: it was not running

  // The control plane is down but for its API server: what runs goes on, and nothing new begins.
  void pause_controllers(bool paused);

  // --- storage. Volumes of one node when the provisioner ends with "/local-path" (controllers/claims.cc has the rest)
  void add_class(std::string_view name, bool can_grow = true, std::string_view resize = "online",
                 std::string_view provisioner = "rancher.io/local-path");

  // --- what there is
  Object find(std::string_view kind, std::string_view name, std::string_view name_space = "default") const;
  bool ready(std::string_view pod, std::string_view name_space = "default") const;
  ProgramProcess* process(std::string_view pod, std::string_view name_space = "default") const;  // null: it has none
  template <class Program>
  Program* program(std::string_view pod, std::string_view name_space = "default") const {  // null: it does not run
    ProgramProcess* found = process(pod, name_space);
    return found == nullptr || !found->running() ? nullptr : dynamic_cast<Program*>(&found->program());
  }
  SimDisk* disk(std::string_view claim, std::string_view name_space = "default") const;  // null: it is not bound

  Images& images() { return machines_.images; }
  Programs& programs() { return machines_.programs; }
  Machines& machines() { return machines_; }
  ApiServer& server() { return server_; }
  Store& store() { return server_.store(); }
  Controllers& controllers() { return controllers_; }
  kube::Config config(std::string_view name_space = "default") const;  // for a client in the same world
  Now now() const;

 private:
  Kubelet& kubelet(std::string_view name) const;
  Outcome create(std::string_view kind, kube::Json object);
  void arrange();

  World& world_;
  const Random random_;
  mutable Machines machines_;
  mutable ApiServer server_;
  std::int64_t wall_offset_ns_ = 0;
  SilentNodes silent_;
  Controllers controllers_;
  const Controller* node_life_ = nullptr;
  std::map<std::string, Kubelet*, std::less<>> kubelets_;
  Instant woken_at_ = Instant::never();
};

}  // namespace rq::sim
