// A maintenance of one Broker in a settled cluster, where no fault excuses a delay.
//
//  JX6 Within a few polls of a Broker's drain, discovery and the proxies stop offering it to producers, while consumers still
//      find it. After the maintenance they offer it again as quickly.
#include "sim/operator/part.h"
#include "sim/operator/views.h"

namespace rq::sim::ops {
namespace {

class MaintenanceDrill final : public Part {
 public:
  using Part::Part;

  void probe() override {
    if (site_.plan().drill == 0 || site_.plan().lost != 0 || site_.replicas() < 2) return;
    const auto pods = site_.broker_pods();
    const std::set<std::string> all(pods.begin(), pods.end()), others(pods.begin() + 1, pods.end());
    if (!site_.wait([&] { return differs(all, all).empty(); }, 90 * kSecond))
      return site_.fail("JX6: drill: " + differs(all, all));
    for (const bool on : {true, false}) {
      site_.patch(on ? R"({"maintenance":{"broker":"q-0","enabled":true}})" : R"({"maintenance":null})");
      const auto obeyed = [&] { return site_.broker("q-0") != nullptr && site_.broker("q-0")->draining() == on; };
      if (!site_.wait(obeyed, 120 * kSecond)) return site_.fail("JX6: drill: the operator does not follow spec.maintenance");
      site_.world().run_for(kNoticeNs);
      if (const std::string how = differs(on ? others : all, all); !how.empty())
        return site_.fail(
            fmt::format("JX6: drill: {} s after q-0 {} service, {}", kNoticeNs / kSecond, on ? "left" : "returned to", how));
    }
  }

 private:
  static constexpr std::int64_t kNoticeNs = 7 * kSecond;  // discovery's poll, then the proxy's, and one to spare

  std::string differs(const std::set<std::string>& publishers, const std::set<std::string>& owners) {
    std::string how = discovery_differs(site_, "/nodes", publishers);
    if (how.empty()) how = discovery_differs(site_, "/lookup?topic=" + traffic_.topics()[0], owners);
    return how.empty() ? proxy_differs(site_, "publish_backends", publishers.size()) : how;
  }
};

}  // namespace

std::unique_ptr<Part> maintenance_drill(Site& site, Traffic& traffic) {
  return std::make_unique<MaintenanceDrill>(site, traffic);
}

}  // namespace rq::sim::ops
