// A Topic at its size limit, on the TCP ports of the proxy and the Gateway and on the HTTP port.
#include <algorithm>

#include "core/gateway/session.h"
#include "core/proxy/session.h"
#include "tests/proxy/http_front.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

constexpr const char* kFullFrame = "E_THROTTLED PUB topic is full";
const std::string kFullRefusal = std::string("[topic_full] ") + kFullFrame;

template <class SessionType>
class FullOverTcp : public testing::Test, public test::TcpStage<SessionType> {
 protected:
  // The first `full` of three Brokers refuse the Topic `flood`, whose messages all have the body "flood".
  void start(std::size_t full, const std::string& refusal = kFullRefusal) {
    this->add_scripted(3);
    for (std::size_t i = 0; i < full; ++i)
      this->scripted[i].answer = [refusal](const std::string& body) {
        return test::ScriptedBroker::Answer{test::frame_of(body == "flood" ? refusal : "OK")};
      };
    this->begin({.age_seconds = 0, .message_bytes_max = 1 << 20, .body_bytes_max = 1 << 20, .command_ns = 60 * kSecond}, 1 << 24);
  }
  static std::string flood(sim::Client& client) {
    client.pub("flood", "flood");
    return client.answer().payload;
  }
  // How often `turn` runs in a second of simulated time.
  template <class Turn>
  std::int64_t turns_in_a_second(Turn&& turn) {
    std::int64_t turns = 0;
    for (const Instant end = this->world.now() + kSecond; this->world.now() < end; ++turns) turn();
    return turns;
  }
  std::uint64_t avoided_brokers() { return this->front().balancer.backoffs(); }
  std::size_t dialled() { return this->scripted[0].connections + this->scripted[1].connections + this->scripted[2].connections; }
};
using FullAtTheProxy = FullOverTcp<Session>;
using FullAtTheGateway = FullOverTcp<gateway::Session>;

TEST_F(FullAtTheProxy, ThePublishGoesToABrokerWithRoomAndNoBrokerIsAvoided) {
  start(2);
  EXPECT_EQ(flood(connect()), "OK");
  EXPECT_EQ(scripted[2].bodies, std::vector<std::string>{"flood"});
  EXPECT_EQ(avoided_brokers(), 0u);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(publish(connect(), "other"), "OK");
  for (std::size_t i = 0; i < 2; ++i) EXPECT_EQ(std::ranges::count(scripted[i].bodies, "other"), 1) << i;
}

TEST_F(FullAtTheProxy, ARefusedDelayMovesNoOrdinaryPublish) {
  const std::string refusal = "E_THROTTLED DPUB too many delayed messages";
  start(3, "[too_many_delays] " + refusal);
  sim::Client& client = connect();
  EXPECT_EQ(flood(client), refusal);
  EXPECT_EQ(publish(client, "ordinary"), "OK");
  EXPECT_EQ(dialled(), 1u);
  EXPECT_EQ(avoided_brokers(), 0u);
}

TEST_F(FullAtTheProxy, ASubcodeDecidesWhateverTheWordsAndNeverReachesTheClient) {
  start(3, "[topic_full] E_THROTTLED PUB other words");
  EXPECT_EQ(flood(connect()), "E_THROTTLED PUB other words");
  EXPECT_EQ(avoided_brokers(), 0u);
}

TEST_F(FullAtTheProxy, AnUnknownSubcodeIsRemovedToo) {
  start(3, "[of_a_later_release] E_THROTTLED PUB other words");
  EXPECT_EQ(flood(connect()), "E_THROTTLED PUB other words");
  EXPECT_GT(avoided_brokers(), 0u);
}

TEST(HttpRejection, IsReadFromTheCodesAndNotFromTheDetail) {
  const auto read = [](int status, const char* body) {
    http::Response response = http::json_response(body);
    response.status = status;
    return rejection_of(response);
  };
  EXPECT_EQ(read(429, R"({"message":"E_THROTTLED","detail":"other words","subcode":"topic_full"})").value().subcode,
            nsq::Subcode::topic_full);
  EXPECT_TRUE(read(503, R"({"message":"E_STORAGE","detail":"other words","subcode":"opening"})"));
  EXPECT_TRUE(read(503, "E_NO_BROKER no publish-ready broker"));
  EXPECT_FALSE(read(503, R"({"message":"E_STORAGE","detail":"/data/E_DRAINING: fsync: io"})")) << "it may follow a write";
}

TEST_F(FullAtTheProxy, ARefusalThatAsksForACloseCountsToo) {
  start(2, kFullRefusal + " [disconnect]");
  EXPECT_EQ(flood(connect()), "OK");
  EXPECT_EQ(avoided_brokers(), 0u);
}

TEST_F(FullAtTheProxy, AFloodOpensNoConnectionsUntilTheBrokersAreAskedAgain) {
  start(3);
  sim::Client& client = connect();
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(flood(client), kFullFrame);
    EXPECT_EQ(publish(client, "other"), "OK");
  }
  EXPECT_EQ(dialled(), 3u);
  scripted[0].answer = test::ScriptedBroker::always("OK");
  world.run_for(FullTopics::kAvoidNs);
  EXPECT_EQ(flood(client), "OK");
  EXPECT_EQ(avoided_brokers(), 0u);
}

constexpr std::int64_t kPacedRefusals = kSecond / Router::kFloodPauseNs;

TEST_F(FullAtTheProxy, AClientThatOnlyFloodsIsSlowedUntilAPublishIsStored) {
  start(3);
  sim::Client& client = connect();
  const auto refused = [&] { EXPECT_EQ(flood(client), kFullFrame); };
  EXPECT_GT(turns_in_a_second(refused), 2 * kPacedRefusals);
  turns_in_a_second(refused);
  EXPECT_LE(turns_in_a_second(refused), kPacedRefusals);
  EXPECT_EQ(publish(client, "other", 2 * Router::kFloodPauseNs / kMillisecond), "OK");
  EXPECT_GT(turns_in_a_second(refused), 2 * kPacedRefusals);
}

TEST_F(FullAtTheProxy, AFloodSlowsNoClientWhosePublishesAreStoredToo) {
  start(3);
  sim::Client &flooder = connect(), &mixed = connect();
  const auto mixed_turn = [&] {
    flooder.pub("flood", "flood");
    EXPECT_EQ(flood(mixed), kFullFrame);
    EXPECT_EQ(publish(mixed, "other"), "OK");
  };
  for (int second = 0; second < 3; ++second) EXPECT_GT(turns_in_a_second(mixed_turn), kPacedRefusals);
}

TEST_F(FullAtTheProxy, ASlowedFloodGetsEachAnswerInOrderAndFindsRoomAgain) {
  start(3);
  sim::Client& client = connect();
  for (int second = 0; second < 2; ++second) turns_in_a_second([&] { flood(client); });
  for (const char* body : {"flood", "flood", "other", "flood"}) client.pub(body, body);
  for (const char* answer : {kFullFrame, kFullFrame, "OK", kFullFrame}) EXPECT_EQ(client.answer().payload, answer);
  for (int second = 0; second < 2; ++second) turns_in_a_second([&] { flood(client); });
  scripted[1].answer = test::ScriptedBroker::always("OK");
  world.run_for(FullTopics::kAvoidNs);
  EXPECT_EQ(flood(client), "OK");
}

// The other Topic needs a second Broker at the moment at which all of them are full for the flood.
TEST_F(FullAtTheProxy, AnotherTopicStillFindsASecondBroker) {
  start(3);
  EXPECT_EQ(flood(connect()), kFullFrame);
  int asked = 0;
  for (auto& broker : scripted)
    broker.answer = [&asked](const std::string&) {
      return test::ScriptedBroker::Answer{test::frame_of(asked++ == 0 ? "E_THROTTLED PUB publish budget" : "OK")};
    };
  EXPECT_EQ(publish(connect(), "other"), "OK");
  EXPECT_EQ(avoided_brokers(), 1u);
}

TEST_F(FullAtTheGateway, ThePublishGoesToABrokerWithRoomAndNoBrokerIsAvoided) {
  start(2);
  EXPECT_EQ(flood(connect()), "OK");
  EXPECT_EQ(scripted[2].bodies, std::vector<std::string>{"flood"});
  EXPECT_EQ(avoided_brokers(), 0u);
}

TEST_F(FullAtTheGateway, WithoutRoomTheConnectionClosesSoThatKodoFailsOver) {
  start(3);
  sim::Client& client = connect();
  EXPECT_EQ(flood(client), "");
  EXPECT_TRUE(client.closed());
  EXPECT_EQ(publish(connect(), "other"), "OK");
  EXPECT_EQ(avoided_brokers(), 0u);
}

class FullOverHttp : public test::Forwarding {
 protected:
  void start(std::size_t full) {
    begin(3, [](std::size_t) { return ""; });
    for (std::size_t i = 0; i < servers.size(); ++i) refuse_on(i, i < full);
  }
  void refuse_on(std::size_t broker, bool full) {
    servers[broker]->answer = [full](const std::string& head) -> std::string {
      if (!full || head.find("topic=other") != head.npos)
        return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nOK";
      const std::string body = R"({"message":"E_THROTTLED","detail":"topic is full","subcode":"topic_full"})";
      return "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) +
             "\r\n\r\n" + body;
    };
  }
};

TEST_F(FullOverHttp, OnlyThePairOfBrokerAndTopicIsAvoided) {
  start(2);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(post(i % 2 == 0 ? "/pub?topic=flood" : "/mpub?topic=%66lood", "x").status, 200);
  EXPECT_EQ(forwarder().retries(), 2u);
  for (int i = 0; i < 30; ++i) EXPECT_EQ(post("/pub?topic=other", "x").status, 200);
  for (const auto& server : servers) EXPECT_GT(server->heads.size(), 1u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_F(FullOverHttp, AFloodAsksOneBrokerForEachPublishAndFindsRoomAgain) {
  start(3);
  for (int i = 0; i < 10; ++i) {
    const sim::HttpReply reply = post("/pub?topic=flood", "x");
    EXPECT_EQ(reply.status, 429);
    EXPECT_NE(reply.body.find("topic is full"), std::string::npos);
  }
  EXPECT_EQ(asked(), 3u + 9u);
  refuse_on(1, false);
  world.run_for(FullTopics::kAvoidNs);
  EXPECT_EQ(post("/pub?topic=flood", "x").status, 200);
}

TEST_F(FullOverHttp, ARefusedDelayGoesElsewhereAndItsBrokerIsNotAvoided) {
  start(0);
  servers[0]->answer = [](const std::string&) -> std::string {
    return sim::WebServer::status(429, R"({"message":"E_THROTTLED","subcode":"too_many_delays"})");
  };
  for (int i = 0; i < 30; ++i) EXPECT_EQ(post("/pub?topic=t&defer=1000", "x").status, 200);
  EXPECT_GT(servers[0]->heads.size(), 3u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST(FullTopicsMemory, IsBoundedAndFreesWhatHasExpired) {
  FullTopics full;
  const wire::Producer broker{"b", 4150, 4151, 1};
  for (std::size_t i = 0; i <= FullTopics::kTopicsMax; ++i) full.note(std::to_string(i), broker, Instant{1});
  const std::string last = std::to_string(FullTopics::kTopicsMax);
  EXPECT_TRUE(full.is_full("0", broker, Instant{2}));
  EXPECT_FALSE(full.is_full(last, broker, Instant{2}));
  const Instant later = Instant{1} + FullTopics::kAvoidNs;
  full.note(last, broker, later);
  EXPECT_TRUE(full.is_full(last, broker, later));
  EXPECT_FALSE(full.is_full("0", broker, later));
}

}  // namespace
}  // namespace rq::proxy
