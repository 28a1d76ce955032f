// What many Topics cost each other: active segments, garbage collection, administration, a stop and a recovery.
#include <gtest/gtest.h>

#include "core/queue/node/catch_up_starts.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

class ManyTopics : public testing::TestWithParam<bool> {  // The parameter plants the test's bug.
 protected:
  static EngineOptions options() {
    EngineOptions options;
    options.feature_level = 3;
    options.journal_bytes = 1 << 20;
    options.write_handles_max = 4096;
    return options;
  }
  void start(const char* bug = "", std::uint64_t volume_bytes = 1ull << 40) {
    bug_.set({bug});
    w.disk.capacity = volume_bytes;
    restart();
  }
  void restart() {
    w.restart(true);
    w.shard().writes_at_once = true;
    w.shard().check_invariants = false;
  }
  static std::string name(int topic) { return "t" + std::to_string(topic); }
  void subscribe(int topics, std::uint32_t rdy) {
    for (int topic = 0; topic < topics; ++topic) w.subscribe(name(topic), "c", rdy);
  }
  void one_round(int topics, std::size_t bytes, std::int64_t pause_ns = kSecond) {
    for (int topic = 0; topic < topics; ++topic) ASSERT_EQ(w.publish_and_wait(name(topic), {std::string(bytes, 'x')}), Code::ok);
    w.finish_all();
    w.world.run_for(pause_ns);
  }
  void leave_backlogs(int topics) {
    for (int topic = 0; topic < topics; ++topic) w.engine().unsubscribe(w.subscribe(name(topic), "c", 0), w.now());
    one_round(topics, 10, 0);
  }
  void set_latency(std::int64_t ns) { w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = ns; }
  std::uint64_t segments() {
    std::uint64_t sum = 0;
    for (const TopicStats& topic : w.stats()) sum += topic.segment_count;
    return sum;
  }

  sim::Planted bug_;
  EngineWorld w{132, options()};
};
INSTANTIATE_TEST_SUITE_P(Planted, ManyTopics, testing::Bool());

TEST_P(ManyTopics, SteadyTrafficThatIsConsumedDoesNotFillTheVolume) {
  start(GetParam() ? "never_rotate_early" : "", 32 << 20);
  subscribe(20, 10);
  std::uint64_t most = 0;
  for (int round = 0; round < 70; ++round) {
    one_round(20, 20'000, 20 * kSecond);
    most = std::max(most, w.disk.used());
  }
  EXPECT_EQ(most > 16 << 20, GetParam()) << most;
}

TEST_F(ManyTopics, ABacklogKeepsLargeSegments) {
  start("", 32 << 20);
  subscribe(10, 0);  // The other ten have no Channel.
  for (int round = 0; round < 50; ++round) one_round(20, 20'000);
  EXPECT_EQ(segments(), 20u);
}

TEST_F(ManyTopics, ASlowDiskGetsFewEarlyRotations) {
  start("", 32 << 20);
  subscribe(20, 10);
  one_round(20, 100'000);
  set_latency(20 * kMillisecond);
  for (int round = 0; round < 50; ++round) one_round(1, 200'000, 0);
  EXPECT_GT(segments(), 20u);
  EXPECT_LE(segments(), 22u);  // By their size alone there would be 36.
}

TEST_P(ManyTopics, CollectionIsSpreadOverItsTick) {
  start(GetParam() ? "collect_in_a_burst" : "");
  subscribe(120, 1);
  one_round(120, 10, 60 * kSecond);
  std::map<std::int64_t, int> steps;  // in each 10 ms
  int most = 0;
  w.disk.on_step = [&] { most = std::max(most, ++steps[w.now().mono.ns / (10 * kMillisecond)]); };
  w.world.run_for(46 * kSecond);
  w.disk.on_step = nullptr;
  EXPECT_EQ(most > 20, GetParam()) << most;
  for (const TopicStats& topic : w.stats()) EXPECT_EQ(topic.message_count, 0u);
}

TEST_P(ManyTopics, BacklogsBeginOneAfterTheOtherBesidePublishes) {
  start(GetParam() ? "catch_up_in_a_burst" : "");
  leave_backlogs(100);
  subscribe(100, 1);
  w.world.run_for(50 * kMillisecond);
  EXPECT_GE(w.shard().deliveries.size(), 16u);
  EXPECT_EQ(w.shard().deliveries.size() > 50, GetParam());
  w.world.run_for(kSecond);
  EXPECT_EQ(w.shard().deliveries.size(), 100u);
}

TEST_F(ManyTopics, BacklogsBeginAtOnceWithoutPublishes) {
  start();
  leave_backlogs(100);
  w.world.run_for(kSecond);
  subscribe(100, 1);
  w.world.run_for(50 * kMillisecond);
  EXPECT_EQ(w.shard().deliveries.size(), 100u);
}

TEST_F(ManyTopics, BacklogsWithATtlOrASizeLimitNeverWait) {
  start();
  w.engine().declare(declared::Declarations({{.name = "t8*", .ttl_seconds = 60}, {.name = "t9*", .max_backlog_bytes = 8 << 20}}));
  leave_backlogs(100);
  subscribe(80, 0);
  for (int topic = 80; topic < 100; ++topic) w.subscribe(name(topic), "c", 1);
  w.world.run_for(50 * kMillisecond);
  EXPECT_EQ(w.shard().deliveries.size(), 20u);
}

TEST_F(ManyTopics, ANewTtlEndsTheWaitOfABacklog) {
  start();
  leave_backlogs(100);
  subscribe(99, 0);
  w.subscribe(name(99), "c", 1);
  w.world.run_for(50 * kMillisecond);
  ASSERT_EQ(w.shard().deliveries.size(), 0u);
  w.engine().declare(declared::Declarations({{.name = name(99), .ttl_seconds = 60}}));
  w.world.run_for(100 * kMillisecond);
  EXPECT_EQ(w.shard().deliveries.size(), 1u);
}

TEST_F(ManyTopics, ABacklogWhoseConsumerLeftBeforeItsTurnDoesNotWaitAgain) {
  start();
  leave_backlogs(100);
  leave_backlogs(100);
  w.world.run_for(kSecond);
  one_round(1, 10, 0);
  subscribe(100, 1);
  w.world.run_for(50 * kMillisecond);
  EXPECT_EQ(w.shard().deliveries.size(), 100u);
}

TEST(CatchUpStarts, NoCrowdWaitsLongerThanTheBound) {
  CatchUpStarts starts;
  const Instant now{100 * kSecond};
  starts.note_publish(now);
  for (int channel = 0; channel < 20'000; ++channel) ASSERT_LE(starts.take(now) - now, channel < 16 ? 0 : 4 * kSecond);
}

TEST_F(ManyTopics, CreationsYieldToSlowCommitsAndStillEnd) {
  start();
  set_latency(5 * kMillisecond);
  for (int round = 0; round < 10; ++round) one_round(1, 10, 0);
  for (int topic = 1; topic <= 100; ++topic) w.ask(Admin::create_topic, name(topic));
  const auto publish_for = [&](std::int64_t ns) {
    for (const Instant end = w.now().mono + ns; w.now().mono < end;) one_round(1, 10, 0);
  };
  publish_for(kSecond);
  EXPECT_GT(w.shard().admin.size(), 30u);
  EXPECT_LT(w.shard().admin.size(), 60u);
  ASSERT_TRUE(w.stop());
  EXPECT_EQ(w.shard().admin.size(), 100u);  // The stop has answered the rest.
}

TEST_F(ManyTopics, AStopTakesFarLessThanOneFsyncForEachTopicAndKeepsEverything) {
  constexpr int kTopics = 400;
  start();
  subscribe(kTopics, 1);
  one_round(kTopics, 10);
  set_latency(kMillisecond);
  restart();
  w.subscribe(name(0), "c", 1);
  ASSERT_EQ(w.publish_and_wait(name(0), {"unfinished"}), Code::ok);
  ASSERT_TRUE(w.wait_deliveries(1));
  w.shard().deliveries.clear();
  for (int topic = 1; topic < kTopics; ++topic) w.publish(name(topic), {"waits"});
  w.world.run_for(kSecond);
  const Instant began = w.now().mono;
  ASSERT_TRUE(w.stop());
  EXPECT_LT(w.now().mono - began, kTopics * kMillisecond / 4);
  restart();
  subscribe(kTopics, 5);
  w.world.run_for(kSecond);
  ASSERT_EQ(w.shard().deliveries.size(), std::size_t{kTopics});
  for (const Delivery& delivery : w.shard().deliveries)
    EXPECT_EQ(delivery.attempts, text_of(delivery.body.bytes()) == "waits" ? 1 : 2);
}

}  // namespace
}  // namespace rq::queue
