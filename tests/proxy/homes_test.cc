// Topics with a home: the proxy's memory of them, and their publishes on the HTTP port and the TCP port.
#include "core/proxy/homes.h"

#include <algorithm>

#include "core/proxy/session.h"
#include "tests/proxy/http_front.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

TEST(HomeGuesses, LastUntilAnotherBrokerIsNamedOrStoresAPublish) {
  Homes homes;
  homes.note("t", 2, {});
  homes.on_stored("t", 2);
  homes.on_stored("other", 1);
  EXPECT_EQ(homes.of("t"), 2u);
  homes.note("t", 3, {});
  EXPECT_EQ(homes.of("t"), 3u);
  homes.on_stored("t", 1);
  EXPECT_EQ(homes.of("t"), 0u);
}

TEST(HomeGuesses, AreBoundedAndIncludeTheLatest) {
  Homes homes;
  for (std::size_t i = 0; i < 2 * Homes::kTopicsMax; ++i) {
    homes.note(std::to_string(i), 1, {});
    ASSERT_EQ(homes.of(std::to_string(i)), 1u);
  }
  EXPECT_EQ(homes.size(), Homes::kTopicsMax);
}

TEST(HomeSubcode, CarriesTheNodeIdAndNoTextDoes) {
  const std::string whole = nsq::with_subcode(nsq::Subcode::not_home, "E_THROTTLED PUB words", 65'535);
  std::string_view frame = whole;
  EXPECT_EQ(nsq::home_in(frame), 65'535);
  EXPECT_EQ(nsq::take_subcode(frame), nsq::Subcode::not_home);
  EXPECT_EQ(frame, "E_THROTTLED PUB words");
  for (const char* other : {"E_THROTTLED PUB topic's home is Broker 1", "[not_home=] E", "[not_home=65536] E", "[not_home=-1] E",
                            "[not_home=1", "[not_home] E", "[topic_full=1] E"})
    EXPECT_EQ(nsq::home_in(other), 0) << other;
}

// --- HTTP

class HomeOverHttp : public test::Forwarding {
 protected:
  // Three Brokers. Each refuses the Topic `homed` unless it is the one that it believes to be the home.
  void start() {
    limits = {};
    begin(3, [](std::size_t) { return std::string(); });
    for (std::size_t i = 0; i < servers.size(); ++i) {
      servers[i]->answer = [this, i](const std::string& head) {
        if (head.find("topic=homed") == std::string::npos || believed[i] == 0) return sim::WebServer::status(200, "OK");
        if (believed[i] == i + 1) return at_home;
        return sim::WebServer::status(
            429, R"({"message":"E_THROTTLED","detail":"words","subcode":"not_home","home":)" + std::to_string(believed[i]) + "}");
      };
    }
  }
  void learn() {
    while (front().balancer.homes().of("homed") == 0) ASSERT_EQ(post("/pub?topic=homed", "m").status, 200);
    for (const auto& server : servers) server->heads.clear();
  }
  void list(const Inventory::Brokers& publishers) {
    front().set(publishers, brokers);
    process->poke();
  }
  test::Caller& begin_publish() { return begin_request(sim::http_request("POST", "/pub?topic=homed", "m", {})); }
  std::int64_t ms_since(Instant since) { return (world.now() - since) / kMillisecond; }

  std::vector<std::uint64_t> believed{2, 2, 2};
  std::string at_home = sim::WebServer::status(200, "OK");
};

TEST_F(HomeOverHttp, OneRefusalSendsEveryPublishToTheHomeAndNoBrokerIsAvoided) {
  start();
  for (int i = 0; i < 30; ++i, world.run_for(2 * kSecond)) EXPECT_EQ(post("/pub?topic=homed", "m").status, 200);
  EXPECT_EQ(servers[1]->heads.size(), 30u);
  EXPECT_EQ(asked(), 31u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_F(HomeOverHttp, PublishesWaitForAnAbsentHomeAndThenNameIt) {
  start();
  learn();
  list({brokers[0], brokers[2]});
  const Instant began = world.now();
  std::vector<test::Caller*> waiting;
  for (int i = 0; i < 20; ++i) waiting.push_back(&begin_publish());
  for (test::Caller* caller : waiting) {
    const sim::HttpReply reply = caller->reply();
    EXPECT_EQ(reply.status, 503);
    EXPECT_EQ(reply.body, "E_NO_BROKER topic's home is Broker 2, which takes no publishes now");
  }
  EXPECT_NEAR(static_cast<double>(ms_since(began)), 8'300, 400);
  EXPECT_GE(asked(), 5u);
  EXPECT_LE(asked(), 9u) << "one a second, however many wait";
}

TEST_F(HomeOverHttp, AWaitingPublishIsStoredWhenTheHomeReturnsOrTheTopicMoves) {
  start();
  learn();
  for (const bool moves : {false, true}) {
    list({brokers[0], brokers[2]});
    test::Caller& caller = begin_publish();
    world.run_for(3 * kSecond);
    moves ? void(believed = {3, 3, 3}) : list(brokers);
    EXPECT_EQ(caller.reply(2 * kSecond).status, 200);
  }
}

TEST_F(HomeOverHttp, BrokersThatNameEachOtherCostRoundsAndNoLoop) {
  believed = {2, 1, 1};
  start();
  EXPECT_EQ(post("/pub?topic=homed", "m").status, 503);
  EXPECT_LE(asked(), 3u * (1 + Forwarder::kPatienceNs / Forwarder::kPauseNs));
}

TEST_F(HomeOverHttp, TheHomesOwnRefusalIsRelayedAtOnce) {
  start();
  learn();
  at_home = sim::WebServer::status(429, R"({"message":"E_THROTTLED","detail":"full","subcode":"topic_full"})");
  for (int i = 0; i < 10; ++i, world.run_for(400 * kMillisecond)) {
    const Instant began = world.now();
    EXPECT_NE(post("/pub?topic=homed", "m").body.find("topic_full"), std::string::npos);
    EXPECT_LT(ms_since(began), 100);
  }
}

TEST_F(HomeOverHttp, ATopicThatHasLostItsHomeSpreadsAgain) {
  start();
  learn();
  believed = {0, 0, 0};
  for (std::uint32_t i = 1; i < Homes::kRecheckEvery; ++i) front().balancer.homes().take_recheck("homed");
  for (int i = 0; i < 30; ++i) EXPECT_EQ(post("/pub?topic=homed", "m").status, 200);
  for (const auto& server : servers) EXPECT_FALSE(server->heads.empty());
}

TEST_F(HomeOverHttp, AHomeThatHangsHoldsUpNoOtherTopic) {
  start();
  learn();
  at_home.clear();
  for (std::uint32_t i = 0; i < Forwarder::kAttemptsPerBrokerMax + 20; ++i) begin_publish();
  test::Caller& queued = *callers.back();
  world.run_for(kSecond);
  EXPECT_EQ(servers[1]->heads.size(), Forwarder::kAttemptsPerBrokerMax);
  const Instant began = world.now();
  EXPECT_EQ(post("/pub?topic=other", "m").status, 200);
  EXPECT_LT(ms_since(began), 100);
  list({brokers[0], brokers[2]});
  EXPECT_NE(queued.reply(10 * kSecond).status, 200);
}

TEST_F(HomeOverHttp, MorePublishesThanConnectionsAllReachASlowHome) {
  start();
  learn();
  servers[1]->late_ns = [] { return kSecond; };
  at_home = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nOK";
  std::vector<test::Caller*> waiting;
  for (std::uint32_t i = 0; i < Forwarder::kAttemptsPerBrokerMax + 20; ++i) waiting.push_back(&begin_publish());
  for (test::Caller* caller : waiting) EXPECT_EQ(caller->reply(3 * kSecond).status, 200);
  EXPECT_EQ(asked(), waiting.size());
}

// --- NSQ

class HomeOverTcp : public testing::Test, public test::TcpStage<Session> {
 protected:
  // Three Brokers. A body that is a node ID stands for a Topic with that home.
  void start(std::uint64_t retry_bytes = 1 << 24) {
    add_scripted(3);
    for (std::size_t i = 0; i < scripted.size(); ++i) {
      scripted[i].answer = [this, i](const std::string& body) {
        const std::string redirect = "[not_home=" + body + "] E_THROTTLED PUB to " + body;
        return test::ScriptedBroker::Answer{test::frame_of(body == "other"                 ? "OK"
                                                           : body == std::to_string(i + 1) ? at_home
                                                                                           : redirect)};
      };
    }
    begin({.age_seconds = 0, .message_bytes_max = 1 << 20, .body_bytes_max = 1 << 20, .command_ns = 60 * kSecond}, retry_bytes);
  }
  static std::string publish_at(sim::Client& client, const std::string& home) {
    client.pub("at-" + home, home);
    return client.answer(100).payload;
  }
  std::size_t dialled() { return scripted[0].connections + scripted[1].connections + scripted[2].connections; }

  std::string at_home = "OK";
};

TEST_F(HomeOverTcp, TheConnectionMovesStraightToTheHomeAndTheNextOneStartsThere) {
  start();
  sim::Client& client = connect();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(publish_at(client, "3"), "OK");
  EXPECT_EQ(dialled(), 2u);
  EXPECT_EQ(publish_at(connect(), "3"), "OK");
  EXPECT_EQ(dialled(), 3u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_F(HomeOverTcp, PipelinedPublishesReachTwoHomes) {
  start();
  sim::Client& client = connect();
  for (int i = 0; i < 10; ++i) client.pub(i % 2 == 0 ? "at-2" : "at-3", i % 2 == 0 ? "2" : "3");
  for (int i = 0; i < 10; ++i) EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(std::ranges::count(scripted[1].bodies, "2"), 5);
  EXPECT_EQ(std::ranges::count(scripted[2].bodies, "3"), 5);
}

TEST_F(HomeOverTcp, WhileTheHomeIsAwayItsRefusalIsRelayedAtOnceAndOtherTopicsGoOn) {
  start();
  list({all[0], all[1]});
  sim::Client& client = connect();
  for (int i = 0; i < 10; ++i, world.run_for(300 * kMillisecond)) {
    EXPECT_EQ(publish_at(client, "3"), "E_THROTTLED PUB to 3");
    EXPECT_EQ(publish(client, "other", 100), "OK");
  }
  EXPECT_EQ(dialled(), 1u);
  list(all);
  EXPECT_EQ(publish_at(client, "3"), "OK");
}

TEST_F(HomeOverTcp, AListedHomeThatTakesNoConnectionIsNotDialledForEachPublish) {
  start();
  scripted[2].greeting = "E_DRAINING closing";
  sim::Client& client = connect();
  for (int i = 0; i < 10; ++i) EXPECT_EQ(publish_at(client, "3"), "E_THROTTLED PUB to 3");
  EXPECT_EQ(scripted[2].connections, 1u);
}

TEST_F(HomeOverTcp, TheClientHearsTheHomesOwnRefusalAndItsConnectionStaysThere) {
  start();
  at_home = "[topic_full] E_THROTTLED PUB full";
  sim::Client& client = connect();
  for (int i = 0; i < 10; ++i) EXPECT_EQ(publish_at(client, "3"), "E_THROTTLED PUB full");
  EXPECT_EQ(dialled(), 2u);
  world.run_for(Homes::kAskNs);
  EXPECT_EQ(publish_at(client, "3"), "E_THROTTLED PUB full") << "also when another Broker is asked";
}

TEST_F(HomeOverTcp, AHomeInBackoffForAnotherReasonIsStillUsed) {
  start();
  front().balancer.on_failure(Port::tcp, all[2], "E_PUB_RETRY", world.now());
  EXPECT_EQ(publish_at(connect(), "3"), "OK");
}

TEST_F(HomeOverTcp, APublishWithoutACopyIsRefusedAndItsRetryIsStored) {
  start(1);
  sim::Client& client = connect();
  EXPECT_EQ(publish_at(client, "3"), "E_THROTTLED PUB to 3");
  EXPECT_EQ(publish_at(client, "3"), "OK");
}

}  // namespace
}  // namespace rq::proxy
