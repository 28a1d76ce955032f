// What must hold when the clients have left:
//
//  JZ1 Brokers and proxies hold no connection of a client, no message in flight and no byte of any budget.
//  JZ2 Every discovery Pod that is ready lists exactly the Brokers that serve, and for a Topic those that took its messages.
//  JZ3 The status counts the Brokers and names retained PVCs correctly, and its conditions say that all is well.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/views.h"

namespace rq::sim::ops {
namespace {

class RestState final : public Part {
 public:
  using Part::Part;

  // The close of a connection, or the news of a Broker, may still be on its way.
  void audit() override {
    for (const auto& rule : {std::pair("JZ1", &RestState::brokers), std::pair("JZ1", &RestState::proxies),
                             std::pair("JZ2", &RestState::discovery), std::pair("JZ3", &RestState::status)})
      if (!site_.wait([&] { return (this->*rule.second)().empty(); }, 90 * kSecond))
        return site_.fail(fmt::format("{}: at rest, {}", rule.first, (this->*rule.second)()));
  }

 private:
  std::set<std::string> serving() {
    const auto pods = site_.broker_pods();
    std::set<std::string> out(pods.begin(), pods.end());
    out.erase(site_.lost_broker);
    return out;
  }

  std::string brokers() {
    for (const std::string& pod : serving()) {
      broker::Broker* broker = site_.broker(pod);
      if (broker == nullptr) return pod + " does not run";
      broker->check_invariants();
      const std::pair<const char*, std::uint64_t> counts[] = {
          {"connections", broker->tcp_connections()},
          {"messages in flight", broker->engine().metrics().in_flight_messages},
          {"bytes of deliveries", broker->engine().metrics().delivery_bytes},
          {"bytes of publishes", broker->publish_bytes_in_flight()},
      };
      for (const auto& [what, count] : counts)
        if (count != 0) return fmt::format("{} has {} {}", pod, count, what);
    }
    return {};
  }

  std::string proxies() {
    std::string how = proxy_differs(site_, "tcp_connections", 0);
    if (how.empty()) how = proxy_differs(site_, "tcp_retry_buffer_bytes", 0);
    return how.empty() ? proxy_differs(site_, "publish_backends", serving().size()) : how;
  }

  // The test of the load has published to the first Topic on every Broker. Beside a lost Broker, another may join after it.
  std::set<std::string> owners() {
    std::set<std::string> out = serving();
    if (site_.lost_broker.empty()) return out;
    std::erase_if(out, [this](const std::string& pod) {
      broker::Broker* broker = site_.broker(pod);
      return site_.ledger().acknowledged_by(pod) == 0 && broker != nullptr && !broker->engine().has_topic(traffic_.topics()[0]);
    });
    return out;
  }

  std::string discovery() {
    std::string how = discovery_differs(site_, "/nodes", serving());
    if (how.empty()) how = discovery_differs(site_, "/lookup?topic=" + traffic_.topics()[0], owners());
    return how.empty() ? discovery_differs(site_, "/lookup?topic=unknown", {}) : how;
  }

  std::string status() {
    const Object queue = site_.queue();
    if (!site_.lost_broker.empty())
      return has_condition(*queue, "Ready") ? "the status is Ready without " + site_.lost_broker : "";
    for (const char* count : {"desiredBrokers", "readyBrokers"})
      if (kube::number_at(*queue, {"status", count}) != site_.replicas()) return fmt::format("status.{} is wrong", count);
    const std::int64_t retained = std::ssize(site_.k8s().store().all(kind_named("PersistentVolumeClaim"))) - site_.replicas();
    if (std::ssize(kube::list_at(*queue, {"status", "orphanedPvcs"})) != retained) return "status.orphanedPvcs is wrong";
    const std::pair<const char*, bool> conditions[] = {{"Ready", true},
                                                       {"BrokersAvailable", true},
                                                       {"StorageReady", true},
                                                       {"Upgradeable", true},
                                                       {"Progressing", false},
                                                       {"Degraded", false},
                                                       {"Stalled", false},
                                                       {"Maintenance", false},
                                                       {"ScalingDown", false},
                                                       {"ReconciliationPaused", false},
                                                       {"OrphanedPVCs", retained > 0}};
    for (const auto& [type, value] : conditions)
      if (has_condition(*queue, type) != value) return fmt::format("the condition {} is not {}", type, value);
    return {};
  }
};

}  // namespace

std::unique_ptr<Part> rest_state(Site& site, Traffic& traffic) { return std::make_unique<RestState>(site, traffic); }

}  // namespace rq::sim::ops
