// A Topic that gets one burst and then falls silent, so that its segments can be collected, which steady traffic never allows.
// One of its two Channels exists only on its first owner, and that Channel's consumer is away for longer than the bootstrap
// window. With `quiet_topic = 2` the first owner is down meanwhile, so no answer of discovery lists the Channel. With 3 it goes
// down only when the burst is older than the window, so that nothing but the provisional Channel keeps it.
//
// The messages go through the ledger, so JW0 (owner_rules.cc) decides whether the other owners have kept them.
#include <algorithm>
#include <optional>

#include "sim/operator/events.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class QuietTopic final : public Part {
 public:
  QuietTopic(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("quiet topic")) {}

  void begin() override {
    if (site_.plan().follow != 0 && site_.plan().quiet_topic != 0) after(kSecond, &QuietTopic::create);
  }

 private:
  static constexpr const char* kTopic = "seasonal";
  static constexpr std::int64_t kBurstPublishes = 8;
  static constexpr std::int64_t kCollectionNs = 20 * kSecond;  // beyond the window: a rotation, and then the removal

  // The story ends with the faults, when every consumer returns.
  void after(std::int64_t ns, void (QuietTopic::*step)()) {
    site_.world().at(ns, [this, step] {
      if (!site_.calm) (this->*step)();
    });
  }
  std::int64_t subscription_ns() const { return site_.plan().lookup_ms * kMillisecond + 4 * kSecond; }
  std::int64_t absence_ns() const { return subscription_ns() + site_.plan().bootstrap_s * kSecond + kCollectionNs; }
  std::int64_t ageing_ns() const { return site_.plan().quiet_topic == 3 ? (site_.plan().bootstrap_s + 15) * kSecond : 0; }

  void create() {
    if (site_.replicas() < 2 || !has_condition(*site_.queue(), "Ready")) return after(kSecond, &QuietTopic::create);
    producer_.emplace(traffic_.add_producer({.host = "q-proxy", .topics = {kTopic}, .http = true}));
    (*producer_)->burst(1);
    traffic_.add_consumer({.topic = kTopic, .channel = "present"});
    absentee_.emplace(traffic_.add_consumer({.topic = kTopic, .channel = "absent"}));
    after(subscription_ns(), &QuietTopic::leave);
  }

  // The burst comes before the first owner goes down, or after discovery has forgotten it.
  void leave() {
    (*absentee_)->attend(false);
    const std::vector<Object> pods = site_.pods("broker");
    const auto owner = std::ranges::find_if(pods, [this](const Object& pod) {
      broker::Broker* broker = site_.broker(kube::name_of(*pod));
      return broker != nullptr && broker->serving() && broker->engine().has_topic(kTopic);
    });
    if (site_.plan().quiet_topic >= 2 && owner != pods.end()) {
      first_node_ = node_of(**owner);
      after(4 * kSecond + ageing_ns(), &QuietTopic::lose_first_owner);
    }
    after(draws_.chance(512) ? 0 : 12 * kSecond, &QuietTopic::publish);
  }

  void lose_first_owner() {
    if (site_.k8s().find("Node", first_node_) == nullptr || site_.k8s().lost(first_node_)) return;
    lose_node(site_, first_node_, Kubelet::Loss::power, absence_ns());
  }

  void publish() {
    site_.count("bursts to a quiet Topic");
    (*producer_)->burst(kBurstPublishes);
    after(ageing_ns() + absence_ns(), &QuietTopic::come_back);
  }

  void come_back() { (*absentee_)->attend(true); }

  Random draws_;
  std::optional<Actor<Producer>> producer_;
  std::optional<Actor<Consumer>> absentee_;
  std::string first_node_;
};

}  // namespace

std::unique_ptr<Part> quiet_topic(Site& site, Traffic& traffic) { return std::make_unique<QuietTopic>(site, traffic); }

}  // namespace rq::sim::ops
