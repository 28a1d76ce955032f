// A Topic whose home is the first Broker, in the seeds with planned changes. Its messages go through the ledgers like all others.
//
//  JN2 Rollouts, maintenance and scaling never keep it from taking publishes for as long as the client libraries wait. That needs
//  a
//      working operator and API server, no crashes, and a limit on the wait for in-flight messages.
#include <fmt/format.h>

#include <optional>

#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class HomedTopic final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (site_.plan().home == 0) return;
    site_.patch(R"({"topics":[{"name":"homed","home":1,"channels":[{"name":"send","rate":"50/s","maxRunning":4}]}]})");
    site_.ledger().declare_channel("homed", "send");
    producer_.emplace(
        traffic_.add_producer({.host = "q-proxy", .topics = {"homed"}, .http = true, .pause_ms = 1'000, .may_fail = true}));
    traffic_.add_consumer({.topic = "homed", .channel = "send"});
    if (site_.plan().home == 2)  // Only a planted bug's plan has this, since random events seldom pick the home.
      site_.world().at(30 * kSecond, [this] { site_.patch(R"({"maintenance":{"broker":"q-0","enabled":true}})"); });
    watch();
  }

  // The trials at the end of a seed take any Broker out of service.
  void heal() override {
    if (producer_) site_.patch(R"({"topics":[{"name":"homed","channels":[{"name":"send"}]}]})");
  }

 private:
  static constexpr std::int64_t kLibraryPatienceNs = 70 * kSecond;

  void watch() {
    if (site_.calm) return;
    site_.world().at(kSecond, [this] { watch(); });
    const Plan& plan = site_.plan();
    const bool undisturbed = plan.planned == 1 && plan.operator_ms + plan.api_ms + plan.api_trouble + plan.halt_ms == 0;
    const std::optional<Instant> acknowledged_at = producer_->get().acknowledged_at();
    if (!undisturbed || plan.quiesce_s == 0 || !acknowledged_at) return;
    const std::int64_t waited_ns = site_.k8s().now().mono - *acknowledged_at;
    site_.peak("wait for a home (ms)", waited_ns / kMillisecond);
    if (waited_ns >= kLibraryPatienceNs)
      site_.fail(fmt::format("JN2: the home has taken no publish for {} s", waited_ns / kSecond));
  }

  std::optional<Actor<Producer>> producer_;
};

}  // namespace

std::unique_ptr<Part> homed_topic(Site& site, Traffic& traffic) { return std::make_unique<HomedTopic>(site, traffic); }

}  // namespace rq::sim::ops
