// Seeds in which Brokers change only as planned: rollouts, another Secret, maintenance and scaling, and with `planned = 2` also
// crashes. The API server and the operators still fail. Little is excused in them, so they try availability.cc hardest.
#include <fmt/format.h>

#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class PlannedChanges final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (site_.plan().planned == 0 || site_.plan().home == 2) return;  // They would call off the maintenance of the home.
    site_.timetable().every("planned changes", 20'000, [this](Random& draws) { change(draws); });
    if (site_.plan().planned == 2) site_.timetable().every("planned crashes", 12'000, [this](Random& draws) { crash(draws); });
  }

 private:
  void change(Random& draws) {
    traffic_.stir();
    const std::uint64_t kind = draws.below(6), which = draws.below(3);
    if (kind < 2) site_.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", site_.next_nonce()));
    if (kind == 2) site_.patch(fmt::format(R"({{"image":"rq:{}"}})", 1 + which));
    if (kind == 3) site_.patch(fmt::format(R"({{"maxBrokers":{}}})", 2 + which));
    if (kind == 4) site_.patch(fmt::format(R"({{"maintenance":{{"broker":"q-{}","enabled":true}}}})", which));
    // The Console mounts one Secret, so with management a Broker that crashes meanwhile would wait for its replacement.
    if (kind == 5 && site_.plan().console != 2)
      site_.patch(site_.secret_name() == "good" ? R"({"registrySecretName":null})" : R"({"registrySecretName":"good"})");
    if (kind != 4) site_.patch(R"({"maintenance":null})");
  }

  // Half of the crashes meet a burst of publishes.
  void crash(Random& draws) {
    const std::string pod = fmt::format("q-{}", draws.below(3));
    if (draws.chance(512)) traffic_.stir();
    site_.world().at(static_cast<std::int64_t>(draws.below(100)) * kMillisecond, [this, pod] {
      if (!site_.calm && site_.broker(pod) != nullptr) site_.crash(pod);
    });
  }
};

}  // namespace

std::unique_ptr<Part> planned_changes(Site& site, Traffic& traffic) { return std::make_unique<PlannedChanges>(site, traffic); }

}  // namespace rq::sim::ops
