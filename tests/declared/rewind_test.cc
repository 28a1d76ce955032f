// The history of finished messages, and rewinds into it.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kHistory = "[[topics]]\nname = 't'\nkeep_finished_seconds = '1h'\nchannels = ['c', 'other']\n";

// Messages 1 to 20 come before `middle_ms`, and 21 to 40 behind it. Both Channels have finished all of them.
struct History : DeclaredBroker {
  explicit History(std::uint64_t level, const BrokerHarness::Tweak& tweak = {}) : DeclaredBroker(kHistory, level, tweak) {
    publish("t", 1, 20);
    h.run_for(2'000);
    middle_ms = wall_ms();
    publish("t", 21, 40);
    for (const char* channel : {"c", "other"}) EXPECT_EQ(consume("t", channel), "1-40");
    h.run_for(12'000);
  }
  static std::string target(std::int64_t since_ms, const std::string& more = "&channel=c") {
    return "/v1/channels/rewind?topic=t&since_ms=" + std::to_string(since_ms) + more;
  }
  wire::Rewound rewind(std::int64_t since_ms, const std::string& more = "&channel=c") {
    const HttpReply reply = h.http("POST", target(since_ms, more));
    EXPECT_EQ(reply.status, 200) << reply.body;
    return wire::read_object<wire::Rewound>(bytes_of(reply.body)).value_or(wire::Rewound{});
  }
  std::int64_t middle_ms = 0;
};

class Rewinding : public testing::TestWithParam<std::uint64_t> {};

TEST_P(Rewinding, OneChannelGetsExactlyTheMessagesSinceThenAndItsConsumersAreClosed) {
  History b(GetParam());
  Client& connected = b.h.consumer("t", "c", 0);
  const wire::Rewound preview = b.rewind(b.middle_ms, "&channel=c&dry_run=true");
  EXPECT_EQ(std::tuple(preview.messages, preview.finished, preview.depth, preview.complete), std::tuple(20, 20, 20, true));
  EXPECT_EQ(preview.reached_ms, static_cast<std::uint64_t>(b.middle_ms));
  EXPECT_FALSE(connected.closed());
  EXPECT_EQ(b.topic("t").channels.at(0).depth, 0u);
  EXPECT_EQ(wire::json_of(b.rewind(b.middle_ms)), wire::json_of(preview));
  EXPECT_TRUE(connected.wait_closed());
  b.h.process().wall_offset_ns += 3'600 * kSecond;  // Only the Channel's floor keeps the range now.
  b.h.run_for(12'000);
  EXPECT_EQ(b.topic("t").channels.at(0).message_count, 40u);
  EXPECT_EQ(b.consume("t", "c"), "21-40");
  EXPECT_EQ(b.consume("t", "other"), "");
}

TEST_P(Rewinding, OlderMessagesStayFinishedAlthoughTheyAreNotSyncedYet) {
  DeclaredBroker b(kHistory, GetParam(), [](broker::Config& config) {
    config.queue.publish_ack_mode = queue::AckMode::nsq_relaxed;
    config.queue.relaxed_sync_interval_ms = 60'000;
    config.storage.max_segment_bytes = 1'000'000;
  });
  b.publish("t", 1, 3);
  b.h.run_for(100);
  const std::int64_t middle_ms = b.wall_ms();
  b.publish("t", 4, 6);
  EXPECT_EQ(b.consume("t", "c"), "1-6");
  EXPECT_EQ(b.h.http("POST", History::target(middle_ms)).status, 200);
  EXPECT_EQ(b.consume("t", "c"), "4-6");
}

TEST_P(Rewinding, OlderUnfinishedMessagesAndAPauseStay) {
  History b(GetParam());
  b.rewind(0);
  Client& consumer = b.h.consumer("t", "c", 100);
  while (const std::optional<Message> message = consumer.message(1'000))
    if (std::stoi(message->body) != 5) consumer.fin(message->id);
  EXPECT_EQ(b.post("/channel/pause?topic=t&channel=c"), "200");
  EXPECT_EQ(b.rewind(b.middle_ms).depth, 21u);
  b.h.power_loss();
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.consume("t", "c"), "");
  EXPECT_EQ(b.post("/channel/unpause?topic=t&channel=c"), "200");
  EXPECT_EQ(b.consume("t", "c"), "5,21-40");
}

TEST_P(Rewinding, APowerLossAtAnyStepLeavesTheOldStateOrTheNewOne) {
  std::set<std::string> seen;
  for (int steps = 1;; ++steps) {
    History b(GetParam());
    const bool lost = b.lose_power_in(History::target(b.middle_ms), steps);
    const std::string delivered = b.consume("t", "c");
    seen.insert(delivered);
    if (lost) continue;
    EXPECT_EQ(delivered, "21-40");
    break;
  }
  EXPECT_EQ(seen, (std::set<std::string>{"", "21-40"}));
}

TEST_P(Rewinding, ANewChannelStartsAtATimeOnlyIfAskedAndNeverSkipsAnUnroutedBacklog) {
  History b(GetParam());
  EXPECT_EQ(b.post(History::target(0, "&channel=new")), "404 CHANNEL_NOT_FOUND");
  EXPECT_TRUE(b.rewind(b.middle_ms, "&channel=new&create=true").created);
  EXPECT_EQ(b.consume("t", "new"), "21-40");
  EXPECT_EQ(b.consume("t", "plain"), "");
  b.publish("unrouted", 1, 3);
  b.h.run_for(5'000);
  EXPECT_EQ(b.post("/v1/channels/rewind?topic=unrouted&channel=c&create=true&since_ms=" + std::to_string(b.wall_ms())), "200");
  EXPECT_EQ(b.consume("unrouted", "c"), "1-3");
}

TEST_P(Rewinding, ItSaysHowFarItReachedAndATtlWins) {
  History b(GetParam());
  EXPECT_LT(b.topic("t").declared->rewindable_since_ms, static_cast<std::uint64_t>(b.middle_ms));
  const std::int64_t ttl = (b.wall_ms() - b.middle_ms) / 1'000 + 2;
  EXPECT_EQ(b.post("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=" + std::to_string(ttl)), "200");
  EXPECT_EQ(b.post("/v1/topics/policy?topic=t&delivery_mode=RELIABLE"), "200");
  const wire::Rewound result = b.rewind(b.middle_ms - 60'000);
  EXPECT_FALSE(result.complete);
  EXPECT_GE(result.reached_ms, static_cast<std::uint64_t>(b.middle_ms));
  EXPECT_EQ(b.consume("t", "c"), "21-40");
}

TEST_P(Rewinding, AClockThatWentBackDoesNotMakeItReachMessagesThatAreGone) {
  History b(GetParam());
  b.h.process().wall_offset_ns += 3'600 * kSecond;
  b.h.run_for(16'000);
  b.h.process().wall_offset_ns -= 7'200 * kSecond;
  const wire::Rewound result = b.rewind(b.wall_ms() - 1'000);
  EXPECT_EQ(std::tuple(result.messages, result.complete), std::tuple(0, false));
  EXPECT_GE(result.reached_ms, static_cast<std::uint64_t>(b.middle_ms));
}

TEST_P(Rewinding, HistoryEndsWithItsTime) {
  History aged(GetParam());
  aged.h.process().wall_offset_ns += 3'600 * kSecond;
  aged.h.run_for(16'000);
  EXPECT_EQ(aged.topic("t").message_count, 0u);
}

TEST_P(Rewinding, ADrainNeitherDeletesTheHistoryNorWaitsForIt) {
  History b(GetParam());
  b.publish("t", 41, 42);
  EXPECT_EQ(b.consume("t", "c"), "41-42");
  EXPECT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
  EXPECT_EQ(b.post(History::target(0)), "503 E_DRAINING");
  b.h.run_for(400'000);
  const auto get = [&](const char* target) { return json_of(b.h.http("GET", target)).as_object(); };
  EXPECT_EQ(get("/v1/drain").at("drained"), false);
  EXPECT_EQ(get("/v1/drain").at("replay_only_messages"), 40);
  EXPECT_FALSE(get("/v1/registry/head").contains("drained"));
  EXPECT_EQ(get("/v1/registry").at("stored_messages"), 2);

  EXPECT_EQ(b.consume("t", "other"), "41-42");
  b.h.run_for(2'000);
  const boost::json::object state = get("/v1/drain");
  EXPECT_TRUE(state.at("drained").as_bool() && state.at("empty").as_bool() && state.at("holding").as_array().empty());
  EXPECT_EQ(state.at("stored_messages"), 42);
  EXPECT_EQ(get("/v1/registry/head").at("drained"), true);
  EXPECT_EQ(get("/v1/registry").at("stored_messages"), 0) << "the operator's hand-over waits for this";

  EXPECT_EQ(b.post("/v1/drain", R"({"enabled":false})"), "200");
  EXPECT_EQ(b.rewind(0).messages, 42u);
  EXPECT_EQ(b.consume("t", "c"), "1-42");
}

TEST_P(Rewinding, ADrainStillWaitsForTheBootstrapWindow) {
  History b(GetParam(), [](broker::Config& config) { config.queue.bootstrap_retention_seconds = 90; });
  EXPECT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
  EXPECT_EQ(wire::read_drain(b.h.http("GET", "/v1/drain").body).value().holding,
            "t: 40 (consumed, and kept until the bootstrap window ends)");
  b.h.run_for(90'000);
  EXPECT_TRUE(wire::read_drain(b.h.http("GET", "/v1/drain").body).value().drained);
}

// After a start without an answer of discovery, a new Channel reaches back an hour.
TEST_P(Rewinding, AChannelThatWasHandedOverReturnsWithoutTheHistoryAfterAPowerLossAtAnyStep) {
  for (int steps = 1, lost = 1; lost != 0; ++steps) {
    History b(GetParam(), [](broker::Config& config) { config.node.discovery_urls = {"127.0.0.1:4161"}; });
    EXPECT_EQ(b.post("/channel/create?topic=t&channel=undeclared"), "200");
    EXPECT_EQ(b.consume("t", "undeclared"), "1-40");
    b.h.run_for(2'000);
    b.h.broker().engine().follow_owners({true, b.h.now(), {}}, {b.h.now(), b.h.process().host()->clock.wall()});
    EXPECT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
    const std::string tail(json_of(b.h.http("GET", "/v1/stats")).at("tail").as_string());
    lost = b.lose_power_in("/channel/delete?topic=t&channel=undeclared&if_tail=" + tail, steps);
    b.publish("t", 41, 41);
    EXPECT_EQ(b.consume("t", "undeclared"), "41") << steps;
    EXPECT_EQ(b.rewind(0, "&channel=undeclared").messages, 41u) << steps;
  }
}

TEST_P(Rewinding, HistoryGoesBeforeAnyMessageIsEvicted) {
  History b(GetParam(), [](broker::Config& c) {
    c.storage.protective_eviction_enabled = true;
    c.storage.disk_pressure_grace_seconds = 0;
  });
  b.publish("unfinished", 1, 10);
  b.h.disk().claims_full = true;
  ASSERT_TRUE(b.h.run_until([&] { return b.logged("warn eviction") > 0; }, 30'000));
  EXPECT_EQ(b.topic("t").message_count, 0u);
  EXPECT_EQ(b.logged("eviction topic=t "), 0u);
  EXPECT_GE(b.logged("history_released"), 1u);
}

TEST_P(Rewinding, TheCopiesOfARedriveStayWithTheirChannel) {
  History b(GetParam());
  b.publish("t", 41, 41);
  const std::string id = b.h.consumer("t", "other").message()->id;
  EXPECT_EQ(b.post("/v1/dead-letters/move?topic=t&channel=other&id=" + id), "200");
  EXPECT_EQ(b.post("/v1/dead-letters/redrive?topic=t&channel=other"), "200");
  EXPECT_EQ(b.post("/channel/empty?topic=t&channel=other"), "200");
  b.h.power_loss();
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.rewind(b.middle_ms).messages, 21u);
  EXPECT_EQ(b.consume("t", "c"), "21-41");
  EXPECT_EQ(b.rewind(b.middle_ms, "&channel=other").messages, 22u);
  EXPECT_EQ(b.consume("t", "other"), "21-41,41");
}

INSTANTIATE_TEST_SUITE_P(Levels, Rewinding, testing::Values(1, 3));

TEST(Rewind, ItStaysAboveTheHolesOfACompaction) {
  DeclaredBroker b("", 3);
  Client& producer = b.h.connect();
  producer.dpub("t", 3'000'000, DeclaredBroker::body(0));
  ASSERT_EQ(producer.answer().payload, "OK");
  b.publish("t", 1, 40);
  EXPECT_EQ(b.consume("t", "c"), "1-40");
  b.h.run_for(12'000);
  ASSERT_GT(b.h.broker().engine().metrics().compactions, 0u);
  const boost::json::value result = json_of(b.h.http("POST", History::target(0)));
  EXPECT_FALSE(result.at("complete").as_bool());
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.consume("t", "c"), std::to_string(41 - result.at("messages").as_int64()) + "-40");
  EXPECT_EQ(b.topic("t").channels.at(0).depth, 1u);
}

TEST(Rewind, ItWarnsOfTheSizeLimitAndOfTheAgeOfDeadLetters) {
  History b(1);
  b.h.config().queue.message_retention_seconds = 5;
  b.h.disk().put("topics.toml", std::string(kHistory) + "max_backlog_bytes = 5000");
  ASSERT_TRUE(b.h.restart());
  const wire::Rewound result = b.rewind(0, "&channel=c&dry_run=true");
  EXPECT_TRUE(result.beyond_retention);
  EXPECT_GT(result.backlog_bytes, result.max_backlog_bytes);
}

TEST(Rewind, BadArgumentsChangeNothing) {
  History b(1);
  for (const char* query : {"topic=t&channel=c", "topic=t&channel=c&since_ms=1700000000", "topic=t&channel=c&since_ms=2h",
                            "topic=t&channel=c&since_ms=0&dryrun=true", "topic=t&channel=c&since_ms=0&dry_run=1"})
    EXPECT_EQ(b.post(std::string("/v1/channels/rewind?") + query), "400 E_BAD_ARGUMENT") << query;
  EXPECT_EQ(b.post(History::target(0), R"({"dry_run":true})"), "400 E_BAD_ARGUMENT");
  EXPECT_EQ(b.post(History::target(0, "&channel=c%23ephemeral")), "400 INVALID_ARG_CHANNEL");
  EXPECT_EQ(b.post("/v1/channels/rewind?topic=none&channel=c&since_ms=0&create=true"), "404 TOPIC_NOT_FOUND");
  EXPECT_EQ(b.consume("t", "c"), "");
}

}  // namespace
}  // namespace rq::sim
