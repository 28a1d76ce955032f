// The size limit of a Topic, with every operation that meets it.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kFull = "E_THROTTLED PUB topic is full";

std::string limited(const char* more) { return std::string("[[topics]]\nname = 't'\nmax_backlog_bytes = 8000\n") + more; }

int fill(DeclaredBroker& b, const char* topic = "t") {
  int count = 0;
  while (count < 100 && b.h.publish(topic, DeclaredBroker::body(count + 1)) == "OK") ++count;
  return count;
}

class SizeLimit : public testing::TestWithParam<std::uint64_t> {};

TEST_P(SizeLimit, AFullTopicRefusesUntilItsSlowestChannelGoesOnAndOthersAreNotAffected) {
  DeclaredBroker b(limited("channels = ['fast', 'slow']"), GetParam());
  const int count = fill(b);
  EXPECT_GE(b.topic("t").declared->backlog_bytes, 8'000u);
  EXPECT_LT(b.topic("t").declared->backlog_bytes, 8'400u);
  EXPECT_EQ(b.consume("t", "fast"), "1-" + std::to_string(count));
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(100);
  Client& producer = b.h.connect();
  producer.pub("t", "refused");
  producer.pub("other", "1");
  EXPECT_EQ(producer.answer().payload, kFull);
  EXPECT_EQ(producer.answer().payload, "OK");
  EXPECT_EQ(result_of(b.h.http("POST", "/pub?topic=t", "refused")), "429 E_THROTTLED");
  EXPECT_EQ(b.h.http("GET", "/v1/health").status, 200);
  EXPECT_NE(b.h.http("GET", "/metrics").body.find("rustqueue_topic_limit_refused_total{topic=\"t\"} 2\n"), std::string::npos);
  EXPECT_EQ(b.consume("t", "slow"), "1-" + std::to_string(count));
  EXPECT_EQ(b.topic("t").declared->backlog_bytes, 0u);
  EXPECT_EQ(fill(b), count);
}

TEST_P(SizeLimit, EmptyingOrARaisedLimitMakesRoomAndOneLargeMessageFits) {
  DeclaredBroker b(limited(""), GetParam());
  EXPECT_EQ(b.h.publish("t", std::string(20'000, 'x')), "OK");
  EXPECT_EQ(b.h.publish("t", "1"), kFull);
  EXPECT_EQ(b.post("/topic/empty?topic=t"), "200");
  EXPECT_EQ(b.logged("info messages_discarded action=empty topic=t messages=1"), 1u);
  EXPECT_GT(fill(b), 20);
  b.rewrite("[[topics]]\nname = 't'\nmax_backlog_bytes = 16000");
  EXPECT_GT(fill(b), 20);
}

TEST_P(SizeLimit, DropOldestBoundsTheDiskAndKeepsTheNewestWithAndWithoutAChannel) {
  for (const char* more : {"overflow = 'drop_oldest'", "overflow = 'drop_oldest'\nchannels = ['c']"}) {
    DeclaredBroker b(limited(more), GetParam(), [](broker::Config& c) { c.queue.bootstrap_retention_seconds = 90; });
    EXPECT_EQ(b.post("/topic/create?topic=t"), "200");
    EXPECT_EQ(b.post("/topic/pause?topic=t"), "200");
    b.publish("t", 1, 300);
    b.h.run_for(100);
    const wire::TopicCounts row = b.topic("t");
    EXPECT_LE(row.declared->backlog_bytes, 8'000u) << more;
    EXPECT_GT(row.declared->backlog_bytes, 6'700u) << more;
    EXPECT_LT(row.segment_bytes, row.declared->backlog_bytes + 1'000) << more;
    EXPECT_EQ(b.logged("topic_overflow"), 1u);
    b.h.power_loss();
    ASSERT_TRUE(b.h.start());
    EXPECT_EQ(b.logged("storage_damage"), 0u);
    EXPECT_EQ(b.post("/topic/unpause?topic=t"), "200");
    EXPECT_EQ(b.consume("t", "c"), std::to_string(row.declared->dropped_messages + 1) + "-300");
  }
}

TEST_P(SizeLimit, TheNewestPublishIsNeverDropped) {
  DeclaredBroker b(limited("overflow = 'drop_oldest'\nchannels = ['c']"), GetParam());
  for (const char* number : {"1", "2"}) EXPECT_EQ(b.h.publish("t", number + std::string(20'000, '.')), "OK");
  EXPECT_EQ(b.consume("t", "c"), "2");
}

TEST_P(SizeLimit, ARedriveGetsAFullTopicWithFullDeadLettersGoingAgain) {
  DeclaredBroker b(
      limited("channels = [{name = 'c', max_deliveries = 1}]\n[[topics]]\nname = 't.c.DLQ'\nmax_backlog_bytes = 100"),
      GetParam());
  Client& consumer = b.h.consumer("t", "c");
  for (const int number : {1, 2}) {
    b.publish("t", number, number);
    while (const std::optional<Message> message = consumer.message(1'000)) consumer.req(message->id, 0);
  }
  consumer.close();
  EXPECT_EQ(b.topic("t.c.DLQ").message_count, 1u);
  EXPECT_EQ(b.topic("t").channels.at(0).depth, 1u);
  EXPECT_GE(b.logged("has reached its size limit"), 1u);
  fill(b);
  EXPECT_EQ(b.post("/v1/dead-letters/redrive?topic=t&channel=c"), "200");
  b.h.run_for(2'000);
  EXPECT_EQ(b.logged("messages=1 refused=1"), 1u);
  b.consume("t", "c");
  EXPECT_EQ(b.topic("t").channels.at(0).depth, 0u);
  EXPECT_EQ(b.consume("t.c.DLQ", "d"), "");
  b.publish("t", 3, 3);
}

TEST_P(SizeLimit, ANewLimitCountsMessagesAndDropsNothingBeforeAPublish) {
  for (const bool finished : {false, true}) {
    DeclaredBroker b("", GetParam(), [](broker::Config& c) { c.storage.max_segment_bytes = 100 << 20; });
    b.publish("t", 1, 100);
    if (finished) b.consume("t", "c");
    b.publish("t", 101, 103);
    b.rewrite(limited("overflow = 'drop_oldest'"));
    EXPECT_EQ(b.topic("t").declared->dropped_messages, 0u);
    b.publish("t", 104, 104);
    b.h.run_for(100);
    EXPECT_EQ(b.consume("t", "c"), finished ? "101-104" : "80-104");  // 25 messages of 272 bytes fit seven eighths.
  }
}

TEST_P(SizeLimit, WhatIsFinishedBehindADelayCountsOnlyBelowLevel3) {
  DeclaredBroker b(limited("keep_finished_seconds = '24h'\nchannels = ['c']"), GetParam());
  b.post("/pub?topic=t&defer=3000000", "later");
  const int count = fill(b);
  b.consume("t", "c");
  EXPECT_EQ(b.topic("t").declared->backlog_bytes == 77, GetParam() == 3);
  EXPECT_EQ(b.topic("t").declared->counts_from_position == 1, GetParam() < 3);
  EXPECT_EQ(fill(b), GetParam() == 3 ? count : 0);
}

TEST_P(SizeLimit, ARedriveStopsAtThreeQuartersAndSaysHowManyItMoved) {
  DeclaredBroker b(limited("overflow = 'drop_oldest'\nchannels = ['c', 'other']\n[[topics]]\nname = 't.c.DLQ'"), GetParam(),
                   [](broker::Config& c) { c.storage.max_segment_bytes = 100 << 20; });
  b.publish("t", 1, 10);
  b.publish("t.c.DLQ", 11, 100);
  const boost::json::value answer = json_of(b.h.http("POST", "/v1/dead-letters/redrive?topic=t&channel=c"));
  EXPECT_TRUE(answer.at("moved") == 14 && answer.at("remaining") == 76 && answer.at("stopped") == "topic is full") << answer;
  EXPECT_EQ(b.post("/v1/dead-letters/redrive?topic=t&channel=c"), "429 E_THROTTLED");
  EXPECT_EQ(b.consume("t", "other"), "1-10");
  EXPECT_EQ(b.consume("t", "c"), "1-24");
}

TEST(TopicLimit, AMoveToTheDeadLettersNamesTheKey) {
  DeclaredBroker b(limited("channels = ['c']"), 3, [](broker::Config& c) { c.queue.max_topics = 1; });
  b.publish("t", 1, 1);
  Client& consumer = b.h.connect();
  consumer.sub("t", "c");
  consumer.rdy(1);
  const std::string id = consumer.message(1'000).value().id;
  const std::string answer = b.h.http("POST", "/v1/dead-letters/move?topic=t&channel=c&id=" + id).body;
  EXPECT_NE(answer.find("queue.max_topics"), std::string::npos) << answer;
}

// Each gap is in a segment of its own, and no metadata page stays in the cache.
TEST(SizeLimitAfterAStart, ALongCountHoldsUpNoPublishAndEndsExact) {
  DeclaredBroker b("[[topics]]\nname = 't'\nmax_backlog_bytes = 60000\nkeep_finished_seconds = '1h'\nchannels = ['c']", 3,
                   [](broker::Config& c) { c.storage.message_index_cache_bytes = 70'000; });
  for (int gap = 1; gap <= 400; ++gap) {
    b.publish("t", 1, 3);
    b.post("/pub?topic=t&defer=3000000", "later");
    if (gap % 20 == 0) b.consume("t", "c");
  }
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(100);
  b.publish("t", 1, 1);
  EXPECT_LT(b.h.broker().engine().metrics().metadata_reads, 200u);
  b.h.run_for(5'000);
  EXPECT_EQ(b.topic("t").declared->backlog_bytes, 400 * 77 + 272u);
}

INSTANTIATE_TEST_SUITE_P(Levels, SizeLimit, testing::Values(1, 2, 3));

}  // namespace
}  // namespace rq::sim
