// Where the proxy sends a receipt, also while its Broker stops.
#include "tests/proxy/receiving.h"

namespace rq::proxy::test {
namespace {

TEST_F(Receiving, AReceiptGoesToItsBrokerAndWaitsFiveSeconds) {
  begin_with({Mood::backlog, Mood::hangs_on_receives});
  const auto finish = [&](char node) {
    return post(std::string("/v1/finish?topic=t&channel=c&receipt=000") + node +
                "000000000001-0000000000000001-0000000000000001");
  };
  EXPECT_EQ(finish('1').body, "0");
  const Instant began = world.now();
  EXPECT_EQ(finish('2').status, 503);
  EXPECT_NEAR(world.now() - began, 5 * kSecond, kSecond);
  EXPECT_EQ(forwarder().ambiguous(), 0u);
  brokers[1].node_id = 1;
  front().set(brokers, brokers);
  EXPECT_EQ(finish('1').status, 409);
  EXPECT_EQ(receive().status, 409);
}

TEST_F(Receiving, AHundredReceiptsGoToTheirBrokerInOneRequest) {
  begin_with({Mood::backlog, Mood::backlog});
  std::string escaped;
  for (const char each : receipts(100, 2)) escaped += each == ',' ? std::string("%2C") : std::string(1, each);
  for (const std::string& list : {receipts(100, 2), escaped}) {
    EXPECT_EQ(post("/v1/finish?topic=t&channel=c&receipts=" + list).body, "1");
    EXPECT_NE(servers[1]->heads.back().find(list), std::string::npos);
  }
  EXPECT_EQ(asked(), 2u);
}

TEST_F(Receiving, ReceiptsFollowABrokerThatDiscoveryHasDroppedForAMinute) {
  begin_with({Mood::backlog, Mood::backlog});
  front().set(brokers, brokers, 2, world.now());
  front().set({brokers[1]}, {brokers[1]}, 2, world.now());
  const std::string finish = "/v1/finish?topic=t&channel=c&receipt=" + receipts(1);
  world.run_for(Forwarder::kLostBrokerNs - kSecond);
  EXPECT_EQ(post(finish).body, "0");
  world.run_for(2 * kSecond);
  EXPECT_EQ(post(finish).status, 503);
  EXPECT_EQ(asked(), 1u);
}

TEST_F(Receiving, OnlyASuccessCountsFromTheAddressOfADroppedBroker) {
  begin_with({Mood::backlog, Mood::backlog});
  front().set(brokers, brokers, 2, world.now());
  front().set({brokers[1]}, {brokers[1]}, 2, world.now());
  const auto status_after = [&](const std::string& parameter, int status, const std::string& body) {
    servers[0]->answer = [=](const std::string&) { return WebServer::status(status, body); };
    return post("/v1/finish?topic=t&channel=c&" + parameter).status;
  };
  for (const int status : {400, 403, 404, 410}) EXPECT_EQ(status_after("receipt=" + receipts(1), status, "{}"), 503);
  const pull::Result stale{.ending = pull::Ending::unknown};
  EXPECT_EQ(status_after("receipts=" + receipts(2), 200, pull::receipts_response(std::vector{stale, stale}).body), 503);
  EXPECT_EQ(status_after("receipts=" + receipts(2), 200, pull::receipts_response(std::vector{stale, pull::Result{}}).body), 200);
}

TEST_F(Receiving, AStoppingBrokerFailsNoOtherRequest) {
  begin_with({Mood::backlog, Mood::backlog});
  servers[0]->answer = [](const std::string&) { return WebServer::status(503, R"({"message":"E_DRAINING"})"); };
  for (int i = 0; i < 4; ++i) EXPECT_EQ(ask(sim::http_request("GET", "/info", "", {})).status, 200);
  EXPECT_FALSE(servers[0]->heads.empty());
  for (int i = 0; i < 4; ++i) EXPECT_EQ(post("/pub?topic=t", "x").body, "1");
  EXPECT_EQ(receive().body, "1");
}

}  // namespace
}  // namespace rq::proxy::test
