// The Broker reads its topics file, creates what it declares, and refuses what contradicts it.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kOrders = R"(
[[topics]]
name = "orders"
ttl_seconds = "1h"
channels = ["audit", "billing"]
[[topics]]
name = "logs.*"
channels = ["archive", "search"]
)";

TEST(DeclaredNames, ExactTopicsAreCreatedAndAPrefixGivesItsChannelsBeforeTheFirstOk) {
  DeclaredBroker b(kOrders);
  b.h.run_for(1'000);
  EXPECT_EQ(b.channels("orders"), (Bodies{"audit", "billing"}));
  EXPECT_EQ(b.topic("orders").policy, DeliveryPolicy::of_ttl(3'600));
  EXPECT_TRUE(b.topic("orders").channels.at(0).declared);
  b.h.disk().faults.latency_ns_min = b.h.disk().faults.latency_ns_max = 20 * kMillisecond;
  b.publish("logs.web", 1, 1);
  EXPECT_TRUE(b.h.broker().engine().has_channel("logs.web", "search"));
  EXPECT_EQ(b.topic("logs.web").declared->entry, "logs.*");
  b.plant("publish_before_declared_channels");
  b.publish("logs.db", 1, 1);
  EXPECT_FALSE(b.h.broker().engine().has_channel("logs.db", "search"));
}

TEST(DeclaredNames, WhatContradictsTheFileIsRefusedAndEverythingElseWorks) {
  DeclaredBroker b(kOrders);
  b.publish("orders", 1, 2);
  b.publish("logs.web", 1, 2);
  for (const char* target :
       {"/topic/delete?topic=orders", "/channel/delete?topic=orders&channel=audit",
        "/channel/delete?topic=logs.web&channel=search", "/v1/topics/policy?topic=orders&delivery_mode=RELIABLE"})
    EXPECT_EQ(b.post(target), "409 E_DECLARED") << target;
  for (const char* target : {"/v1/topics/policy?topic=orders&delivery_mode=TTL_DISCARD&message_ttl_seconds=3600",
                             "/channel/create?topic=orders&channel=x", "/channel/delete?topic=orders&channel=x",
                             "/channel/empty?topic=orders&channel=audit", "/topic/pause?topic=orders",
                             "/topic/unpause?topic=orders", "/topic/delete?topic=logs.web"})
    EXPECT_EQ(b.post(target), "200") << target;
  b.h.run_for(10'000);
  EXPECT_EQ(b.topic("logs.web").name, "");
  EXPECT_EQ(b.consume("orders", "billing"), "1-2");

  b.rewrite("");
  EXPECT_EQ(b.channels("orders"), (Bodies{"audit", "billing"})) << "removing an entry deletes nothing";
  EXPECT_EQ(b.topic("orders").policy, DeliveryPolicy{});
  EXPECT_EQ(b.post("/topic/delete?topic=orders"), "200");
}

TEST(DeclaredNames, AFenceHoldsTheCreationBackAndAManagedDeletionLeavesNoTrace) {
  DeclaredBroker b(kOrders, 1, [](broker::Config& c) { c.security.console_management_enabled = true; });
  const std::string until = std::to_string(b.wall_ms() + 20'000);
  ASSERT_EQ(b.post("/v1/manage/fences/sync",
                   R"({"revision":"1","topics":{},"channels":[{"topic":"orders","channel":"audit","until_ms":)" + until + "}]}"),
            "200");
  b.h.run_for(6'000);
  EXPECT_EQ(b.channels("orders"), Bodies{"billing"});
  EXPECT_EQ(b.post("/v1/manage/topics/delete", R"({"operation_id":"0123456789abcdef","topic":"orders","expected_revision":)" +
                                                   std::to_string(b.h.broker().engine().registry_revision()) +
                                                   R"(,"tombstone_until_ms":)" + until + "}"),
            "409 E_DECLARED");
  b.publish("orders", 1, 3);
  b.h.run_for(20'000);
  EXPECT_EQ(b.channels("orders"), (Bodies{"audit", "billing"}));
}

TEST(DeclaredNames, TheHandOverDeletesAChannelAndItReturnsWhenTheDrainEnds) {
  DeclaredBroker b(kOrders);
  b.h.run_for(1'000);
  ASSERT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
  const std::string tail(json_of(b.h.http("GET", "/v1/stats")).at("tail").as_string());
  EXPECT_EQ(b.post("/channel/delete?topic=orders&channel=audit&if_tail=" + tail), "200");
  b.rewrite(std::string(kOrders) + "[[topics]]\nname = 'new'");
  b.h.run_for(20'000);
  EXPECT_EQ(b.channels("orders"), Bodies{"billing"});
  EXPECT_EQ(b.topic("new").name, "");
  ASSERT_EQ(b.post("/v1/drain", R"({"enabled":false})"), "200");
  b.publish("orders", 1, 1);
  EXPECT_EQ(b.consume("orders", "audit"), "1");
  EXPECT_EQ(b.topic("new").name, "new");
}

TEST(DeclaredNames, ADeadLetterOfADrainingBrokerBringsAHandedOverChannelBackUntilTheNextHandOver) {
  DeclaredBroker b(
      "[[topics]]\nname = 't'\nchannels = [{name = 'c', max_deliveries = 1}]\n"
      "[[topics]]\nname = 't.c.DLQ'\nchannels = ['review']");
  const auto hand_over = [&] {
    const std::string tail(json_of(b.h.http("GET", "/v1/stats")).at("tail").as_string());
    EXPECT_EQ(b.post("/channel/delete?topic=t.c.DLQ&channel=review&if_tail=" + tail), "200");
    b.h.run_for(10'000);
    EXPECT_EQ(b.channels("t.c.DLQ"), Bodies{});
  };
  b.h.run_for(1'000);
  b.publish("t", 1, 1);
  Client& consumer = b.h.consumer("t", "c");
  const std::optional<Message> held = consumer.message(1'000);
  ASSERT_TRUE(held);
  ASSERT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
  hand_over();

  consumer.req(held->id, 0);
  b.h.run_for(10'000);
  ASSERT_EQ(b.channels("t.c.DLQ"), Bodies{"review"});
  EXPECT_EQ(b.topic("t.c.DLQ").channels.at(0).depth, 1u);
  EXPECT_EQ(b.post("/channel/empty?topic=t.c.DLQ&channel=review"), "200");
  hand_over();
}

// Returns whether both Channels have the whole backlog after a power loss at every step of their creation.
bool start_together(std::uint64_t level, const char* bug) {
  for (int steps = 1;; ++steps) {
    DeclaredBroker b("", level);
    if (bug != nullptr) b.plant(bug);
    b.publish("logs.web", 1, 12);
    EXPECT_EQ(b.post("/v1/drain", R"({"enabled":true})"), "200");
    b.rewrite(kOrders);
    b.h.broker().set_drain(false, false);
    const bool lost = b.lose_power_in("/topic/create?topic=logs.web", steps);
    if (b.consume("logs.web", "archive") != "1-12" || b.consume("logs.web", "search") != "1-12") return false;
    if (!lost) return steps > 5;
  }
}

TEST(DeclaredNames, ChannelsThatAreCreatedTogetherStartTogetherAcrossACrash) {
  EXPECT_TRUE(start_together(1, nullptr));
  EXPECT_TRUE(start_together(3, nullptr));
  EXPECT_FALSE(start_together(1, "declared_channels_start_apart"));
}

TEST(DeclaredNames, EachChannelHasItsOwnNumberOfDeliveries) {
  DeclaredBroker b(
      "[[topics]]\nname = 't'\nchannels = [{name = 'one', max_deliveries = 1}, {name = 'any', max_deliveries = 0}, 'usual']", 1,
      [](broker::Config& c) { c.queue.max_delivery_attempts = 4; });
  b.publish("t", 1, 1);
  for (const auto& [channel, expected] : {std::pair{"one", 1}, {"usual", 3}, {"any", 20}}) {
    Client& consumer = b.h.consumer("t", channel);
    int deliveries = 0;
    for (; deliveries < 20; ++deliveries) {
      const std::optional<Message> message = consumer.message(1'000);
      if (!message) break;
      consumer.req(message->id, 0);
    }
    EXPECT_EQ(deliveries, expected) << channel;
    EXPECT_EQ(b.topic("t." + std::string(channel) + ".DLQ").message_count, expected < 20 ? 1u : 0u) << channel;
  }
}

TEST(DeclaredFile, AnInvalidFileRefusesAStartAndIsIgnoredLater) {
  DeclaredBroker b(kOrders);
  const auto process = [&] { return json_of(b.h.http("GET", "/v1/capabilities")).at("process").as_object(); };
  const boost::json::value in_force = process().at("topics_crc32c");
  b.rewrite("[[topics]]\nname = 'orders'\noverflow = 1");
  b.h.run_for(10'000);
  EXPECT_EQ(b.logged("error topics_file_invalid"), 1u);
  EXPECT_NE(b.h.http("GET", "/metrics").body.find("\nrustqueue_topics_file_invalid 1\n"), std::string::npos);
  EXPECT_EQ(process().at("topics_crc32c"), in_force);
  EXPECT_TRUE(process().contains("topics_error"));
  EXPECT_EQ(b.post("/topic/delete?topic=orders"), "409 E_DECLARED");
  b.h.kill();
  EXPECT_EQ(b.h.start_expecting_refusal(),
            R"(topics file topics.toml: line 3: topics[0] "orders": overflow: expected refuse or drop_oldest, found 1)");
  b.h.disk().put("topics.toml", std::string((4 << 20) + 1, '\n'));
  EXPECT_EQ(b.h.start_expecting_refusal(), "topics file topics.toml: it is larger than the limit of 4 MiB");
}

TEST(DeclaredFile, ASlipLiftsNoLimit) {
  const std::string limited = "[[topics]]\nname = 't'\nhome = 1\nchannels = [{ name = 'c', max_running = 1 }]\n";
  for (const std::string slip :
       {"", "\n", "# rendered\n", "[[topics]]\nname = 't'\nhome = 1\nchannels = [{ name = 'c', max_runing = 1 }]"}) {
    DeclaredBroker b(limited, 4, [](broker::Config& config) { config.queue.http_consumers = true; });
    const auto receive = [&] { return b.h.http("POST", "/v1/receive?topic=t&channel=c&wait=0").status; };
    b.publish("t", 1, 3);
    EXPECT_EQ(receive(), 200);
    b.h.disk().put("topics.toml", slip);
    b.h.run_for(5'000);
    EXPECT_EQ(receive(), 204) << slip;
    EXPECT_EQ(b.logged("the last valid entries stay in force"), 1u) << slip;
    b.rewrite("topics = []");
    EXPECT_EQ(receive(), 200) << slip;
    b.h.kill();
    b.h.disk().put("topics.toml", slip);
    EXPECT_TRUE(b.h.start_expecting_refusal().starts_with("topics file topics.toml: ")) << slip;
  }
}

TEST(DeclaredFile, AMissingFileIsInvalidExceptInAPod) {
  DeclaredBroker b(kOrders);
  b.h.disk().remove("topics.toml");
  b.h.run_for(10'000);
  EXPECT_EQ(b.logged("error topics_file_invalid"), 1u);
  EXPECT_EQ(b.post("/topic/delete?topic=orders"), "409 E_DECLARED");
  b.h.kill();
  EXPECT_EQ(b.h.start_expecting_refusal(),
            "topics file topics.toml: it does not exist; create it, or correct or unset queue.topics_file");
  b.h.config().in_pod = true;
  EXPECT_TRUE(b.h.start());
  EXPECT_EQ(b.logged("warn topics_file_missing"), 1u);
}

TEST(DeclaredFile, AFileThatAnEditorHasOnlyTruncatedIsNotApplied) {
  for (const bool planted : {false, true}) {
    DeclaredBroker b(kOrders);
    if (planted) b.plant("trust_a_half_written_topics_file");
    b.h.run_for(500);
    const std::size_t applied = b.logged("topics_file_applied");
    b.h.disk().put("topics.toml", "[[topics]]\nname = 'orders'\n");
    b.h.run_for(900);
    b.rewrite(kOrders);
    EXPECT_EQ(b.logged("topics_file_applied") > applied + 1, planted);
  }
}

}  // namespace
}  // namespace rq::sim
