#include "sim/operator/traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::sim::ops {
namespace {

constexpr std::int64_t kBurstPublishes = 24;
constexpr const char* kBareTopic = "unread";  // it has no Channel until the faults end

}  // namespace

Traffic::Traffic(Site& site) : site_(site), disk_(site.world().make_disk("clients")), draws_(site.world().random("traffic")) {
  for (std::int64_t i = 0; i < site.plan().topics; ++i) topics_.push_back(fmt::format("topic{}", i));
  for (std::int64_t i = 0; i < site.plan().channels; ++i) channels_.push_back(fmt::format("channel{}", i));
}

template <class Shard>
Actor<Shard> Traffic::start(const std::string& name, typename Shard::Role role) {
  Process& process = site_.world().make_process(name, disk_, [this, role = std::move(role)](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Shard(host, site_, role),
                                                            [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
  });
  process.start();
  return {process};
}

Actor<Producer> Traffic::add_producer(Producer::Role role) {
  return producers_.emplace_back(start<Producer>(fmt::format("producer-{}", producers_.size()), std::move(role)));
}

Actor<Consumer> Traffic::add_consumer(Consumer::Role role) {
  return consumers_.emplace_back(start<Consumer>(fmt::format("consumer-{}", consumers_.size()), std::move(role)));
}

// The first consumer of all is the well-behaved one.
void Traffic::add_consumers(const std::string& topic) {
  const Plan& plan = site_.plan();
  constexpr std::uint32_t kRdy[] = {5, 50, 200};
  for (const std::string& channel : channels_)
    for (std::int64_t i = 0; i < plan.consumers; ++i) {
      if (consumers_.empty()) {
        add_consumer({.topic = topic, .channel = channel, .measures = true});
      } else {
        add_consumer({topic, channel, kRdy[draws_.below(3)], plan.hold_ms, static_cast<std::uint32_t>(plan.fickle)});
      }
    }
}

void Traffic::begin() {
  const Plan& plan = site_.plan();
  std::vector<std::string> topics = topics_;
  if (plan.bare != 0) topics.emplace_back(kBareTopic);
  for (std::int64_t i = 0; i < plan.producers + plan.http_producers; ++i)
    add_producer({"q-proxy", topics, i >= plan.producers, plan.walk > 0 ? 4'000 : 1'000, plan.defer_ms});
  for (const std::string& topic : topics_) add_consumers(topic);
  site_.timetable().every("bursts", 30'000, [this](Random&) { stir(); });
  site_.timetable().every("absences", plan.absent_ms, [this](Random& draws) { disturb_consumer(draws, false); });
  site_.timetable().every("hangs", plan.hang_ms, [this](Random& draws) { disturb_consumer(draws, true); });
}

// The budget grows with the simulated time, so that bursts last to the end of a seed, and of a walk.
void Traffic::stir() {
  const Plan& plan = site_.plan();
  const std::int64_t now_ms = site_.world().now().ns / kMillisecond;
  const std::int64_t budget = plan.publishes * (now_ms + plan.safety_ms / 4) / plan.safety_ms / (plan.walk > 0 ? 4 : 1);
  if (site_.calm || site_.ledger().acknowledged() == 0 || published_in_bursts_ + kBurstPublishes > budget) return;
  published_in_bursts_ += kBurstPublishes;
  for (std::int64_t i = 0; i < plan.producers + plan.http_producers; ++i)
    producers_[static_cast<std::size_t>(i)]->burst(kBurstPublishes);
}

void Traffic::disturb_consumer(Random& draws, bool hang) {
  if (consumers_.size() < 2) return;
  const Actor<Consumer> one = consumers_[1 + draws.below(consumers_.size() - 1)];
  const auto ns = static_cast<std::int64_t>(draws.between(1, hang ? 40 : 120)) * kSecond;
  site_.trouble(troubled::consumers(one.get().role().topic, one.get().role().channel), ns);
  if (hang) {
    one->on_hang(site_.world().now() + ns);
    one.process.stand_still(ns);
    site_.disturb(ns);
    return stir();
  }
  one->attend(false);
  site_.world().at(ns, [this, one] {
    if (!site_.calm) one->attend(true);
  });
}

void Traffic::heal() {
  for (const auto& one : consumers_) one->attend(true);
  if (site_.plan().bare != 0) add_consumer({.topic = kBareTopic, .channel = channels_[0]});
}

void Traffic::stop_producers() {
  for (const auto& one : producers_) one->stop();
}

void Traffic::disconnect_producers() {
  for (const auto& one : producers_) one->disconnect();
}

void Traffic::leave() {
  disconnect_producers();
  for (const auto& one : consumers_) one->attend(false);
}

std::vector<std::string> Traffic::producer_addresses() const {
  std::vector<std::string> addresses;
  for (const auto& one : producers_) addresses.push_back(one.process.ip());
  return addresses;
}

bool Traffic::steady() const {
  return std::ranges::any_of(producers_, [](const auto& one) { return one.get().steady(); });
}

bool Traffic::idle() const {
  return std::ranges::all_of(producers_, [](const auto& one) { return one.get().idle(); });
}

}  // namespace rq::sim::ops
