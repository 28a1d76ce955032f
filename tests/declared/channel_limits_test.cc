// A Channel's rate and max_running at one Broker. sim/drills/channel_limits.cc checks their bounds under load.
#include "core/wire/topic_merge.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

std::string limited_file(const std::string& limits) {
  return "[[topics]]\nname = 't'\nhome = 1\nchannels = [{ name = 'c'" + limits + " }, { name = 'free' }]\n";
}

void admit_http_workers(broker::Config& config) { config.queue.http_consumers = true; }

TEST(ChannelLimits, ARetryCountsAgainstTheRate) {
  DeclaredBroker b(limited_file(", rate = '6/m'"));
  b.publish("t", 1, 1);
  Client& consumer = b.h.consumer("t", "c", 10);
  consumer.req(consumer.message().value().id, 0);
  EXPECT_FALSE(consumer.message(9'500));
  EXPECT_EQ(consumer.message(600).value().attempts, 2);
}

TEST(ChannelLimits, OtherChannelsOfTheTopicAreNotLimited) {
  DeclaredBroker b(limited_file(", rate = '1/h', max_running = 1"));
  b.publish("t", 1, 5);
  EXPECT_EQ(b.consume("t", "c"), "1");
  EXPECT_EQ(b.consume("t", "free"), "1-5");
}

TEST(ChannelLimits, AReloadKeepsThePaceAndAHigherLimitAppliesAtOnce) {
  DeclaredBroker b(limited_file(", rate = '1/h'"));
  b.publish("t", 1, 9);
  Client& consumer = b.h.consumer("t", "c", 10);
  b.rewrite(limited_file(", rate = '1/h', max_deliveries = 3"));
  EXPECT_EQ(consumer.messages().size(), 1u);
  b.rewrite(limited_file(", max_running = 4"));
  EXPECT_EQ(consumer.messages().size(), 4u);
  b.rewrite(limited_file(""));
  EXPECT_EQ(consumer.messages().size(), 9u);
}

TEST(ChannelLimits, ASlotIsFreeWhenItsLeaseEnds) {
  DeclaredBroker b(limited_file(", max_running = 1"));
  b.publish("t", 1, 2);
  Client& hung = b.h.consumer("t", "c", 5, R"({"msg_timeout":2000})");
  ASSERT_TRUE(hung.message());
  hung.rdy(0);
  Client& other = b.h.consumer("t", "c", 5);
  EXPECT_FALSE(other.message(1'500));
  EXPECT_TRUE(other.message(1'000));
  EXPECT_FALSE(other.message(1'000));
}

TEST(ChannelLimits, ConsumersShareTheSlotsThatAnUnpauseOffers) {
  // With one segment, all four messages are ready at once. Otherwise they come as the pages of the index are read.
  DeclaredBroker b(limited_file(", max_running = 4"), 1, [](broker::Config& c) { c.storage.max_segment_bytes = 1 << 20; });
  b.publish("t", 1, 20);
  ASSERT_EQ(b.post("/channel/pause?topic=t&channel=c"), "200");
  Client &first = b.h.consumer("t", "c", 10), &second = b.h.consumer("t", "c", 10);
  b.h.run_for(100);
  b.post("/channel/unpause?topic=t&channel=c");
  b.h.run_for(100);
  EXPECT_EQ(first.messages().size(), 2u);
  EXPECT_EQ(second.messages().size(), 2u);
}

TEST(ChannelLimits, AWorkerIsToldOnlyOfJobsThatMayStart) {
  DeclaredBroker b(limited_file(", max_running = 3"), 3, admit_http_workers);
  b.publish("t", 1, 9);
  EXPECT_EQ(b.h.http("GET", "/v1/waiting?topic=t&channel=c&wait=0").body, R"({"waiting":3})");
  EXPECT_EQ(b.h.http("POST", "/v1/receive?topic=t&channel=c&wait=0").header("x-rustqueue-waiting"), "2");
  EXPECT_EQ(b.h.http("POST", "/v1/receive?topic=t&channel=c&wait=0&max=9").header("x-rustqueue-waiting"), "0");
  const Instant asked_at = b.h.now();
  EXPECT_EQ(b.h.http("POST", "/v1/receive?topic=t&channel=c&wait=0").status, 204);
  EXPECT_LT(b.h.now() - asked_at, 100 * kMillisecond);
}

TEST(ChannelLimits, TheStatisticsNameTheLimitWhileJobsWaitBehindIt) {
  DeclaredBroker b(limited_file(", rate = '600 / minute', max_running = 2"));
  const auto has_metric = [&](const std::string& name, const std::string& value) {
    const std::string line = "\nrustqueue_channel_" + name + R"({topic="t",channel="c"} )" + value + "\n";
    return b.h.http("GET", "/metrics").body.find(line) != std::string::npos;
  };
  b.publish("t", 1, 2);
  b.h.consumer("t", "c", 10);
  b.h.run_for(5'000);
  const wire::TopicCounts topic = b.topic("t");
  EXPECT_EQ(topic.declared->home, 1u);
  EXPECT_EQ(topic.channels.at(0).rate, "600/m");
  EXPECT_EQ(topic.channels.at(0).max_running, 2u);
  EXPECT_EQ(topic.channels.at(0).limited_by, "");
  b.publish("t", 3, 3);
  b.h.run_for(5'000);
  EXPECT_EQ(b.topic("t").channels.at(0).limited_by, "max_running");
  EXPECT_TRUE(has_metric("limited", "1"));
  EXPECT_TRUE(has_metric("max_running", "2"));
  EXPECT_TRUE(has_metric("max_deliveries_per_hour", "36000"));
  b.post("/channel/pause?topic=t&channel=c");
  EXPECT_EQ(b.topic("t").channels.at(0).limited_by, "");
}

// After a move, the old home still has the larger backlog, but only the new one publishes ticks.
TEST(ChannelLimits, MergedStatisticsTakeLimitsAndTicksFromAnyOwner) {
  std::vector<wire::TopicCounts> old_home(1), new_home(1);
  for (wire::TopicCounts* topic : {&old_home[0], &new_home[0]}) {
    topic->name = "t";
    topic->channels.emplace_back().name = "c";
  }
  old_home[0].declared = {.entry = "t", .backlog_bytes = 900};
  new_home[0].declared = {.entry = "t", .home = 2, .schedule = "@daily", .next_tick_at_ms = 7, .last_timestamp_ms = 5};
  new_home[0].channels[0].rate = "5/s";
  new_home[0].channels[0].max_running = 3;
  old_home[0].channels[0].limited_by = "rate";
  std::vector<wire::Part> parts{{"a", &old_home}, {"b", &new_home}};
  for (int order = 0; order < 2; ++order, std::ranges::reverse(parts)) {
    const wire::MergedTopic merged = wire::merge_by_topic(parts).at(0);
    EXPECT_EQ(merged.declared->home, 2u);
    EXPECT_EQ(merged.declared->schedule, "@daily");
    EXPECT_EQ(merged.declared->next_tick_at_ms, 7u);
    EXPECT_EQ(merged.declared->last_timestamp_ms, 5u);
    EXPECT_EQ(merged.channels.at(0).rate, "5/s");
    EXPECT_EQ(merged.channels.at(0).max_running, 3u);
    EXPECT_EQ(merged.channels.at(0).limited_by, "rate");
  }
}

}  // namespace
}  // namespace rq::sim
