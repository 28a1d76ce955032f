// The metrics of timeouts and backlogs: what counts as waiting, who is blocked, and which disk only delayed messages hold.
#include "core/broker/stats/metrics_backlog.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/broker/harness.h"

namespace rq::sim {
namespace {

// -1 for a series that is not there.
std::int64_t sample_in(const std::string& text, const std::string& series) {
  const std::string start = "\nrustqueue_" + series + " ";
  const std::size_t at = text.find(start);
  return at == std::string::npos ? -1 : std::stoll(text.substr(at + start.size(), 20));
}

class BacklogMetrics : public testing::Test {
 protected:
  void start(std::initializer_list<const char*> channels = {"c"}) {
    h.config().storage.max_segment_bytes = 4'096;
    h.config().queue.max_message_bytes = h.config().limits.max_body_bytes = 2'048;
    h.config().queue.bootstrap_retention_seconds = 1;
    h.config().storage.maintenance_startup_delay_seconds = 0;
    ASSERT_TRUE(h.start());
    h.http("POST", "/topic/create?topic=t");
    for (const char* channel : channels) h.http("POST", std::string("/channel/create?topic=t&channel=") + channel);
  }
  void defer(std::int64_t ms) { ASSERT_EQ(h.http("POST", "/pub?topic=t&defer=" + std::to_string(ms), "later").status, 200); }
  void fill(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(h.publish("t", std::string(1'500, 'x')), "OK");
  }
  static void finish(Client& consumer, int count) {
    for (int i = 0; i < count; ++i) consumer.fin(consumer.message().value().id);
  }
  std::int64_t sample(const std::string& series) { return sample_in(h.http("GET", "/metrics").body, series); }
  std::int64_t of_channel(const std::string& family) { return sample("channel_" + family + R"({topic="t",channel="c"})"); }
  std::int64_t segment_bytes() {
    std::size_t sum = 0;
    for (const std::string& path : h.disk().files())
      if (path.find("/segments/") != std::string::npos && path.ends_with(".rqlog")) sum += h.disk().content(path).size();
    return static_cast<std::int64_t>(sum);
  }

  BrokerHarness h;
};

TEST_F(BacklogMetrics, ATimeoutIsCountedAtOnce) {
  start();
  fill(2);
  ASSERT_TRUE(h.consumer("t", "c", 2, R"({"msg_timeout":1000})").wait_messages(2));
  EXPECT_EQ(sample("timed_out_messages_total"), 0);
  h.run_for(1'500);
  EXPECT_EQ(sample("timed_out_messages_total"), 2);
}

TEST_F(BacklogMetrics, OnlyAMessageThatWaitsForAConsumerHasAnAge) {
  start();
  defer(3'600'000);
  h.run_for(10'000);
  EXPECT_EQ(sample("oldest_waiting_age_seconds"), 0) << "delayed";
  Client& consumer = h.consumer("t", "c", 1);
  ASSERT_EQ(h.publish("t", "first"), "OK");
  const std::string first = consumer.message().value().id;
  h.run_for(5'000);
  EXPECT_EQ(sample("oldest_waiting_age_seconds"), 0) << "in flight";
  ASSERT_EQ(h.publish("t", "second"), "OK");
  h.run_for(3'000);
  EXPECT_EQ(sample("oldest_waiting_age_seconds"), 3);
  consumer.rdy(0);
  consumer.req(first, 2'000);
  h.run_for(1'000);
  EXPECT_EQ(sample("oldest_waiting_age_seconds"), 4) << "the first one is delayed";
  h.run_for(2'000);
  EXPECT_EQ(sample("oldest_waiting_age_seconds"), 6) << "the first one has waited only since it became due";
  EXPECT_EQ(of_channel("oldest_waiting_age_seconds"), -1);
  h.run_for(300'000);
  EXPECT_EQ(of_channel("oldest_waiting_age_seconds"), 306);
}

TEST_F(BacklogMetrics, ABlockedChannelIsNamedUntilItDeliversAgain) {
  h.config().queue.max_ack_gap = 2;
  start({"c", "other"});
  fill(3);
  Client& consumer = h.consumer("t", "c", 10);
  const std::string oldest = consumer.message().value().id;
  finish(consumer, 1);
  h.run_for(100);
  EXPECT_EQ(sample("blocked_channels"), 1);
  EXPECT_EQ(of_channel("blocked"), 1);
  consumer.fin(oldest);
  h.run_for(100);
  EXPECT_EQ(sample("blocked_channels"), 0);
  EXPECT_EQ(of_channel("blocked"), -1);
}

// The figure is exactly what collection frees when the delayed message is gone. The small message at the end keeps the active
// segment.
TEST_F(BacklogMetrics, DiskCountsAsHeldByDelaysOnceNothingElseNeedsIt) {
  start({"c", "slow"});
  defer(60'000);
  fill(10);
  Client& consumer = h.consumer("t", "c", 20);
  finish(consumer, 10);
  h.run_for(2'000);
  EXPECT_EQ(sample("delayed_retained_bytes"), 0) << "the other Channel has a backlog";
  h.http("POST", "/channel/delete?topic=t&channel=slow");
  defer(3'600'000);
  const std::int64_t held = sample("delayed_retained_bytes"), before = segment_bytes();
  EXPECT_GT(held, 8 * 1'500);
  consumer.fin(consumer.message(60'000).value().id);
  h.run_for(20'000);
  EXPECT_EQ(before - segment_bytes(), held);
  EXPECT_EQ(sample("delayed_retained_bytes"), 0);
}

TEST_F(BacklogMetrics, ARequeuedMessageHoldsDiskAcrossARestart) {
  start();
  fill(10);
  Client& consumer = h.consumer("t", "c", 20);
  const std::string oldest = consumer.message().value().id;
  finish(consumer, 9);
  h.run_for(2'000);
  EXPECT_EQ(sample("delayed_retained_bytes"), 0) << "in flight";
  consumer.req(oldest, 600'000);
  h.run_for(100);
  const std::int64_t held = sample("delayed_retained_bytes");
  EXPECT_GT(held, 8 * 1'500);
  ASSERT_TRUE(h.restart());
  EXPECT_EQ(sample("delayed_retained_bytes"), held);
}

TEST_F(BacklogMetrics, AChannelThatHoldsATenthOfTheVolumeIsNamedWithItsDelayedPart) {
  start();
  defer(3'600'000);
  fill(10);
  Client& consumer = h.consumer("t", "c", 1);
  finish(consumer, 4);
  EXPECT_EQ(of_channel("retained_bytes"), -1);
  h.disk().capacity = 100'000;
  h.run_for(3'000);
  EXPECT_GT(of_channel("retained_bytes"), 8 * 1'500);
  EXPECT_EQ(of_channel("delayed_retained_bytes") / 1'500, 4);
}

TEST(BacklogSeries, OnlyTheWorstChannelsAreNamed) {
  std::vector<queue::TopicStats> topics(1);
  topics[0].name = "t";
  for (std::uint64_t i = 0; i < 30; ++i) {
    queue::ChannelStats& channel = topics[0].channels.emplace_back();
    channel.name = std::to_string(i);
    channel.retained_bytes = 200 + i * 7 % 30;
    channel.blocked_by_ack_window = true;
  }
  std::string text;
  MetricsText out(text);
  broker::put_backlog_metrics(out, topics, 1'000);
  EXPECT_EQ(sample_in(text, "blocked_channels"), 30);
  for (std::int64_t i = 0; i < 30; ++i) {
    const std::string labels = R"({topic="t",channel=")" + std::to_string(i) + "\"}";
    EXPECT_EQ(sample_in(text, "channel_retained_bytes" + labels), i * 7 % 30 >= 20 ? 200 + i * 7 % 30 : -1);
    EXPECT_EQ(sample_in(text, "channel_blocked" + labels), i < 10 ? 1 : -1);
  }
}

}  // namespace
}  // namespace rq::sim
