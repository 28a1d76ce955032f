// A node pool's surge upgrade: it adds a labelled Node, cordons an old one, evicts its Broker within the disruption budget, and
// deletes it. The pool also deletes a Node that has died, and only later adds another. No person helps, so the seed settles only
// if every Broker finds a Node again. With a fixed count, JU3 of controls.cc forbids to empty a Broker meanwhile.
#include <fmt/format.h>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class NodePool final : public Part {
 public:
  using Part::Part;

  // Local volumes would be lost with their Nodes.
  void begin() override {
    if (site_.plan().network == 0) return;
    site_.timetable().every("surges", site_.plan().surge_ms, [this](Random& draws) {
      if (!leaving_.empty()) return;
      leaving_ = site_.nodes()[draws.below(site_.nodes().size())];
      site_.add_node(fmt::format("surge-{}", site_.next_nonce()));
      site_.disturb(21 * kSecond);
      site_.world().at(static_cast<std::int64_t>(draws.below(20'000)) * kMillisecond, [this] { drain(); });
    });
    site_.timetable().every("dead Nodes", site_.plan().reap_ms, [this](Random& draws) { replace_dead_node(draws); });
  }

 private:
  void replace_dead_node(Random& draws) {
    const std::string node = site_.nodes()[draws.below(site_.nodes().size())];
    const auto deleted_ns = static_cast<std::int64_t>(draws.between(1, 90)) * kSecond;
    const auto replaced_ns = deleted_ns + static_cast<std::int64_t>(draws.between(1, 120)) * kSecond;
    if (!leaving_.empty() || site_.nodes().size() < 2 || site_.k8s().lost(node)) return;
    leaving_ = node;
    traffic_.stir();
    site_.lose_node(node, Kubelet::Loss::power);
    site_.disturb(replaced_ns + 10 * kSecond);
    site_.world().at(deleted_ns, [this] { delete_dead_node(); });
    site_.world().at(replaced_ns, [this] {
      site_.add_node(fmt::format("fresh-{}", site_.next_nonce()));
      site_.count(site_.plan().fixed != 0 ? "dead Nodes replaced at a fixed count" : "dead Nodes replaced among counted ones");
      leaving_.clear();
    });
  }

  // The Node may have come back meanwhile, and then its deletion is what ends its Pods.
  void delete_dead_node() {
    for (const Object& pod : site_.k8s().store().all(kind_named("Pod"))) {
      if (node_of(*pod) != leaving_) continue;
      site_.on_crash(std::string(kube::name_of(*pod)));
      site_.on_strike(std::string(kube::name_of(*pod)));
    }
    site_.remove_node(leaving_);
  }

  void drain() {
    site_.merge("Node", leaving_, R"({"spec":{"unschedulable":true}})");
    bool empty = !site_.k8s().lost(leaving_);
    for (const Object& pod : site_.k8s().store().all(kind_named("Pod"))) {
      if (node_of(*pod) != leaving_ || label_of(*pod, "app.kubernetes.io/component") == "proxy") continue;
      empty = false;
      if (is_going(*pod)) continue;
      traffic_.stir();
      site_.evict(kube::name_of(*pod));
    }
    site_.disturb(10 * kSecond);
    if (!empty) return site_.world().at(2 * kSecond, [this] { drain(); });
    site_.remove_node(std::exchange(leaving_, {}));
    site_.count("surge upgrades of a Node");
  }

  std::string leaving_;  // the Node that is being replaced; empty: none
};

}  // namespace

std::unique_ptr<Part> node_pool(Site& site, Traffic& traffic) { return std::make_unique<NodePool>(site, traffic); }

}  // namespace rq::sim::ops
