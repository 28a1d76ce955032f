// A node pool's surge upgrade: it adds a labelled Node, cordons an old one, evicts its Broker within the disruption budget, and
// deletes it. No person helps, so the seed settles only if every Broker finds a Node again.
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
  }

 private:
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
