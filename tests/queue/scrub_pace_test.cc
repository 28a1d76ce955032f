// The scrub beside commits: what it leaves them, and what it does not hold up while it is slow.
#include "core/queue/jobs/scrub_pace.h"

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "core/storage/format/paths.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

// The MiB per second that a scrub reads during `seconds`, beside slow commits of random sizes.
double rate_beside(ScrubPace& pace, Instant& now, Random& random, std::uint64_t commit_bytes_per_second, std::int64_t seconds) {
  double read = 0;
  std::uint64_t unsynced = 0;
  for (const Instant end = now + seconds * kSecond; now < end; now = now + 100 * kMicrosecond) {
    unsynced += commit_bytes_per_second / 10'000;
    if (random.next() % 100 == 0) pace.note_slow_commits(std::exchange(unsynced, 0), now);
    if (now < pace.ready_at()) continue;
    pace.note_read(1 << 20, now);
    ++read;
  }
  return read / static_cast<double>(seconds);
}

TEST(ScrubPace, GetsWhatSlowCommitsLeaveOfItsRateButNeverNothing) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Random random(seed);
    const std::uint64_t rate = 4 + random.next() % 125, commits = random.next() % (2 * rate);
    SCOPED_TRACE(std::to_string(commits) + " of " + std::to_string(rate) + " MiB/s");
    ScrubPace pace(rate << 20);
    Instant now{};
    const double limit = static_cast<double>(rate), left = limit - static_cast<double>(commits);
    const double got = rate_beside(pace, now, random, commits << 20, 60);
    EXPECT_LE(got, std::max(left, 1.0) + 0.04 * limit);
    EXPECT_GE(got, std::max(left - 0.04 * limit, 0.78));
    now = now + ScrubPace::kMemoryNs;
    EXPECT_NEAR(rate_beside(pace, now, random, 0, 10), limit, 0.02 * limit + 0.1);
  }
}

TEST(ScrubPace, TheLargestRatesAndCommitsDoNotOverflow) {
  for (const std::uint64_t rate : {std::uint64_t{1}, UINT64_MAX}) {
    ScrubPace pace(rate);
    pace.note_read(1, {});
    pace.note_slow_commits(UINT64_MAX, {});
    EXPECT_GE(pace.ready_at(), Instant{rate == 1 ? kSecond : 0});
    EXPECT_LT(pace.ready_at(), Instant{2 * kSecond});
  }
}

// Topic "t" has eight sealed segments of 1 MiB, which the scrub reads in 2 s. Topic "busy" gets more than the scrub's rate.
class BusyBroker {
 public:
  BusyBroker(std::uint32_t level, std::int64_t latency_ns, std::set<std::string> plants = {})
      : bugs_(std::move(plants)), w(1, options(level)) {
    w.restart();
    w.shard().writes_at_once = true;
    EXPECT_EQ(w.admin(Admin::create_channel, "t", "c"), Code::ok);
    for (int i = 0; i < 8 * 16 + 1; ++i)
      EXPECT_EQ(w.publish_and_wait("t", {std::string(64'000, 'x')}, i == 0 ? 3'000'000 : 0), Code::ok);
    w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = latency_ns;
  }

  // False if the condition does not hold within the time.
  bool publish_until(const std::function<bool()>& condition, std::int64_t seconds) {
    for (const Instant end = w.world.now() + seconds * kSecond; w.world.now() < end;) {
      w.publish("busy", {std::string(50'000, 'x')});
      if (w.wait(condition, 10 * kMillisecond)) return true;
    }
    return false;
  }
  double seconds_of_a_pass() {
    const Instant began = w.world.now();
    const std::uint64_t waiter = w.scrub();
    EXPECT_TRUE(publish_until([&] { return w.scrubbed(waiter) != nullptr; }, 15) && w.scrubbed(waiter)->records == 8 * 16);
    return static_cast<double>(w.world.now() - began) / kSecond;
  }

 private:
  static EngineOptions options(std::uint32_t level) {
    EngineOptions options;
    options.feature_level = level;
    options.journal_bytes = 8 << 20;
    options.max_segment_bytes = 1 << 20;
    options.scrub_bytes_per_second = 4 << 20;
    options.maintenance_startup_delay_seconds = 0;
    options.bootstrap_retention_seconds = 1;
    return options;
  }
  sim::Planted bugs_;

 public:
  EngineWorld w;
};

constexpr std::int64_t kFastDiskNs = 200 * kMicrosecond, kSlowDiskNs = 5 * kMillisecond;

TEST(ScrubPace, APassYieldsToCommitsOnlyOnASlowDiskAndStillChecksEverything) {
  for (const std::uint32_t level : {1u, 3u}) {
    EXPECT_LT(BusyBroker(level, kFastDiskNs).seconds_of_a_pass(), 2.5) << level;
    EXPECT_GT(BusyBroker(level, kSlowDiskNs).seconds_of_a_pass(), 7) << level;
    EXPECT_LT(BusyBroker(level, kSlowDiskNs, {"scrub_ignores_slow_commits"}).seconds_of_a_pass(), 3) << level;
  }
}

TEST(ScrubPace, APassThatYieldsStillFindsDamage) {
  BusyBroker broker(3, kSlowDiskNs);
  ASSERT_TRUE(broker.w.disk.rot(storage::DataPaths("data").segment("t", 7 * 16 + 1), 500'000));
  const std::uint64_t waiter = broker.w.scrub();
  ASSERT_TRUE(broker.publish_until([&] { return broker.w.scrubbed(waiter) != nullptr; }, 15));
  EXPECT_EQ(broker.w.scrubbed(waiter)->outcome.code, Code::storage);
}

// Emptying the Channel leaves the segments to collection. Finishing all but the deferred first message leaves them to compaction.
bool space_returns_during_a_pass(bool by_compaction, std::set<std::string> plants) {
  BusyBroker broker(3, kSlowDiskNs, std::move(plants));
  EngineWorld& w = broker.w;
  if (by_compaction) {
    w.subscribe("t", "c", 200);
    EXPECT_TRUE(w.wait_deliveries(8 * 16));
  }
  w.world.run_for(5 * kSecond - w.world.now().ns % (5 * kSecond) + 2 * kSecond);
  const std::uint64_t waiter = w.scrub();
  by_compaction ? w.finish_all() : void(w.admin(Admin::empty_channel, "t", "c"));
  const std::string seventh = storage::DataPaths("data").segment("t", 6 * 16 + 1);
  EXPECT_TRUE(w.disk.exists(seventh));
  const bool returned = broker.publish_until([&] { return !w.disk.exists(seventh); }, 7);
  EXPECT_TRUE(w.wait([&] { return w.scrubbed(waiter) != nullptr; }) && w.scrubbed(waiter)->outcome.ok());
  return returned;
}

TEST(ScrubPace, APassThatYieldsHoldsUpNeitherCollectionNorCompaction) {
  for (const bool by_compaction : {false, true}) {
    EXPECT_TRUE(space_returns_during_a_pass(by_compaction, {})) << by_compaction;
    EXPECT_FALSE(space_returns_during_a_pass(by_compaction, {"scrub_keeps_finished_segments"})) << by_compaction;
  }
}

}  // namespace
}  // namespace rq::queue
