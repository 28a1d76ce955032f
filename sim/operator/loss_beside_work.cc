// The last act of a seed: a Broker is lost while the operator is starting another one. Both take long to start.
//
//  JY10 A scale-up, a rollout or a maintenance excuses only its own Broker. The loss of another one makes the queue Degraded.
#include <fmt/format.h>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class LossBesideWork final : public Part {
 public:
  using Part::Part;

  void audit() override {
    const std::int64_t brokers = site_.replicas();
    if (site_.plan().drill == 0 || site_.plan().lost != 0 || brokers < 2 || brokers != site_.wanted()) return;
    site_.on_start.emplace_back([this](const std::string& pod, ProgramProcess& process) { slow_down(pod, process); });
    const std::string last = fmt::format("q-{}", brokers - 1);
    const std::uint64_t work = site_.world().random("loss beside work").below(4);
    if (work == 0) {
      site_.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", site_.next_nonce()));
    } else if (work == 1) {
      site_.patch(fmt::format(R"({{"maintenance":{{"broker":"{}","enabled":true}}}})", last));
      site_.world().run_for(10 * kSecond);
      site_.delete_pod(last);
    } else {
      site_.patch(fmt::format(R"({{"minBrokers":{0},"maxBrokers":{0}}})", brokers + 1));
      site_.add_node("spare");
    }
    // A retained volume may keep a new Broker from every Node.
    if (!site_.wait([this] { return !slow_.empty(); }, 40 * kSecond)) return;
    const std::string lost = slow_ == "q-0" ? last : "q-0";
    site_.delete_pod(lost);
    site_.wait([] { return false; }, 25 * kSecond);
    site_.count("losses beside planned work");
    if (!has_condition(*site_.queue(), "Degraded")) site_.fail(fmt::format("JY10: it is not Degraded, and {} is down", lost));
  }

 private:
  void slow_down(const std::string& pod, ProgramProcess& process) {
    static constexpr std::int64_t kStartNs = 60 * kSecond;
    if (label_of(*site_.k8s().find("Pod", pod), "app.kubernetes.io/component") != "broker") return;
    slow_ = pod;
    site_.trouble(pod, kStartNs);
    site_.world().at(kMicrosecond, [&process] { process.process().stand_still(kStartNs); });
  }

  std::string slow_;  // the Broker that started last
};

}  // namespace

std::unique_ptr<Part> loss_beside_work(Site& site, Traffic& traffic) { return std::make_unique<LossBesideWork>(site, traffic); }

}  // namespace rq::sim::ops
