// What must hold when the clients have left:
//
//  Z1 Brokers and proxies hold no connection of a client, no message in flight and no byte of any budget.
//  Z2 Every discovery Pod that is ready lists exactly the Brokers that serve, and for a Topic those that took its messages.
//  Z3 The status counts the Brokers and names retained PVCs correctly, and its conditions say that all is well.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/text.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class RestState final : public Part {
 public:
  using Part::Part;

  // The close of a connection, or the news of a Broker, may still be on its way.
  void audit() override {
    for (const auto rule : {&RestState::brokers, &RestState::proxies, &RestState::discovery, &RestState::status})
      if (!site_.wait([&] { return (this->*rule)().empty(); }, 90 * kSecond)) return site_.fail("at rest, " + (this->*rule)());
  }

 private:
  std::set<std::string> serving() {
    const auto pods = site_.broker_pods();
    std::set<std::string> out(pods.begin(), pods.end());
    out.erase(site_.lost_broker);
    return out;
  }

  std::vector<std::string> addresses_of(std::string_view component, int port) {
    std::vector<std::string> out;
    for (const Object& pod : site_.pods(component))
      if (is_ready(*pod) && !is_going(*pod)) out.push_back(fmt::format("{}:{}", kube::text_at(*pod, {"status", "podIP"}), port));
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
    for (const std::string& address : addresses_of("proxy", 4'151)) {
      const std::string metrics = site_.get(address, "/metrics").body;
      const std::pair<const char*, std::size_t> gauges[] = {{"tcp_connections", 0}, {"publish_backends", serving().size()}};
      for (const auto& [name, value] : gauges)
        if (metrics.find(fmt::format("\nrustqueue_proxy_{} {}\n", name, value)) == metrics.npos)
          return fmt::format("the proxy at {} does not report {} {}", address, name, value);
    }
    return {};
  }

  std::set<std::string> listed(const std::string& address, const std::string& target) {
    boost::system::error_code none;
    const kube::Json answer = boost::json::parse(site_.get(address, target).body, none);
    std::set<std::string> out;
    for (const kube::Json& one : kube::list_at(answer, {"producers"})) {
      const std::string_view host = kube::text_at(one, {"broadcast_address"});
      out.emplace(host.substr(0, host.find('.')));
    }
    return out;
  }

  // The test of the load has published to the first Topic on every Broker.
  std::string discovery() {
    for (const std::string& address : addresses_of("discovery", 4'161)) {
      for (const std::string& target : {std::string("/nodes"), "/lookup?topic=" + traffic_.topics()[0]})
        if (const auto names = listed(address, target); names != serving())
          return fmt::format("the discovery at {} answers {} with [{}]", address, target, fmt::join(names, ", "));
      if (!listed(address, "/lookup?topic=unknown").empty()) return "discovery lists owners of a Topic that nobody has";
    }
    return {};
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
