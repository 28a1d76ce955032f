// Cancels through the HTTP port, in front of scripted Brokers. The cluster simulation sends them to real ones.
#include "core/wire/cancellation.h"
#include "tests/proxy/http_front.h"

namespace rq::proxy {
namespace {

class Cancelling : public test::Forwarding {
 protected:
  static constexpr const char *kOfFirst = "0001000000000005", *kOfSecond = "0002000000000005";

  Cancelling() {
    begin(3, [this](std::size_t broker) { return says[broker]; });
    front().set(brokers, brokers, 3);
  }
  static std::string reply(int status, const std::string& body) {
    return "HTTP/1.1 " + std::to_string(status) + " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }
  static std::string cancelled(std::uint64_t node_id, const std::string& id) {
    return reply(200, wire::cancellation_json({.node_id = node_id, .results = {{.id = id, .result = "cancelled"}}}));
  }
  // Such as "503 E_UNRESOLVED cancelled unresolved".
  std::string cancel(const std::string& ids) {
    const sim::HttpReply got = post("/topic/cancel?topic=t&id=" + ids);
    const wire::Cancellation answer = wire::read_cancellation(got.body).value_or(wire::Cancellation{.message = got.body});
    std::string out = std::to_string(got.status) + (answer.message.empty() ? "" : " " + answer.message);
    for (const wire::CancelResult& result : answer.results) out += " " + result.result;
    return out;
  }

  const std::string both = std::string(kOfFirst) + "," + kOfSecond;
  std::vector<std::string> says{cancelled(1, kOfFirst), cancelled(2, kOfSecond), ""};  // The third Broker hangs.
};

TEST_F(Cancelling, OnlyTheBrokersOfTheIdsAreAskedAndEachForItsOwn) {
  const Instant before = world.now();
  EXPECT_EQ(cancel(both + ",0009000000000001"), "200 cancelled cancelled unknown");
  EXPECT_LT(world.now() - before, kSecond);
  EXPECT_EQ(asked(), 2u);
  EXPECT_TRUE(servers[1]->heads.at(0).starts_with(std::string("POST /topic/cancel?id=") + kOfSecond + "&topic=t "));
  EXPECT_EQ(cancel("0009000000000001"), "404 E_MESSAGE_NOT_FOUND unknown");
}

TEST_F(Cancelling, AnIdWhoseBrokerCannotAnswerIsUnresolved) {
  for (const std::string& answer :
       {reply(503, R"({"message":"E_DRAINING"})"), reply(200, "OK"), cancelled(7, kOfSecond), cancelled(2, kOfFirst)}) {
    says[1] = answer;
    EXPECT_EQ(cancel(both), "503 E_UNRESOLVED cancelled unresolved") << answer;
  }
  servers[1]->process().kill();
  EXPECT_EQ(cancel(both), "503 E_UNRESOLVED cancelled unresolved");
}

TEST_F(Cancelling, AnIdOfAnUnlistedBrokerIsUnresolvedWhileOneIsMissing) {
  front().set(brokers, brokers, 4);
  EXPECT_EQ(cancel(std::string(kOfFirst) + ",0004000000000001"), "503 E_UNRESOLVED cancelled unresolved");
  EXPECT_EQ(cancel(both), "200 cancelled cancelled");
}

TEST_F(Cancelling, WhileDiscoveryIsStaleOnlyAnIdOfAnUnknownBrokerIsUnresolved) {
  Inventory inventory(1, Inventory::WhenStale::remember);
  inventory.learn(0, 1, brokers, brokers, {}, 3);
  inventory.end_round({});
  inventory.end_round(Instant{} + 60 * kSecond);
  ASSERT_TRUE(inventory.stale());
  const std::string query = "topic=t&id=" + both + ",0009000000000001";
  const CancelPlan plan = plan_cancel({.path = "/topic/cancel", .query = query}, inventory).value();
  EXPECT_EQ(plan.parts.size(), 2u);
  EXPECT_EQ(plan.results.at(2).result, "unresolved");
}

TEST_F(Cancelling, ARefusalStandsForTheRequestOnlyIfEveryBrokerGivesIt) {
  says[1] = reply(404, R"({"message":"CHANNEL_NOT_FOUND"})");
  EXPECT_EQ(cancel(both), "409 E_REFUSED cancelled refused");
  says[0] = says[1];
  EXPECT_EQ(cancel(both), "404 CHANNEL_NOT_FOUND");
}

TEST_F(Cancelling, NothingIsSentWhileTwoBrokersShareANodeIdOrAnIdIsMalformed) {
  EXPECT_EQ(cancel(both + ",7"), "400 E_BAD_ARGUMENT");
  brokers[2].node_id = 2;
  front().set(brokers, brokers, 3);
  EXPECT_NE(cancel(kOfFirst).find("409 E_SHARED_NODE_ID"), std::string::npos);
  EXPECT_EQ(asked(), 0u);
}

}  // namespace
}  // namespace rq::proxy
