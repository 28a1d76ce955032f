// The two settings that give up messages as nsqd does: ephemeral Channels that consume, and a bootstrap window that yields.
#include <gtest/gtest.h>

#include "core/nsq/tail_channel.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

class LikeNsqd : public testing::Test {
 protected:
  using Bodies = std::vector<std::string>;
  static EngineOptions options() {
    EngineOptions options;
    options.ephemeral_channels_consume = options.bootstrap_window_yields = true;
    options.ephemeral_queue_messages = 3;
    options.max_segment_bytes = 1'000;
    options.maintenance_startup_delay_seconds = 0;
    return options;
  }
  void run(std::int64_t seconds = 1) {
    w.wait([] { return false; }, seconds * kSecond);
  }
  Bodies consume() {
    run();
    const Bodies bodies = w.bodies();
    w.finish_all();
    return bodies;
  }
  std::uint64_t unrouted() { return w.stats().at(0).unrouted_depth; }
  std::uint64_t stored() { return w.stats().at(0).message_count; }
  void fill_segments(int count) {
    for (int i = 0; i < count; ++i) w.publish_and_wait("t", {std::string(900, 'm')});
  }
  std::uint64_t stored_after_releasing(std::uint64_t bytes) {
    w.engine().release_space(bytes, w.now());
    run();
    return stored();
  }
  EngineWorld w{1, options()};
};

TEST_F(LikeNsqd, OnlyTheFirstEphemeralChannelGetsTheWaitingMessagesAndTheyTakeNoRoom) {
  w.publish_and_wait("t", {"1", "2", "3", "4"});
  const ConsumerId first = w.subscribe("t", "b#ephemeral", 0);
  w.subscribe("t", "a#ephemeral", 100);
  w.publish_and_wait("t", {"5"});
  EXPECT_EQ(consume(), Bodies{"5"});
  EXPECT_EQ(unrouted(), 5u);
  w.engine().set_ready(first, 100);
  EXPECT_EQ(consume(), (Bodies{"1", "2", "3", "4", "5"}));
  EXPECT_EQ(unrouted(), 0u);
  run(110);
  EXPECT_EQ(stored(), 0u);
}

TEST_F(LikeNsqd, WhatALeavingReaderHasNotFinishedGoesToTheNextOne) {
  const ConsumerId first = w.subscribe("t", "a#ephemeral", 100);
  w.publish_and_wait("t", {"1", "2", "3"});
  ASSERT_TRUE(w.wait_deliveries(3));
  w.engine().finish(first, std::exchange(w.shard().deliveries, {})[1].id, w.now());
  w.engine().set_ready(first, 0);
  w.subscribe("t", "b#ephemeral", 100);
  w.publish_and_wait("t", {"4"});
  w.publish_and_wait("t", {"5"}, 10'000);
  EXPECT_EQ(consume(), Bodies{"4"});
  w.engine().unsubscribe(first, w.now());
  EXPECT_EQ(consume(), (Bodies{"1", "3"}));
  run(10);
  EXPECT_EQ(consume(), Bodies{"5"});
  EXPECT_EQ(unrouted(), 0u);
}

TEST_F(LikeNsqd, TheBoundaryPassesAnOverflowAndIsSavedSoonOrAtAStop) {
  for (const bool clean : {false, true}) {
    const ConsumerId reader = w.subscribe("t", "a#ephemeral", 0);
    w.publish_and_wait("t", {"1", "2", "3", "4"});
    EXPECT_EQ(unrouted(), 4u);
    w.engine().set_ready(reader, 100);
    EXPECT_EQ(consume().size(), 3u);
    clean ? void(w.stop()) : run(6);
    w.restart(true);
    EXPECT_EQ(unrouted(), 0u);
  }
}

TEST_F(LikeNsqd, WatchersAndReadersOfDeadLettersTakeNothing) {
  for (const char* topic : {"t", "t.c.DLQ"}) w.publish_and_wait(topic, {"old"});
  w.subscribe("t", nsq::tail_channel(7), 100);
  w.subscribe("t", "tail012345#ephemeral", 100);
  w.subscribe("t", "feed#ephemeral", 100, {.live_feed = true});
  w.subscribe("t.c.DLQ", "a#ephemeral", 100);
  for (const char* topic : {"t", "t.c.DLQ"}) w.publish_and_wait(topic, {"new"});
  EXPECT_EQ(consume(), Bodies(4, "new"));
  for (const TopicStats& topic : w.stats()) EXPECT_EQ(topic.unrouted_depth, 2u);
  for (const char* name : {"tail012345", "tail12345#ephemeral", "tail0123456#ephemeral", "tailor1234#ephemeral"})
    EXPECT_FALSE(nsq::is_tail_channel(name)) << name;
}

TEST_F(LikeNsqd, AChannelThatDiscoveryNamesLaterMissesNothing) {
  w.set_options([](EngineOptions& options) { options.follows_owners = true; });
  w.restart();
  w.engine().follow_owners({true, w.now().mono, {}}, w.now());
  w.subscribe("t", "a#ephemeral", 100);
  w.publish_and_wait("t", {"1"});
  EXPECT_EQ(consume(), Bodies{"1"});
  w.engine().follow_owners({true, w.now().mono, {{"t", {"elsewhere"}, {}}}}, w.now());
  run(200);
  w.subscribe("t", "elsewhere", 100);
  EXPECT_EQ(consume(), Bodies{"1"});
}

TEST_F(LikeNsqd, TheWindowYieldsOnlyWhatIsLackingAndNoBacklog) {
  w.subscribe("t", "c", 100);
  fill_segments(5);
  consume();
  fill_segments(2);
  w.engine().keep_for_known_channels(true);
  EXPECT_EQ(stored_after_releasing(1 << 20), 7u) << "nsqlookupd may know another Channel";
  w.engine().confirm_channels("t");
  EXPECT_EQ(stored_after_releasing(1), 6u);
  EXPECT_EQ(stored_after_releasing(1 << 20), 2u);
  EXPECT_GT(w.engine().metrics().window_released_bytes, 5 * 900u);
}

TEST_F(LikeNsqd, ASlowEphemeralChannelKeepsItsQueueBeyondTheWindowUntilSpaceIsShort) {
  w.subscribe("t", "c", 100);
  w.subscribe("t", "slow#ephemeral", 0);
  fill_segments(3);
  consume();
  run(200);
  EXPECT_EQ(stored(), 3u);
  EXPECT_EQ(stored_after_releasing(1), 2u);
  EXPECT_EQ(w.engine().metrics().ephemeral_dropped_messages, 1u);
}

TEST_F(LikeNsqd, WithoutTheSettingsEverythingStays) {
  w.set_options([](EngineOptions& options) { options.ephemeral_channels_consume = options.bootstrap_window_yields = false; });
  w.restart();
  w.subscribe("t", "a#ephemeral", 100);
  fill_segments(3);
  consume();
  w.subscribe("t", "c", 100);
  EXPECT_EQ(consume().size(), 3u);
  EXPECT_EQ(stored_after_releasing(1 << 20), 3u);
}

}  // namespace
}  // namespace rq::queue
