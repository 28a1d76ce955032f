// How long a Channel's messages have waited for a consumer. A delay is not waiting.
#include <gtest/gtest.h>

#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

struct Waits {
  static EngineOptions with_segments_of(std::uint64_t bytes) {
    EngineOptions options;
    options.max_segment_bytes = bytes;
    return options;
  }
  explicit Waits(std::uint64_t segment_bytes = 1 << 20) : w(1, with_segments_of(segment_bytes)) {
    w.admin(Admin::create_channel, "t", "c");
  }
  std::uint64_t seconds_after(std::int64_t seconds) {
    w.world.run_for(seconds * kSecond + 100 * kMillisecond);
    return w.stats().at(0).channels.at(0).waiting_seconds;
  }
  // A consumer takes the next message, requeues it if a delay is given, and leaves.
  void take(std::optional<std::int64_t> requeue_ms) {
    w.shard().deliveries.clear();
    const ConsumerId consumer = w.subscribe("t", "c", 1);
    ASSERT_TRUE(w.wait_deliveries(1));
    w.engine().set_ready(consumer, 0);
    if (requeue_ms) w.engine().requeue(consumer, w.shard().deliveries[0].id, *requeue_ms, w.now());
    w.wait([] { return false; }, 100 * kMillisecond);
    w.engine().unsubscribe(consumer, w.now());
  }
  EngineWorld w;
};

TEST(WaitingTime, ADeferredMessageWaitsFromTheEndOfItsDelay) {
  for (const std::uint64_t segment_bytes : {200, 1 << 20}) {
    Waits t(segment_bytes);
    for (int i = 0; i < 4; ++i) t.w.publish_and_wait("t", {std::string(100, 'x')}, 25'000);
    EXPECT_EQ(t.seconds_after(20), 0u);
    EXPECT_EQ(t.seconds_after(5), 0u);
    EXPECT_EQ(t.seconds_after(7), 7u);
    t.w.restart();
    EXPECT_EQ(t.seconds_after(0), 7u);
  }
}

TEST(WaitingTime, AMessageBehindADeferredOneWaitsFromItsPublish) {
  for (const std::uint64_t segment_bytes : {200, 1 << 20}) {
    Waits t(segment_bytes);
    t.w.publish_and_wait("t", {std::string(100, 'x')}, 600'000);
    t.seconds_after(40);
    for (int i = 0; i < 3; ++i) t.w.publish_and_wait("t", {std::string(100, 'x')});
    EXPECT_EQ(t.seconds_after(9), 9u);
  }
}

TEST(WaitingTime, AnOverdueMessageCountsBetweenThoseThatAreDueLater) {
  for (const std::uint64_t segment_bytes : {1'000, 1 << 20}) {
    Waits t(segment_bytes);
    for (const int seconds : {900, 40, 10, 900, 20, 900, 900, 900, 900, 0})
      t.w.publish_and_wait("t", {std::string(100, 'x')}, seconds * 1'000);
    t.take(900'000);  // The cursor passes all of them.
    EXPECT_EQ(t.seconds_after(50), 40u);
    t.take(900'000);
    EXPECT_NEAR(t.seconds_after(0), 40, 1);
    t.take(900'000);
    EXPECT_NEAR(t.seconds_after(0), 30, 1);
    t.w.restart();
    EXPECT_NEAR(t.seconds_after(10), 41, 1);
  }
}

TEST(WaitingTime, ARequeuedMessageWaitsFromTheEndOfItsDelayAlsoAfterItWasHeldAgain) {
  Waits t;
  t.w.publish_and_wait("t", {"m"});
  t.take(25'000);
  EXPECT_EQ(t.seconds_after(25), 0u);
  EXPECT_EQ(t.seconds_after(3), 3u);
  t.take(std::nullopt);
  EXPECT_EQ(t.seconds_after(1), 4u);
}

TEST(WaitingTime, AfterARestartFinishedMessagesBehindARequeuedOneDoNotCount) {
  Waits t;
  t.w.publish_and_wait("t", {"late", "finished", "finished"});
  t.take(25'000);
  t.w.shard().deliveries.clear();
  t.w.subscribe("t", "c", 2);
  ASSERT_TRUE(t.w.wait_deliveries(2));
  t.w.finish_all();
  t.w.restart();
  EXPECT_EQ(t.seconds_after(27), 2u);
}

}  // namespace
}  // namespace rq::queue
