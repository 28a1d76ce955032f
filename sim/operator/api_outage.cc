// The data path outlives the control plane. Once the cluster has settled, the API server is down for a while.
//
//  JX4 (timing) Without the API server, no publish over NSQ or HTTP fails, on old connections or new ones, and every lookup names
//      as many owners as before.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class ApiOutage final : public Part {
 public:
  using Part::Part;

  void probe() override {
    if (site_.plan().outage_s == 0 || !site_.lost_broker.empty()) return;
    site_.wait([] { return false; }, kCalmNs);
    for (const bool http : {false, false, true})
      producers_.push_back(traffic_.add_producer({"q-proxy", {traffic_.topics()[0]}, http}));
    const std::size_t owners_before = publish() ? owners() : 0;
    if (owners_before == 0) return site_.fail("JX1: a settled cluster does not serve");

    site_.k8s().server().process().kill();
    const Instant began = site_.world().now();
    while (!site_.failed() && site_.world().now() - began < site_.plan().outage_s * kSecond) {
      site_.world().run_for(2 * kSecond);
      producers_.front()->disconnect();
      const std::int64_t seconds = (site_.world().now() - began) / kSecond;
      if (!publish()) site_.fail(fmt::format("JX4: a publish fails after {} s without the API server", seconds));
      if (owners() < owners_before)
        site_.fail(fmt::format("JX4: a lookup misses an owner after {} s without the API server", seconds));
    }
    site_.k8s().server().start();
    for (const auto& one : producers_) one->disconnect();
    site_.count("API server outages");
  }

 private:
  // Proxy and discovery Pods that a late rollout replaces are gone by then.
  static constexpr std::int64_t kCalmNs = 45 * kSecond;

  bool publish() {
    for (const auto& one : producers_) one->burst(1);
    const auto idle = [this] { return std::ranges::all_of(producers_, [](const auto& one) { return one.get().idle(); }); };
    return site_.world().run_until(idle, 20 * kSecond) &&
           std::ranges::none_of(producers_, [](const auto& one) { return one.get().errors() > 0; });
  }

  std::size_t owners() {
    const std::string body = site_.get("q-discovery:4161", "/lookup?topic=" + traffic_.topics()[0]).body;
    std::size_t count = 0;
    for (std::size_t at = body.find("node_id"); at != std::string::npos; at = body.find("node_id", at + 1)) ++count;
    return count;
  }

  std::vector<Actor<Producer>> producers_;
};

}  // namespace

std::unique_ptr<Part> api_outage(Site& site, Traffic& traffic) { return std::make_unique<ApiOutage>(site, traffic); }

}  // namespace rq::sim::ops
