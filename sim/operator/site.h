// One RustQueue in one simulated Kubernetes: who is there, and what its users and accidents do to it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/broker.h"
#include "core/operator/operator.h"
#include "sim/cluster/stage.h"
#include "sim/kit/program_process.h"
#include "sim/kube/nodes/kubernetes.h"
#include "sim/operator/plan.h"
#include "sim/operator/tap.h"

namespace rq::sim::ops {

inline constexpr std::string_view kQueueName = "q";

class Site {
 public:
  Site(World& world, const Plan& plan, cluster::Stage& stage);
  Site(const Site&) = delete;

  void boot();
  // --- what users do. False, here and below: there was nothing to do it to, or it changed nothing
  bool patch(std::string_view spec);
  bool ask_for_size();  // of volumes: the largest so far
  bool change_spec(Random& draws);
  bool touch_pod(Random& draws);
  bool touch_child(Random& draws);
  // --- accidents
  bool hurt_node(Random& draws);
  bool fill_disk(Random& draws);
  bool hurt_operator(Random& draws);
  bool kill_api(Random&);

  void heal(std::int64_t timeout_s);  // every Node, operator and way, and an object that can be fulfilled
  bool settled();                     // the cluster is as the object says
  void fail(std::string_view what);   // a finding; phase, message and Pods are added

  World& world() { return world_; }
  Kubernetes& k8s() { return k8s_; }
  cluster::Stage& stage() { return stage_; }
  std::vector<std::string> broker_pods();  // by ordinal, those that there are
  broker::Broker* broker(std::string_view pod) { return k8s_.program<broker::Broker>(pod); }
  std::string holder();  // of the operators' Lease
  const std::vector<std::unique_ptr<ProgramProcess>>& operators() const { return operators_; }
  ProgramProcess& operator_named(std::string_view name) const;

  std::function<void(const std::string& agent, const Tap::Request& request)> on_request;  // of an operator, as it leaves

 private:
  bool label_node(const std::string& node, bool eligible);

  World& world_;
  const Plan& plan_;
  cluster::Stage& stage_;
  Kubernetes k8s_;
  std::vector<std::string> nodes_;
  std::map<std::string, std::unique_ptr<Tap>> taps_;
  std::vector<std::unique_ptr<ProgramProcess>> operators_;
  std::int64_t gigabytes_ = 20, changes_ = 0;
};

}  // namespace rq::sim::ops
