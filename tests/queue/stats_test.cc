// Statistics beside other work: a turn looks at a bounded number of things.
#include <gtest/gtest.h>

#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

// 30 Channels with `deferred` messages each, most of them in sealed segments.
struct DeferredBacklog {
  static EngineOptions small_segments() {
    EngineOptions options;
    options.max_segment_bytes = 64 << 10;
    return options;
  }
  explicit DeferredBacklog(std::size_t deferred) {
    w.shard().check_invariants = false;
    for (int i = 0; i < 30; ++i) EXPECT_EQ(w.admin(Admin::create_channel, "t", "c" + std::to_string(i)), Code::ok);
    for (std::size_t i = 0; i < deferred; i += 1'000) add(1'000, 600'000);
  }
  void add(std::size_t messages, std::int64_t defer_ms) {
    EXPECT_EQ(w.publish_and_wait("t", std::vector<std::string>(messages, "m"), defer_ms), Code::ok);
  }
  void restart() {
    w.restart();
    w.shard().check_invariants = false;
  }
  std::uint64_t pages_read() { return w.engine().metrics().metadata_reads; }
  EngineWorld w{1, small_segments()};
};

TEST(Stats, ADeferredBacklogIsCountedInOneTurnWithoutARead) {
  DeferredBacklog b(20'000);
  const Instant before = b.w.now().mono;
  const std::vector<TopicStats> topics = b.w.stats();
  for (const ChannelStats& channel : topics.at(0).channels) EXPECT_EQ(channel.deferred_count, 20'000u);
  EXPECT_EQ(b.pages_read(), 0u);
  EXPECT_LT(b.w.now().mono - before, kMillisecond);
}

TEST(Stats, AfterAStartTheBacklogIsReadOnceAndTheRegistryDoesNotWaitForThat) {
  DeferredBacklog b(20'000);
  b.restart();
  b.add(5, 600'000);
  b.w.disk.faults.latency_ns_min = b.w.disk.faults.latency_ns_max = 20 * kMillisecond;
  b.w.engine().stats({}, {}, WaiterId{1'000'000}, b.w.now());
  b.w.engine().registry(true, WaiterId{1'000'001});
  b.w.engine().summary({}, WaiterId{1'000'002});
  auto& answers = b.w.shard().stats;
  ASSERT_TRUE(b.w.wait([&] { return answers.size() == 2; }, 10 * kMillisecond));
  EXPECT_EQ(answers.at(1'000'001).topics.at(0).channels.at(0).depth, 20'005u);
  ASSERT_TRUE(b.w.wait([&] { return answers.size() == 3; }));
  EXPECT_EQ(answers.at(1'000'000).topics.at(0).channels.at(0).deferred_count, 20'005u);
  const std::uint64_t turns = b.w.shard().turn.turns();
  EXPECT_EQ(b.w.stats().at(0).channels.at(29).deferred_count, 20'005u);
  EXPECT_LE(b.w.shard().turn.turns() - turns, 2u);
}

TEST(Stats, DeferredMessagesThatAChannelEmptiedOrAPauseHoldsAreToldApart) {
  DeferredBacklog b(2'000);
  ASSERT_EQ(b.w.admin(Admin::empty_channel, "t", "c0"), Code::ok);
  b.add(30, 600'000);
  b.add(5'000, 0);
  ASSERT_EQ(b.w.admin(Admin::pause_topic, "t"), Code::ok);
  b.add(4, 600'000);
  const std::vector<ChannelStats> channels = b.w.stats().at(0).channels;
  EXPECT_EQ(channels.at(0).deferred_count, 34u);
  EXPECT_EQ(channels.at(1).deferred_count, 2'034u);
  for (const ChannelStats& channel : channels) EXPECT_EQ(channel.held_deferred, 4u);
}

TEST(Stats, AnEphemeralChannelCountsNoDeferredMessageThatItDropped) {
  for (const char* topic : {"t", "t#ephemeral"}) {
    EngineOptions options;
    options.ephemeral_queue_messages = 10;
    EngineWorld w(4, options);
    w.subscribe(topic, "c#ephemeral", 0);
    ASSERT_EQ(w.publish_and_wait(topic, std::vector<std::string>(7, "now")), Code::ok);
    ASSERT_EQ(w.publish_and_wait(topic, std::vector<std::string>(10'020, "later"), 60'000), Code::ok);
    EXPECT_EQ(w.stats().at(0).channels.at(0).deferred_count, 9'993u) << topic;
  }
}

TEST(Stats, AQuestionAboutOneTopicLooksAtThatOneAlone) {
  EngineWorld w(2);
  for (const char* topic : {"a", "b", "c"}) ASSERT_EQ(w.publish_and_wait(topic, {"m"}), Code::ok);
  const auto ask = [&](std::string_view topic) {
    w.shard().stats.clear();
    w.engine().stats(topic, {}, WaiterId{1'000'000}, w.now());
    w.wait([&] { return !w.shard().stats.empty(); });
    std::string names;
    for (const TopicStats& row : w.shard().stats[1'000'000].topics) names += row.name;
    return names;
  };
  EXPECT_EQ(ask("b"), "b");
  EXPECT_EQ(ask("bb"), "");
  EXPECT_EQ(ask(" "), "");
  EXPECT_EQ(ask(""), "abc");
}

TEST(Stats, ADeletionWaitsForAPageThatStatisticsReadAlsoWithoutAnyChannel) {
  EngineOptions options;
  options.max_segment_bytes = 4'096;
  EngineWorld w(3, options);
  for (int i = 0; i < 30; ++i) ASSERT_EQ(w.publish_and_wait("t", {std::string(300, 'x')}, 60'000), Code::ok);
  w.restart();
  w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = 20 * kMillisecond;
  w.engine().stats({}, {}, WaiterId{1'000'000}, w.now());
  w.process->poke();
  w.world.run_for(10 * kMillisecond);
  ASSERT_TRUE(w.shard().stats.empty());
  EXPECT_EQ(w.admin(Admin::delete_topic, "t"), Code::ok);
  EXPECT_TRUE(w.wait([&] { return !w.shard().stats.empty(); }));
}

}  // namespace
}  // namespace rq::queue
