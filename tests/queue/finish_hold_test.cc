// When the barrier over FINs and REQs starts: at once, but right after another one only when it holds nobody up.
#include <gtest/gtest.h>

#include "core/queue/topic/channel_lane.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

constexpr std::int64_t kHold = ChannelLane::kHoldNs;

struct FinishHold : testing::Test {
  FinishHold() { w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = 100 * kMicrosecond; }

  // `messages` wait, of which a consumer with that RDY has its share, and nothing has been finished for a while.
  void begin(std::size_t messages, std::uint32_t rdy) {
    ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(messages, "m")), Code::ok);
    consumer = w.subscribe("t", "c", rdy);
    ASSERT_TRUE(w.wait_deliveries(std::min<std::size_t>(messages, rdy)));
    w.world.run_for(10 * kHold);
  }
  void finish(std::size_t count) {
    for (; count > 0; --count) ASSERT_EQ(w.engine().finish(consumer, w.shard().deliveries.at(finished++).id, w.now()), Code::ok);
    w.process->poke();
  }
  // How long until everything finished so far is durable.
  std::int64_t settle() {
    const Instant from = w.now().mono;
    EXPECT_TRUE(w.wait([&] { return w.shard().commands.size() >= finished; }));
    return w.now().mono - from;
  }
  EngineWorld w{1};
  ConsumerId consumer = ConsumerId::none;
  std::size_t finished = 0;
};

TEST_F(FinishHold, ALoneFinIsNotHeld) {
  begin(10, 100);
  finish(1);
  EXPECT_LT(settle(), kHold);
  w.world.run_for(2 * kHold);
  finish(1);
  EXPECT_LT(settle(), kHold);
}

TEST_F(FinishHold, WhatComesRightAfterABarrierSharesTheNextOne) {
  begin(20, 100);
  finish(1);
  settle();
  const std::uint64_t commits = w.engine().metrics().channel_commits;
  for (int i = 0; i < 8; ++i) {
    finish(1);
    w.world.run_for(kHold / 10);
  }
  EXPECT_EQ(w.engine().metrics().channel_commits, commits);
  EXPECT_LT(settle(), kHold);
  EXPECT_EQ(w.engine().metrics().channel_commits, commits + 1);
}

TEST_F(FinishHold, AConsumerThatHasNothingElseIsNotHeldUp) {
  begin(10, 1);
  for (int i = 0; i < 5; ++i) {
    finish(1);
    EXPECT_LT(settle(), kHold);
    ASSERT_TRUE(w.wait_deliveries(finished + 1));
  }
}

TEST_F(FinishHold, UnsyncedFinishesReturnCreditUpToTheirBoundAndNothingElse) {
  w.set_options([](EngineOptions& options) { options.unsynced_finishes = 4; });
  w.restart();
  w.admin(Admin::create_channel, "t", "c");  // The bodies then stay in the cache.
  begin(10, 1);
  w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = kSecond;
  while (finished < w.shard().deliveries.size()) {
    finish(1);
    w.world.run_for(kHold);
  }
  EXPECT_EQ(finished, 5u);
  EXPECT_EQ(w.engine().metrics().finished_messages, 0u);
  EXPECT_EQ(w.engine().metrics().in_flight_messages, 5u);
  settle();
  EXPECT_EQ(w.shard().deliveries.size(), 6u);
}

TEST_F(FinishHold, HalfOfWhatAConsumerHasEndsTheHold) {
  begin(100, 8);
  finish(1);
  settle();
  ASSERT_TRUE(w.wait_deliveries(9));
  const std::uint64_t commits = w.engine().metrics().channel_commits;
  finish(3);
  w.world.run_for(kHold / 2);
  EXPECT_EQ(w.engine().metrics().channel_commits, commits);
  finish(1);
  EXPECT_LT(settle(), kHold / 2);
  EXPECT_EQ(w.engine().metrics().channel_commits, commits + 1);
}

// 100 Topics are being written through the journal.
struct FinishHoldAmongManyFiles : FinishHold {
  void begin_with(std::uint64_t unsynced_finishes, std::int64_t max_finish_delay_ms = 1) {
    w.set_options([&](EngineOptions& options) {
      options.feature_level = 3;
      options.journal_bytes = 8 << 20;
      options.unsynced_finishes = unsynced_finishes;
      options.max_finish_delay_ms = max_finish_delay_ms;
    });
    w.restart();
    w.shard().check_invariants = false;
    w.engine().hold_reserve(w.now(), 1 << 30, true);
    for (int i = 0; i < 100; ++i) ASSERT_EQ(w.publish_and_wait("u" + std::to_string(i), {"m"}), Code::ok);
    begin(10, 100);
    finish(1);
    settle();
  }
};

TEST_F(FinishHoldAmongManyFiles, AFinWaitsAtMostAMillisecondAndJoinsAnEarlierGroup) {
  begin_with(0);
  finish(1);
  EXPECT_LT(settle(), kHold + kHold / 2);  // with the calls of its commit
  const std::uint64_t groups = w.engine().metrics().journal.groups;
  finish(1);
  w.world.run_for(kHold / 2);
  ASSERT_EQ(w.publish_and_wait("u1", {"m"}), Code::ok);
  settle();
  EXPECT_EQ(w.engine().metrics().journal.groups, groups + 1);
}

TEST_F(FinishHoldAmongManyFiles, UnsyncedFinishesAllowNoLongerWait) {
  begin_with(64);
  finish(1);
  EXPECT_LT(settle(), kHold + kHold / 2);
}

TEST_F(FinishHoldAmongManyFiles, AFinWaitsLongerIfItMayButNeverBeyondTheSetting) {
  begin_with(64, 8);
  finish(1);
  const std::int64_t waited_ns = settle();
  EXPECT_GT(waited_ns, 5 * kHold);
  EXPECT_LT(waited_ns, 8 * kHold + kHold / 2);
}

}  // namespace
}  // namespace rq::queue
