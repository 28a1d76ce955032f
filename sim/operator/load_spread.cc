// Once the cluster has settled, one proxy must spread new connections and HTTP publishes over all Brokers that serve, without an
// error. It gets a few rounds, because it may still avoid a Broker that has just failed.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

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
      if (!defect.empty()) return site_.fail(fmt::format("load over {} is not spread: {}", http ? "HTTP" : "NSQ", defect));
    }
  }

 private:
  static constexpr int kRoundsMax = 30;
  static constexpr std::size_t kShare = 2;  // publishes for each Broker

  std::string round(bool http) {
    std::vector<Object> proxies = site_.pods("proxy");
    std::erase_if(proxies, [](const Object& pod) { return !is_ready(*pod) || is_going(*pod); });
    if (proxies.empty()) return "no proxy is ready";
    std::map<std::string, std::uint64_t> before;
    for (const std::string& broker : site_.broker_pods())
      if (broker != site_.lost_broker) before[broker] = site_.ledger().acknowledged_by(broker);
    const Producer::Role role{std::string(kube::text_at(*proxies.back(), {"status", "podIP"})), {traffic_.topics()[0]}, http};
    std::vector<Actor<Producer>> producers;
    for (std::size_t i = 0; i < kShare * before.size(); ++i) {
      const Actor<Producer> one = producers.emplace_back(traffic_.add_producer(role));
      one->burst(1);
      site_.world().run_until([&] { return one.get().idle(); }, 60 * kSecond);
    }
    for (const auto& one : producers) one->disconnect();
    if (std::ranges::any_of(producers, [](const auto& one) { return one.get().errors() > 0; })) return "a publish fails";
    for (const auto& [broker, count] : before)
      if (site_.ledger().acknowledged_by(broker) == count)
        return fmt::format("{} gets none of {} publishes", broker, producers.size());
    return {};
  }
};

}  // namespace

std::unique_ptr<Part> load_spread(Site& site, Traffic& traffic) { return std::make_unique<LoadSpread>(site, traffic); }

}  // namespace rq::sim::ops
