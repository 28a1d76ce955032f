// The load of a settled cluster. The proxy gets a few rounds, because it may still avoid a Broker that has just failed.
//
//  JX5 A proxy spreads HTTP publishes over all Brokers that serve, and gives each new connection to the Broker with the fewest,
//      without an error.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/views.h"

namespace rq::sim::ops {
namespace {

class LoadSpread final : public Part {
 public:
  using Part::Part;

  void probe() override {
    for (const bool http : {false, true}) {
      std::string defect = round(http);
      for (int rounds = 1; !defect.empty() && rounds < kRoundsMax; ++rounds) {
        site_.wait([] { return false; }, 5 * kSecond);
        defect = round(http);
      }
      if (!defect.empty()) return site_.fail(fmt::format("JX5: load over {} is not spread: {}", http ? "HTTP" : "NSQ", defect));
    }
  }

 private:
  static constexpr std::int64_t kCloseNs = 100 * kMillisecond;  // until the proxy has seen a close
  static constexpr int kRoundsMax = 30;
  static constexpr std::size_t kShare = 2;  // publishes for each Broker

  // Publishes once on a new connection, which stays open. Returns the Broker that took the publish; empty: it failed.
  std::string publish(const Producer::Role& role) {
    std::map<std::string, std::uint64_t> before;
    for (const std::string& broker : site_.broker_pods()) before[broker] = site_.ledger().acknowledged_by(broker);
    const Actor<Producer> one = traffic_.add_producer(role);
    one->burst(1);
    site_.world().run_until([&] { return one.get().idle(); }, 60 * kSecond);
    for (const auto& [broker, count] : before)
      if (site_.ledger().acknowledged_by(broker) > count) return open_.emplace(broker, one)->first;
    return {};
  }

  std::string round(bool http) {
    site_.wait([this] { return traffic_.idle(); }, 60 * kSecond);
    traffic_.disconnect_producers();
    open_.clear();
    site_.world().run_for(kCloseNs);
    const auto proxies = ready_addresses(site_, "proxy", 0);
    if (proxies.empty()) return "no proxy is ready";
    const Producer::Role role{proxies.back().substr(0, proxies.back().find(':')), {traffic_.topics()[0]}, http};
    std::vector<std::string> brokers = site_.broker_pods();
    std::erase(brokers, site_.lost_broker);
    for (std::size_t i = 0; i < kShare * brokers.size(); ++i)
      if (publish(role).empty()) return "a publish fails";
    for (const std::string& broker : brokers)
      if (!open_.contains(broker)) return fmt::format("{} gets none of {} publishes", broker, open_.size());
    if (http) return {};
    for (const auto& [broker, one] : open_)
      if (broker == brokers[0]) one->disconnect();
    site_.world().run_for(kCloseNs);
    for (std::size_t i = 0; i < kShare; ++i)
      if (publish(role) != brokers[0]) return fmt::format("{} has the fewest connections and does not get the next", brokers[0]);
    return {};
  }

  std::multimap<std::string, Actor<Producer>> open_;  // the producers of this round, by Broker
};

}  // namespace

std::unique_ptr<Part> load_spread(Site& site, Traffic& traffic) { return std::make_unique<LoadSpread>(site, traffic); }

}  // namespace rq::sim::ops
