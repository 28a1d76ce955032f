#include "sim/broker/liveness_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "sim/broker/liveness_clients.h"
#include "sim/kit/conclusion.h"
#include "sim/plants/planted.h"

namespace rq::sim::liveness {
namespace {

constexpr std::int64_t kPollMs = 10;
constexpr std::int64_t kNearFuture = 15 * kSecond;  // delays that end within it are waited for
constexpr std::int64_t kDrainLimit = 300 * kSecond;
constexpr std::int64_t kBulkBytes = 2'500'000;  // what the stalled consumers are offered, each
constexpr std::int64_t kFloodBatch = 2'000;

Plan plan_of(std::uint64_t seed, const RunOptions& options) {
  Plan plan = options.plain ? Plan() : Plan::draw(Random(seed).split("plan"));
  std::string error;
  RQ_CHECK(plan.apply(options.overrides, error));
  return plan;
}

class Run {
 public:
  Run(std::uint64_t seed, const RunOptions& options)
      : plan_(plan_of(seed, options)),
        bugs_(options.plants),
        harness_(
            seed, [this](broker::Config& config) { config = plan_.config(); }, WorldOptions{.trace = options.trace}),
        oracle_(plan_.bound_ns(), static_cast<std::uint32_t>(harness_.config().queue.max_delivery_attempts)),
        scene_{harness_, plan_, oracle_, Random(seed).split("clients")} {
    harness_.disk().faults.latency_ns_max = plan_.disk_us * kMicrosecond;
    harness_.world().net().latency_ns_max = plan_.net_us * kMicrosecond;
  }

  RunResult go() {
    if (const auto refused = broker::validate(harness_.config()))
      scene_.fail("BL2: the plan's configuration is refused: " + *refused);
    if (well() && !harness_.start()) scene_.fail("BL2: the Broker does not start");
    if (well()) {
      connect();
      traffic();
      calm();
      drain();
    }
    RunResult result{.failure = scene_.failure,
                     .plan = plan_.text(),
                     .sends = scene_.sent,
                     .acknowledgements = scene_.acknowledged,
                     .deliveries = scene_.deliveries};
    conclude(harness_.world(), result);
    if (well() && plan_.refuse_letters > 0) result.figures.counts["refused letters"] = pending_letters();
    return result;
  }

 private:
  bool well() const { return scene_.failure.empty(); }
  static std::string topic(std::int64_t number) { return fmt::format("topic{}", number); }
  static std::string stalled_channel(std::int64_t number) { return fmt::format("stalled{}", number); }

  std::int64_t pending_letters() {
    constexpr std::string_view kKey = "\"dead_letters_pending\":";
    const std::string stats = harness_.http("GET", "/v1/stats").body;
    std::int64_t sum = 0;
    for (std::size_t at = stats.find(kKey); at != stats.npos; at = stats.find(kKey, at + 1))
      sum += std::stoll(stats.substr(at + kKey.size()));
    return sum;
  }

  void connect() {
    for (std::int64_t t = 0; t < plan_.topics; ++t)
      for (std::int64_t i = 0; i < plan_.channels * plan_.consumers; ++i)
        subscribers_.emplace_back(scene_, topic(t), fmt::format("channel{}", i % plan_.channels), plan_.rdy);
    if (plan_.flood > 0) subscribers_.emplace_back(scene_, "flood", "channel", Plan::kFloodRdy);
    if (plan_.stalled > 0) {
      subscribers_.emplace_back(scene_, "bulk", "shared", plan_.rdy);
      for (std::int64_t i = 0; i < plan_.intruders; ++i) stallers_.emplace_back(scene_, "bulk", "shared", Plan::kIntruderRdy);
      for (std::int64_t i = 0; i < plan_.stalled; ++i)
        stallers_.emplace_back(scene_, "bulk", stalled_channel(i), Plan::kStalledRdy);
    }
    for (int i = 0; i < 2; ++i) publishers_.emplace_back(scene_);
  }

  void poll() {
    harness_.run_for(kPollMs);
    if (!harness_.running()) return scene_.fail("BL2: the Broker ended: " + harness_.last_exit_reason());
    const Instant now = harness_.now();  // a reconnect below moves the clock, after other clients have been polled
    for (Publisher& publisher : publishers_) publisher.poll();
    for (Subscriber& subscriber : subscribers_) subscriber.poll();
    if (const auto finding = oracle_.finding(now)) scene_.fail(*finding);
  }

  void publish_heavily(Publisher& publisher) {
    for (std::int64_t bytes = 0; plan_.stalled > 0 && bytes < kBulkBytes; bytes += plan_.bulk_bytes)
      publisher.publish({.topic = "bulk", .bytes = plan_.bulk_bytes});
    for (std::int64_t i = 0; i < plan_.deferred_burst; ++i) publisher.publish({.topic = topic(0), .delay_ms = scene_.delay_ms()});
    if (plan_.flood > 0) publisher.publish({.topic = "flood", .delay_ms = 3'600'000});
    for (std::int64_t left = plan_.flood; left > 0; left -= kFloodBatch)
      publisher.publish({.topic = "flood", .count = std::min(left, kFloodBatch)});
  }

  void publish_one(Publisher& publisher) {
    Publisher::Order order{.topic = topic(scene_.up_to(plan_.topics - 1))};
    order.bytes = scene_.up_to(2'000);
    order.poison = scene_.chance(plan_.poison);
    if (scene_.chance(plan_.dpub)) order.delay_ms = scene_.delay_ms();
    publisher.publish(order);
  }

  void traffic() {
    const Instant end = harness_.now() + Plan::kTrafficMs * kMillisecond;
    Instant heavy_at = harness_.now() + scene_.up_to(Plan::kTrafficMs / 3) * kMillisecond;
    Instant next_at = harness_.now();
    bool stalling = false;
    while (well() && harness_.now() < end) {
      if (harness_.now() >= heavy_at) {
        heavy_at = Instant::never();
        publish_heavily(publishers_[1]);
      }
      const bool backlog = heavy_at == Instant::never() && publishers_[1].idle();
      if ((backlog || plan_.stall_on_backlog == 0) && !std::exchange(stalling, true))
        for (Staller& staller : stallers_) staller.send_ready();
      if (harness_.now() >= next_at) {
        next_at = harness_.now() + scene_.up_to(2 * plan_.publish_gap_ms) * kMillisecond;
        publish_one(publishers_[0]);
      }
      poll();
    }
  }

  void calm() {
    scene_.calm = true;
    const Instant end = harness_.now() + 2 * plan_.bound_ns();
    while (well() && harness_.now() < end) poll();
  }

  void drain() {
    if (!well()) return;
    for (Staller& staller : stallers_) staller.leave();
    for (std::int64_t i = 0; i < plan_.stalled; ++i)
      subscribers_.emplace_back(scene_, "bulk", stalled_channel(i), Plan::kStalledRdy);
    const Instant limit = harness_.now() + kDrainLimit;
    while (well() &&
           (!std::ranges::all_of(publishers_, &Publisher::idle) || oracle_.expects_before(harness_.now() + kNearFuture))) {
      if (harness_.now() >= limit) return scene_.fail(fmt::format("BL3: not drained after {} s", kDrainLimit / kSecond));
      poll();
    }
    if (well()) harness_.broker().check_invariants();
  }

  const Plan plan_;
  const Planted bugs_;
  BrokerHarness harness_;
  Oracle oracle_;
  Scene scene_;
  std::deque<Publisher> publishers_;  // of the ordinary traffic, and of the heavy one
  std::deque<Subscriber> subscribers_;
  std::deque<Staller> stallers_;
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) { return Run(seed, options).go(); }

}  // namespace rq::sim::liveness
