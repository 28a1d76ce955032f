// The HTTP port in front of real Brokers that drain, stop and are administered.
#include <algorithm>

#include "sim/broker/broker_process.h"
#include "tests/proxy/http_front.h"

namespace rq::proxy {
namespace {

class ForwardingToBrokers : public test::Forwarding {
 protected:
  void start_brokers(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = "broker-" + std::to_string(i);
      broker::Config config;
      config.node.id = i + 1;
      config.storage.min_free_bytes = 0;
      config.queue.http_consumers = true;
      config.security.admin_token_file = "admin";
      sim::SimDisk& disk = world.make_disk(name);
      disk.put("admin", "secret");
      nodes.push_back(std::make_unique<sim::BrokerProcess>(world, name, disk, config));
      nodes.back()->boot();
      world.name(name, {name});
      brokers.push_back({name, 4150, 4151, i + 1});
    }
    start_front();
  }
  void drain(std::size_t number, bool enabled = true) {
    nodes[number]->broker().set_drain(enabled, false);
    nodes[number]->process().poke();
  }
  sim::HttpReply administer(std::string_view target, std::string_view body = "") {
    return ask(
        sim::http_request("POST", target, body, {{"Authorization", "Bearer secret"}, {"Content-Type", "application/json"}}));
  }
  std::size_t owners(const std::string& topic) {
    return static_cast<std::size_t>(std::ranges::count_if(
        nodes, [&](const auto& node) { return node->running() && node->broker().engine().has_topic(topic); }));
  }

  std::vector<std::unique_ptr<sim::BrokerProcess>> nodes;
};

TEST_F(ForwardingToBrokers, AReceiveCreatesItsTopicOnOneBrokerAlsoAfterADeletion) {
  start_brokers(3);
  for (const std::string wait : {"0", "2000", "0"}) {
    EXPECT_EQ(post("/v1/receive?topic=t&channel=c&wait=" + wait).status, 204);
    EXPECT_EQ(owners("t"), 1u) << wait;
    EXPECT_TRUE(nodes[0]->broker().engine().has_channel("t", "c")) << wait;
    EXPECT_EQ(administer("/topic/delete?topic=t").status, 200);
    world.run_for(kSecond);
    EXPECT_EQ(owners("t"), 0u) << "no worker waits";
  }
}

TEST_F(ForwardingToBrokers, ADrainFailsNoPublish) {
  start_brokers(3);
  drain(0);
  drain(1);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(post("/pub?topic=t", "x").header("x-rustqueue-broker"), "broker-2:4151");
  EXPECT_EQ(forwarder().retries(), 2u);  // each draining Broker was asked once, and then avoided
}

TEST_F(ForwardingToBrokers, APublishWaitsForABrokerThatDiscoveryHasNotReportedYet) {
  start_brokers(2);
  front().set({brokers[0]}, brokers);
  drain(0);
  world.at(2 * kSecond, [this] { front().set({}, brokers); });
  world.at(4 * kSecond, [this] { front().set({brokers[1]}, brokers); });
  EXPECT_EQ(post("/pub?topic=t", "x").status, 200);

  drain(1);
  const Instant before = world.now();
  EXPECT_NE(post("/pub?topic=t", "x").body.find("E_DRAINING"), std::string::npos);
  EXPECT_LT(world.now() - before, Forwarder::kPatienceNs + kSecond);
}

// The publish is written to a kept connection at every moment around the one in which the Broker ends it.
TEST_F(ForwardingToBrokers, APublishThatCrossesTheStopOfABrokerIsNotInDoubt) {
  start_brokers(2);
  world.net().latency_ns_min = world.net().latency_ns_max = kMillisecond;
  for (std::int64_t stop_us = 0; stop_us < 6'000; stop_us += 250) {
    front().set({brokers[0]}, brokers);
    ASSERT_EQ(post("/pub?topic=t", "x").status, 200);
    world.at(stop_us * kMicrosecond, [this] { nodes[0]->request_stop(); });
    world.at(100 * kMillisecond, [this] { front().set(brokers, brokers); });
    EXPECT_EQ(post("/pub?topic=t", "x").status, 200) << stop_us;
    world.run_for(2 * kSecond);
    ASSERT_FALSE(nodes[0]->running());
    nodes[0]->boot();
    world.run_for(kSecond);
  }
  EXPECT_GT(forwarder().retries(), 0u);
}

TEST_F(ForwardingToBrokers, AdministrationReachesEveryBrokerWithTheCallersToken) {
  start_brokers(3);
  drain(0);
  front().set({brokers[1], brokers[2]}, brokers);
  EXPECT_EQ(post("/topic/create?topic=t").status, 401);
  EXPECT_EQ(owners("t"), 0u);
  EXPECT_EQ(administer("/topic/create?topic=t").status, 200);
  EXPECT_EQ(owners("t"), 3u);
  EXPECT_EQ(administer("/topic/delete?topic=t").status, 200);
  EXPECT_EQ(owners("t"), 0u);
}

TEST_F(ForwardingToBrokers, NotFoundIsAFailureOnlyIfEveryBrokerSaysIt) {
  start_brokers(3);
  EXPECT_EQ(administer("/topic/pause?topic=t").body, R"({"message":"TOPIC_NOT_FOUND"})");
  const std::string owner = post("/pub?topic=t", "x").header("x-rustqueue-broker");
  const auto reply = administer("/topic/pause?topic=t");
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.header("x-rustqueue-broker"), owner);
}

TEST_F(ForwardingToBrokers, APartialResultNamesTheBrokers) {
  start_brokers(3);
  nodes[1]->kill();
  const auto reply = administer("/topic/create?topic=t");
  EXPECT_EQ(reply.status, 502);
  EXPECT_TRUE(reply.body.starts_with("E_PARTIAL applied on broker-0:4151, broker-2:4151; failed on broker-1:4151 ("))
      << reply.body;
  // The Broker that is down may have the Topic, so this is not a 404.
  EXPECT_TRUE(administer("/topic/pause?topic=u").body.starts_with("E_BROKER_FAILED failed on broker-1:4151 ("));
}

TEST_F(ForwardingToBrokers, ABrokerThatDiscoveryMissesMakesAResultPartial) {
  start_brokers(2);
  front().set(brokers, brokers, 3);
  EXPECT_EQ(administer("/topic/create?topic=t").status, 200);
  const auto reply = administer("/topic/delete?topic=t");
  EXPECT_EQ(reply.status, 502);
  EXPECT_TRUE(reply.body.ends_with("failed on 1 of 3 brokers (not listed by discovery)")) << reply.body;
}

TEST_F(ForwardingToBrokers, ARequestForOneBrokerIsForwardedOnlyIfThereIsNoOther) {
  start_brokers(2);
  for (const char* target : {"/v1/drain", "/v1/%64rain", "/v1/manage/topics/delete", "/v1/storage/scrub"}) {
    const auto reply = administer(target, R"({"enabled":true})");
    EXPECT_EQ(reply.status, 409) << target;
    EXPECT_TRUE(reply.body.starts_with("E_BROKER_REQUIRED ")) << reply.body;
  }
  EXPECT_EQ(ask(sim::http_request("PUT", "/config/log_level", "debug", {})).status, 409);
  drain(0);
  front().set({}, {brokers[0]});
  EXPECT_EQ(administer("/v1/drain", R"({"enabled":false})").status, 200);
  front().set({brokers[0]}, {brokers[0]});
  EXPECT_EQ(post("/pub?topic=t", "x").status, 200);
}

TEST_F(ForwardingToBrokers, OneOfSeveralBrokersIsNotPassedOffAsTheQueue) {
  start_brokers(2);
  const std::pair<const char*, const char*> cases[] = {{"/stats?format=json", "rustqueuectl stats"},
                                                       {"/v1/stats", "rustqueuectl stats"},
                                                       {"/lookup?topic=t", "discovery"},
                                                       {"/topics", "discovery"},
                                                       {"/channels?topic=t", "discovery"},
                                                       {"/nodes", "discovery"},
                                                       {"/v1/drain", "directly"},
                                                       {"/v1/observe", "directly"},
                                                       {"/v1/registry/head", "directly"},
                                                       {"/v1/users", "directly"},
                                                       {"/config/log_level", "directly"}};
  for (const auto& [target, advice] : cases) {
    const auto reply = ask(sim::http_request("GET", target, "", {}));
    EXPECT_EQ(reply.status, 409) << target;
    EXPECT_NE(reply.body.find(advice), std::string::npos) << reply.body;
  }
  front().set({brokers[0]}, {brokers[0]});
  for (const auto& [target, advice] : cases)
    EXPECT_EQ(ask(sim::http_request("GET", target, "", {})).header("x-rustqueue-broker"), "broker-0:4151") << target;
}

TEST_F(ForwardingToBrokers, ABrokerThatDiscoveryMissesCountsAsAnother) {
  start_brokers(1);
  front().set(brokers, brokers, 2);
  for (const char* target :
       {"/v1/drain", "/v1/manage/topics/delete", "/v1/topics/policy", "/v1/channels/rewind", "/v1/dead-letters/redrive",
        "/v1/dead-letters/purge", "/v1/dead-letters/move", "/v1/blocked-keys/retry"})
    EXPECT_EQ(administer(target).status, 409) << target;
  for (const char* target : {"/v1/peek?topic=t", "/v1/dead-letters?topic=t&channel=c",
                             "/v1/manage/dead-letters?topic=t&channel=c", "/v1/manage/blocked-keys?topic=t&channel=c"}) {
    EXPECT_EQ(ask(sim::http_request("GET", target, "", {})).body,
              "E_BROKER_REQUIRED this request concerns one of 2 brokers (1 not listed by discovery); send it to that broker "
              "directly, for example broker-0:4151");
  }
  front().set({}, {}, 2);
  EXPECT_EQ(administer("/v1/drain").status, 503);
}

TEST_F(ForwardingToBrokers, UnderTheKodoProfileNoChannelIsDeleted) {
  limits.refuses_channel_delete = true;
  start_brokers(1);
  const auto reply = administer("/channel/delete?topic=t&channel=c");
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(reply.body, "E_NOT_FOUND Kodo cleanup compatibility is disabled");
}

}  // namespace
}  // namespace rq::proxy
