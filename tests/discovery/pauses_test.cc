// A Topic or Channel that is new on a Broker while its other owners have paused it.
#include "core/queue/node/pauses_elsewhere.h"
#include "tests/discovery/owners_stage.h"

namespace rq::sim {
namespace {

// The parameter is what gets paused: "topic" or "channel".
class PausedElsewhere : public OtherOwners, public testing::WithParamInterface<std::string> {
 protected:
  PausedElsewhere() {
    create(0, "c");
    change(0, "pause");
    run(5);
  }
  void change(int broker, const std::string& verb) {
    post(broker, "/" + GetParam() + "/" + verb + (GetParam() == "topic" ? "?topic=t" : "?topic=t&channel=c"));
  }
  Client& consume_three(int broker) {
    Client& consumer = consume(broker, "c");
    for (int i = 0; i < 3; ++i) post(broker, "/pub?topic=t", "m");
    return consumer;
  }
  // "held" for a pause that is not decided yet, and otherwise "paused" or "delivers".
  std::string state(int broker) {
    const boost::json::object row = GetParam() == "topic" ? topic(broker) : topic(broker).at("channels").at(0).as_object();
    return row.at("paused") == false ? "delivers" : row.contains("pause_pending") ? "held" : "paused";
  }
};

TEST_P(PausedElsewhere, ANewOwnerDeliversNothingFromTheStartAndThenKeepsThePause) {
  Client& consumer = consume_three(1);
  Client& third = consume_three(2);  // Owners that are deciding do not count.
  run(8);
  EXPECT_EQ(state(1) + " " + state(2), "held held");
  run(12);
  EXPECT_EQ(state(1) + " " + state(2), "paused paused");
  EXPECT_EQ(consumer.messages().size() + third.messages().size(), 0u);
  EXPECT_TRUE(has(of_discovery("/metrics"), "\nrustqueue_discovery_topics_owners_differ 0\n"));
  change(0, "unpause");
  restart(1);
  EXPECT_EQ(state(1), "paused");
  change(1, "unpause");
  EXPECT_TRUE(consume(1, "c").wait_messages(3));
}

TEST_P(PausedElsewhere, ARestartLiftsNoHoldEvenWithoutDiscovery) {
  consume_three(1);
  lookup->kill();
  for (const std::size_t broker : {1u, 2u}) restart(broker);
  Client& owner = consume(1, "c");
  Client& newcomer = consume_three(2);
  run(5);
  EXPECT_EQ(state(1) + " " + state(2), "held held");
  lookup->boot();
  run(20);
  EXPECT_EQ(state(1) + " " + state(2), "paused paused");
  EXPECT_EQ(owner.messages().size() + newcomer.messages().size(), 0u);
}

TEST_P(PausedElsewhere, AnUnpauseOfAHoldSurvivesAnImmediatePowerCut) {
  consume_three(1).close();
  change(1, "unpause");
  restart(1);
  EXPECT_TRUE(consume(1, "c").wait_messages(3, 100));
}

TEST_P(PausedElsewhere, AnUnpauseOnTheOtherOwnerEndsTheHold) {
  Client& consumer = consume_three(1);
  change(0, "unpause");
  EXPECT_TRUE(consumer.wait_messages(3, 5'000));
  run(20);
  change(0, "pause");  // Both have decided by now.
  run(20);
  EXPECT_EQ(state(1), "delivers");
  EXPECT_TRUE(has(of_discovery("/metrics"), "\nrustqueue_discovery_topics_owners_differ 1\n"));
}

TEST_P(PausedElsewhere, ADeletionOnTheOtherOwnerEndsTheHold) {
  Client& consumer = consume_three(1);
  change(0, "delete");
  EXPECT_TRUE(consumer.wait_messages(3, 5'000));
}

TEST_P(PausedElsewhere, ALocalUnpauseWinsAlsoOnAProvisionalChannelAndAfterARestart) {
  post(1, "/pub?topic=t", "m");
  run(3);
  EXPECT_EQ(channels(1) + " " + state(1), "c?=1 held");
  change(1, "unpause");
  run(30);
  EXPECT_EQ(state(1), "delivers");
  restart(1);
  EXPECT_TRUE(consume(1, "c").wait_messages(1, 100));
}

TEST_P(PausedElsewhere, ALocalPauseWinsAndLetsNothingThrough) {
  Client& consumer = consume_three(1);
  change(1, "pause");
  change(0, "unpause");
  run(30);
  EXPECT_EQ(state(1), "paused");
  EXPECT_TRUE(consumer.messages().empty());
}

TEST_P(PausedElsewhere, OneOwnerThatDeliversPreventsTheHold) {
  create(2, "c");
  change(2, "unpause");
  run(5);
  EXPECT_TRUE(consume_three(1).wait_messages(3, 100));
  run(20);
  EXPECT_EQ(state(1), "delivers");
}

TEST_P(PausedElsewhere, TheHoldOutlastsAnOutageOfThePausedOwnerAndOfDiscovery) {
  Client& consumer = consume_three(1);
  brokers[0]->kill();
  run(30);
  lookup->kill();
  run(30);
  lookup->boot();
  run(30);
  EXPECT_EQ(state(1), "held");
  brokers[0]->boot();
  run(20);
  EXPECT_EQ(state(1), "paused");
  EXPECT_TRUE(consumer.messages().empty());
}

TEST_P(PausedElsewhere, AnIncompleteAnswerThatShowsTheUnpauseEndsTheHold) {
  brokers[2]->kill();
  Client& consumer = consume_three(1);
  run(30);
  EXPECT_EQ(state(1), "held");
  change(0, "unpause");
  EXPECT_TRUE(consumer.wait_messages(3, 5'000));
}

TEST_P(PausedElsewhere, AnEmptyAndADrainLeaveTheHold) {
  Client& consumer = consume_three(1);
  post(1, "/channel/empty?topic=t&channel=c");
  post(1, "/pub?topic=t", "m");
  brokers[0]->broker().set_drain(true, true);
  brokers[1]->broker().set_drain(true, false);
  run(5);
  EXPECT_EQ(channels(1) + " " + state(1), "c=1 held");
  EXPECT_TRUE(has(get(1, "/v1/drain"), R"("paused":true)"));
  run(15);
  EXPECT_TRUE(consumer.messages().empty());
}

TEST_P(PausedElsewhere, WhatIsDeletedEverywhereAndCreatedAgainIsNotPaused) {
  create(1, "c");
  run(9);
  for (const int broker : {0, 1}) change(broker, "delete");
  Client& consumer = consume_three(1);
  EXPECT_TRUE(consumer.wait_messages(3, 5'000));
  run(20);
  EXPECT_EQ(state(1), "delivers");
}

INSTANTIATE_TEST_SUITE_P(Both, PausedElsewhere, testing::Values("topic", "channel"),
                         [](const auto& which) { return which.param; });

TEST_F(OtherOwners, APausedProvisionalChannelGetsNoFilesAndIsPausedOnceItIsOrdinary) {
  create(0, "c");
  create(1, "other");
  post(1, "/pub?topic=t", "m");
  run(30);
  post(0, "/channel/pause?topic=t&channel=c");
  run(60);
  EXPECT_FALSE(registers(1, "c"));
  brokers[1]->kill();
  brokers[1]->boot();
  run(20);
  Client& consumer = consume(1, "c");
  EXPECT_TRUE(consume(1, "other").wait_messages(1, 100));
  run(3);
  EXPECT_TRUE(has(get(1, "/v1/registry"), R"("paused_channels":["c"])"));
  EXPECT_TRUE(consumer.messages().empty());
}

TEST(OwnersOfAChannel, AnOwnerThatDeliversPreventsThePauseAndOneThatIsDecidingDoesNot) {
  discovery::Catalog catalog;
  const auto observe = [&](std::uint64_t node, const std::string& members) {
    const std::string id = std::to_string(node);
    const auto registry = wire::read_registry(bytes_of(
        R"({"format":7,"revision":1,"ready":true,"broadcast_address":"b","tcp_port":1,"http_port":1,"node_id":)" + id + members));
    catalog.observe("b:" + id, registry.value(), {});
  };
  observe(1, R"(,"topics":[{"name":"t","channels":["a","b"],"paused_channels":["a","b","absent"]}]})");
  observe(2, R"(,"topics":[{"name":"t","channels":["a","new"],"pause_pending_channels":["a","new"]}]})");
  observe(3, R"(,"topics":[{"name":"t","channels":["b"]}]})");
  discovery::Owners owners;
  owners.refresh(catalog, {3, 3, true}, {});
  const wire::RegistryTopic topic = wire::read_owners(bytes_of(owners.json({}, {}).whole())).value().topics.value().at(0);
  EXPECT_EQ(topic.paused_channels, std::vector<std::string>{"a"});
  EXPECT_EQ(topic.pause_pending_channels, std::vector<std::string>{"new"});
  EXPECT_EQ(owners.topics_that_differ(), 1u);
}

TEST(PausesElsewhere, AnOlderAnswerEndsNoPause) {
  queue::PausesElsewhere pauses;
  queue::OwnersAnswer paused{.complete = false, .dated = {2 * kSecond}, .topics = {{"t", {"c"}, {std::nullopt, true}}}};
  paused.topics[0].paused_channels = {"c"};
  pauses.take(paused);
  EXPECT_FALSE(pauses.take({.complete = true, .dated = {kSecond}, .topics = {{"t", {"c"}, {}}}}).ended);
  EXPECT_TRUE(pauses.has("t", "") && pauses.has("t", "c"));
  EXPECT_TRUE(pauses.take({.complete = true, .dated = {3 * kSecond}, .topics = {}}).ended);
  EXPECT_FALSE(pauses.has("t", "") || pauses.has("t", "c"));
}

}  // namespace
}  // namespace rq::sim
