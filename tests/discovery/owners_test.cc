// Real Brokers that follow a real discovery: provisional Channels, the extended bootstrap window and inherited settings.
#include "core/discovery/slices.h"
#include "tests/discovery/owners_stage.h"
#include "tests/support/backup.h"

namespace rq::sim {
namespace {

TEST_F(OtherOwners, AnAbsentChannelIsProvisionalWithinFiveSecondsAndOrdinaryAfterFiveMinutes) {
  create(0, "nightly");
  publish_and_finish(1);
  run(5);
  EXPECT_EQ(channels(1), "live=0 nightly?=1");
  EXPECT_FALSE(registers(1, "nightly"));
  EXPECT_FALSE(has(get(1, "/channels?topic=t"), "nightly"));
  EXPECT_TRUE(has(get(1, "/metrics"), "\nrustqueue_provisional_channels 1\n"));
  run(280);
  EXPECT_EQ(channels(1), "live=0 nightly?=1");
  run(30);
  EXPECT_EQ(channels(1), "live=0 nightly=1");
  EXPECT_TRUE(registers(1, "nightly"));
}

TEST_F(OtherOwners, ARestartAndALongDowntimeLoseNothing) {
  create(0, "nightly");
  publish_and_finish(1);
  run(60);
  for (const auto& broker : brokers) broker->kill();
  lookup->kill();
  run(2 * 3'600);
  for (const auto& broker : brokers) broker->boot();
  run(60);  // collection runs, and discovery is still away
  lookup->boot();
  run(10);
  create(1, "nightly");
  EXPECT_EQ(channels(1), "live=0 nightly=1");
}

TEST_F(OtherOwners, WhileAnOwnerIsDownTheWindowIsExtendedForAnHourAndThenReported) {
  brokers[0]->kill();
  run(10);
  EXPECT_TRUE(has(of_discovery("/v1/owners"), R"("complete":false)"));
  EXPECT_TRUE(has(of_discovery("/v1/brokers"), R"("expected":3)"));
  brokers[2]->kill();
  publish_and_finish(1);
  run(3'500);
  EXPECT_EQ(topic(1).at("message_count"), 1);
  EXPECT_TRUE(has(get(1, "/metrics"), "\nrustqueue_bootstrap_extension_ended 0\n"));
  run(200);
  EXPECT_EQ(topic(1).at("message_count"), 0);
  EXPECT_TRUE(has(get(1, "/metrics"), "\nrustqueue_bootstrap_extension_ended 1\n"));
}

TEST_F(OtherOwners, ASilentDiscoveryIsReportedUntilItAnswersAndAnIncompleteAnswerIsNot) {
  const auto reported = [&] { return has(get(1, "/v1/observe/head"), R"("discovery_unreachable":true)"); };
  brokers[0]->kill();
  run(30);
  EXPECT_FALSE(reported());
  lookup->kill();
  run(2);
  EXPECT_FALSE(reported());
  run(13);
  EXPECT_TRUE(reported());
  lookup->boot();
  run(5);
  EXPECT_FALSE(reported());
}

TEST_F(OtherOwners, ADrainWaitsFiveMinutesForACompleteAnswer) {
  brokers[0]->kill();
  publish_and_finish(1);
  brokers[1]->broker().set_drain(true, false);
  run(290);
  EXPECT_TRUE(has(get(1, "/v1/drain"), R"("empty":false)"));
  run(30);
  EXPECT_TRUE(has(get(1, "/v1/drain"), R"("empty":true)"));
  EXPECT_TRUE(has(get(1, "/metrics"), "\nrustqueue_bootstrap_extension_ended 1\n"));
}

TEST_F(OtherOwners, AFrozenOwnersChannelsAreListedAndAnUnchangedListIsNotSentAgain) {
  create(0, "nightly");
  brokers[0]->broker().set_drain(true, true);
  run(5);
  EXPECT_FALSE(has(of_discovery("/channels?topic=t"), "nightly"));
  const boost::json::value answer = boost::json::parse(of_discovery("/v1/owners"));
  EXPECT_EQ(answer.at("topics").at(0).at("channels").at(0), "nightly");
  EXPECT_EQ(answer.at("complete"), true);
  EXPECT_LT(of_discovery("/v1/owners?revision=" + boost::json::serialize(answer.at("revision"))).size(), 80u);
}

TEST_F(OtherOwners, ADeletedChannelDoesNotReturnAndLeavesTheUnroutedBacklogWhole) {
  post(1, "/pub?topic=t", "unrouted");
  run(30);
  create(0, "gone");
  run(5);
  EXPECT_EQ(channels(1), "gone?=1");
  post(0, "/channel/delete?topic=t&channel=gone");
  run(2);
  EXPECT_EQ(channels(0), "");
  run(400);
  EXPECT_EQ(channels(0) + channels(1), "");
  create(1, "first");
  EXPECT_EQ(channels(1), "first=1");
}

TEST_F(OtherOwners, AProvisionalChannelKeepsItsMessagesWhenTheLastOrdinaryOneIsDeleted) {
  create(0, "nightly");
  publish_and_finish(1);
  run(5);
  post(1, "/channel/delete?topic=t&channel=live");
  run(60);
  post(1, "/channel/pause?topic=t&channel=nightly");
  EXPECT_EQ(channels(1), "nightly=1");
}

TEST_F(OtherOwners, ANewOwnerInheritsPolicyAndPauseOnceAndNeverOverALocalSetting) {
  post(0, "/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=3");
  post(0, "/topic/pause?topic=t");
  post(1, "/pub?topic=t", "expires");
  post(2, "/pub?topic=t", "expires");
  run(8);
  EXPECT_EQ(topic(1).at("delivery_mode"), "RELIABLE");
  EXPECT_TRUE(has(of_discovery("/metrics"), "\nrustqueue_discovery_topics_owners_differ 0\n"));
  run(12);
  for (const int broker : {1, 2}) {
    EXPECT_EQ(topic(broker).at("message_ttl_seconds"), 3);
    EXPECT_EQ(topic(broker).at("ttl_discarded_messages"), 1);
    EXPECT_EQ(topic(broker).at("paused"), true);
  }
  post(2, "/topic/delete?topic=t");
  post(2, "/v1/topics/policy?topic=t&create=true&delivery_mode=RELIABLE");
  run(30);
  EXPECT_EQ(topic(2).at("delivery_mode"), "RELIABLE");
  EXPECT_EQ(topic(2).at("paused"), true);
  EXPECT_EQ(topic(1).at("delivery_mode"), "TTL_DISCARD");
  EXPECT_TRUE(has(of_discovery("/metrics"), "\nrustqueue_discovery_topics_owners_differ 1\n"));
}

TEST_F(OtherOwners, ARestartDecidesNothingAboutTheTtlAndUndoesNoDecision) {
  post(0, "/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=300");
  post(1, "/pub?topic=t", "m");
  restart(1);
  run(20);
  EXPECT_EQ(topic(1).at("message_ttl_seconds"), 300);
  post(2, "/v1/topics/policy?topic=t&create=true&delivery_mode=RELIABLE");
  restart(2);
  run(20);
  EXPECT_EQ(topic(2).at("delivery_mode"), "RELIABLE");
}

TEST_F(OtherOwners, NothingIsInheritedFromOwnersThatDifferOrFromAnIncompleteAnswer) {
  post(0, "/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=3");
  post(1, "/v1/topics/policy?topic=t&create=true&delivery_mode=RELIABLE");
  brokers[1]->kill();
  run(10);
  post(2, "/pub?topic=t", "stays");
  run(30);
  brokers[1]->boot();
  run(30);
  EXPECT_EQ(topic(2).at("delivery_mode"), "RELIABLE");
  EXPECT_FALSE(topic(2).contains("policy_pending"));
}

TEST_F(OtherOwners, ARestoredBrokerThatReachesTheSameRevisionIsReadAgain) {
  BrokerProcess& broker = *brokers[0];
  broker.kill();
  const Backup backup(broker.process().disk());
  const auto start_with = [&](const std::string& name) {
    broker.boot();
    EXPECT_TRUE(h.run_until([&] { return broker.serving(); }));
    post(0, "/topic/create?topic=" + name + "%23ephemeral");  // Its revision does not change later.
    return boost::json::parse(get(0, "/v1/registry/head")).at("revision");
  };
  const boost::json::value revision = start_with("lost");
  run(5);
  ASSERT_TRUE(has(of_discovery("/topics"), "lost"));
  broker.kill();
  backup.restore();
  ASSERT_EQ(start_with("new"), revision);
  run(3);
  EXPECT_EQ(of_discovery("/topics"), R"({"topics":["new#ephemeral"]})");
}

TEST(Owners, WithoutTheExpectedNumberOfBrokersAnAnswerIsIncomplete) {
  const auto slices = [](const char* labels) {
    return std::vector<kube::Json>{boost::json::parse(std::string(R"({"metadata":{"labels":{)") + labels + "}}}")};
  };
  EXPECT_EQ(discovery::expected_brokers_of(slices(R"("rustqueue.io/expected-brokers":"3")")), 3u);
  EXPECT_EQ(discovery::expected_brokers_of(slices(R"("rustqueue.io/expected-brokers":"x")")), std::nullopt);
  discovery::Catalog catalog;
  wire::Registry registry;
  registry.head.format = wire::kFormat;
  catalog.observe("a:1", registry, {});
  const auto complete = [&](discovery::Owners::Coverage coverage) {
    discovery::Owners owners;
    owners.refresh(catalog, coverage, {});
    return owners.complete();
  };
  EXPECT_TRUE(complete({1, 1, false}));
  EXPECT_FALSE(complete({1, 2, false}));
  EXPECT_FALSE(complete({2, 1, false}));
  EXPECT_FALSE(complete({1, std::nullopt, false}));
}

}  // namespace
}  // namespace rq::sim
