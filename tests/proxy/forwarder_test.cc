// Requests through the HTTP port to Brokers that answer, refuse, fall silent or die.
#include "core/proxy/forwarder.h"

#include "tests/proxy/http_front.h"

namespace rq::proxy {
namespace {

using test::Caller;
using test::Forwarding;

const std::string kPublish = "POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 5\r\n\r\nhello";
const std::string kInfo = "GET /info HTTP/1.1\r\nHost: p\r\n\r\n";
std::string accepting(std::size_t) { return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nOK"; }
std::string dead(std::size_t) { return "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut"; }

TEST_F(Forwarding, ARequestAndItsAnswerPassUnchanged) {
  begin(1, [](std::size_t) {
    return "HTTP/1.1 418 Short\r\nX-Own: a b\r\nConnection: X-Hop\r\nX-Hop: 1\r\nContent-Length: 2\r\n\r\nOK";
  });
  const auto reply =
      ask("POST /pub?topic=%41 HTTP/1.1\r\nHost: p\r\nX-Mine: 1\r\nUpgrade: x\r\nTransfer-Encoding: "
          "chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n");
  EXPECT_EQ(reply.status, 418);
  EXPECT_EQ(reply.body, "OK");
  EXPECT_EQ(reply.header("x-own"), "a b");
  EXPECT_EQ(reply.header("x-hop"), "");
  EXPECT_EQ(reply.header("x-rustqueue-broker"), "broker-0:4151");
  const std::string& head = servers[0]->heads.at(0);
  EXPECT_TRUE(head.starts_with("POST /pub?topic=%41 HTTP/1.1\r\n")) << head;
  EXPECT_NE(head.find("X-Mine: 1\r\n"), std::string::npos);
  EXPECT_NE(head.find("Host: broker-0:4151\r\n"), std::string::npos);
  EXPECT_EQ(head.find("Upgrade"), std::string::npos);
}

// P-15
TEST_F(Forwarding, APublishWithoutAnAnswerIsNotSentAgain) {
  begin(3, dead);
  const auto reply = ask(kPublish);
  EXPECT_EQ(reply.status, 502);
  EXPECT_TRUE(reply.body.starts_with("E_AMBIGUOUS "));
  EXPECT_EQ(asked(), 1u);
  EXPECT_EQ(forwarder().ambiguous(), 1u);
}

TEST_F(Forwarding, APublishThatNobodyGotGoesToAnotherBroker) {
  begin(2, accepting);
  servers[0]->stop();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(ask(kPublish).status, 200);
  EXPECT_EQ(asked(), 8u);
  servers[1]->stop();
  const auto reply = ask(kPublish);
  EXPECT_EQ(reply.status, 503);
  EXPECT_TRUE(reply.body.starts_with("E_NO_BROKER no broker is reachable; broker-")) << reply.body;
  EXPECT_EQ(reply.header("retry-after"), "1");
  EXPECT_EQ(forwarder().ambiguous(), 0u);
}

// P-16
TEST_F(Forwarding, AQuestionThatOneBrokerLeavesOpenIsAnsweredByAnother) {
  std::size_t questions = 0;
  begin(2, [&](std::size_t broker) { return questions++ == 0 ? dead(broker) : sim::WebServer::status(200, "all is well"); });
  const auto reply = ask(kInfo);
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, "all is well");
  for (const auto& server : servers) EXPECT_EQ(server->heads.size(), 1u);
  EXPECT_EQ(forwarder().retries(), 1u);
}

TEST_F(Forwarding, AQuestionIsAskedOfTwoBrokersAtMost) {
  begin(5, dead);
  const auto reply = ask(kInfo);
  EXPECT_EQ(reply.status, 503);
  EXPECT_TRUE(reply.body.starts_with("E_BROKER_FAILED ")) << reply.body;
  EXPECT_EQ(asked(), 2u);
  EXPECT_EQ(forwarder().ambiguous(), 0u);
}

// P-17
TEST_F(Forwarding, EachBrokerIsTriedOnceAndTheLastRejectionIsRelayed) {
  begin(3, [](std::size_t) { return "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 7\r\nContent-Length: 0\r\n\r\n"; });
  const auto reply = ask(kPublish);
  EXPECT_EQ(reply.status, 429);
  EXPECT_EQ(reply.header("retry-after"), "7");
  for (const auto& server : servers) EXPECT_EQ(server->heads.size(), 1u);
}

// P-18
TEST_F(Forwarding, AnAnswerThatIsTooLongIsNone) {
  begin(1, [](std::size_t) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(Forwarder::kAnswerBytesMax + 1) + "\r\n\r\n";
  });
  EXPECT_EQ(ask(kPublish).status, 502);
  EXPECT_EQ(ask(kInfo).status, 503);
}

// P-19, P-20
TEST_F(Forwarding, WhatCannotBePassedOnIsRefusedAtOnce) {
  begin(1, accepting);
  EXPECT_EQ(ask("POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 1001\r\n\r\n").status, 413);
  const std::string chunk = "300\r\n" + std::string(0x300, 'x') + "\r\n";
  EXPECT_EQ(ask("POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk + chunk).status, 413);
  EXPECT_EQ(ask("GET /%zz HTTP/1.1\r\nHost: p\r\n\r\n").status, 400);
  const auto wrong_method = ask("GET /channel/delete HTTP/1.1\r\nHost: p\r\n\r\n");
  EXPECT_EQ(wrong_method.status, 405);
  EXPECT_EQ(wrong_method.header("allow"), "POST");
  const Instant before = world.now();
  EXPECT_EQ(ask("POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 5\r\n\r\nhe").status, 408);
  EXPECT_GE(world.now() - before, 30 * kSecond);
  EXPECT_EQ(asked(), 0u);
  EXPECT_EQ(forwarder().budget_used(), 0u);
}

// P-22: the authority of an absolute target chooses nothing.
TEST_F(Forwarding, AnAbsoluteTargetGoesToABrokerInOriginForm) {
  begin(1, accepting);
  EXPECT_EQ(ask("GET http://elsewhere:1/stats?topic=t HTTP/1.1\r\nHost: p\r\n\r\n").status, 200);
  EXPECT_TRUE(servers[0]->heads.at(0).starts_with("GET /stats?topic=t HTTP/1.1\r\nHost: broker-0:4151\r\n"));
}

TEST_F(Forwarding, OnlyAListedPageGetsThroughAndTheBrokerDoesNotSeeItsOrigin) {
  limits.origins = {"https://app.example"};
  begin(1, accepting);
  const auto from = [this](const char* origin, const char* method, const char* target) {
    return ask(sim::http_request(method, target, "", {{"Origin", origin}}));
  };
  for (const char* target : {"/pub?topic=t", "/topic/delete?topic=t", "/v1/receive?topic=t&channel=c", "/ping"}) {
    const sim::HttpReply reply = from("https://other.example", "POST", target);
    EXPECT_EQ(reply.status, 403) << target;
    EXPECT_NE(reply.body.find("--http-origins"), std::string::npos) << reply.body;
  }
  EXPECT_EQ(asked(), 0u);
  EXPECT_EQ(from("https://app.example", "POST", "/pub?topic=t").status, 200);
  EXPECT_EQ(servers[0]->heads.back().find("Origin"), std::string::npos);
  for (const char* target : {"/lookup?topic=t", "/v1/ws/topics/t"}) {
    EXPECT_EQ(from("https://other.example", "GET", target).status, 200);
    EXPECT_NE(servers[0]->heads.back().find("Origin: https://other.example"), std::string::npos) << "the Broker decides";
  }
}

TEST_F(Forwarding, ABrokerLearnsUnderWhichForeignNameItIsRead) {
  limits.origins = {"https://app.example"};
  begin(1, accepting);
  const auto forwarded = [this](const std::string& host) {
    EXPECT_EQ(ask("GET /v1/peek?topic=t HTTP/1.1\r\nHost: " + host + "\r\nX-Forwarded-Host: claimed\r\n\r\n").status, 200);
    const std::string& head = servers[0]->heads.back();
    const std::size_t at = head.find("X-Forwarded-Host: ");
    return at == std::string::npos ? "" : head.substr(at, head.find('\r', at) - at);
  };
  EXPECT_EQ(forwarded("rebound.example:4151"), "X-Forwarded-Host: rebound.example:4151");
  for (const char* harmless : {"app.example:4151", "localhost:4151", "127.0.0.1:4151"}) EXPECT_EQ(forwarded(harmless), "");
}

TEST_F(Forwarding, AResponseToHeadKeepsItsLength) {
  begin(1, [](std::size_t) { return "HTTP/1.1 200 OK\r\nContent-Length: 77\r\n\r\n"; });
  Caller& caller = begin_request("HEAD /info HTTP/1.1\r\nHost: p\r\n\r\nHEAD /info HTTP/1.1\r\nHost: p\r\n\r\n");
  world.run_for(kSecond);
  EXPECT_EQ(sim::parse_reply(caller.link().inbox, false, true).value().header("content-length"), "77");
  EXPECT_EQ(asked(), 2u);
}

// P-21
TEST_F(Forwarding, ADeclaredLengthIsReservedAtOnceAndARequestWithoutABodyIsFree) {
  begin(1, [](std::size_t) { return ""; });
  for (int i = 0; i < 20; ++i) begin_request(kInfo);
  const std::string large = "POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 1000\r\n\r\n";
  begin_request(large);
  world.run_for(kSecond);
  EXPECT_EQ(forwarder().budget_used(), 1'000u);
  const auto reply = ask(large);
  EXPECT_EQ(reply.status, 429);
  EXPECT_EQ(reply.header("retry-after"), "1");
  EXPECT_EQ(ask(kPublish).status, 502);  // the Broker never answers
  world.run_for(kSecond);
  EXPECT_EQ(forwarder().budget_used(), 0u);
}

TEST_F(Forwarding, AChunkedBodyIsChargedAsItArrives) {
  limits = {.body_bytes_max = 200'000, .inflight_bytes_max = 200'000};
  begin(1, accepting);
  const std::string head = "POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (int i = 0; i < 30; ++i) begin_request(head + "5\r\nhello\r\n");
  world.run_for(kSecond);
  EXPECT_EQ(ask(head + "20000\r\n" + std::string(0x20000, 'x')).status, 429);
  for (std::size_t i = 0; i < 30; ++i) {
    callers[i]->send("0\r\n\r\n");
    EXPECT_EQ(callers[i]->reply().status, 200);
  }
  world.run_for(kSecond);
  EXPECT_EQ(forwarder().budget_used(), 0u);
}

TEST_F(Forwarding, UnreadResponsesAreChargedAndLeaveRoomForPublishes) {
  constexpr std::size_t kMiB = 1024 * 1024;
  limits = {.body_bytes_max = kMiB, .inflight_bytes_max = 9 * kMiB};
  begin(1, [](std::size_t) { return ""; });
  servers[0]->answer = [](const std::string& head) {
    return sim::WebServer::status(200, head.starts_with("GET") ? std::string(2 * kMiB, 'x') : "OK");
  };
  for (int i = 0; i < 2; ++i) {
    begin_request(kInfo).link().reading = false;
    world.run_for(2 * kSecond);
  }
  EXPECT_GT(forwarder().budget_used(), 4 * kMiB);
  EXPECT_EQ(ask(kInfo).body, "E_THROTTLED proxy response byte budget is exhausted");
  EXPECT_EQ(ask(kPublish).status, 200);
  world.run_for(70 * kSecond);  // the server gives up on the readers
  EXPECT_EQ(forwarder().budget_used(), 0u);
  EXPECT_EQ(ask(kInfo).status, 200);
}

TEST_F(Forwarding, TheMessageLimitAppliesToEachMessage) {
  limits.message_bytes_max = 4;
  begin(1, accepting);
  using namespace std::string_literals;
  EXPECT_EQ(post("/pub?topic=t", "four").status, 200);
  EXPECT_EQ(post("/pub?topic=t", "fives").status, 413);
  EXPECT_EQ(post("/mpub?topic=t", "four\nfour\n").status, 200);
  EXPECT_EQ(post("/mpub?topic=t", "four\nfives").status, 413);
  EXPECT_EQ(post("/mpub?topic=t&binary=true", "\0\0\0\2\0\0\0\4four\0\0\0\4four"s).status, 200);
  EXPECT_EQ(post("/mpub?topic=t&binary=true", "\0\0\0\2\0\0\0\4four\0\0\0\5fives"s).status, 413);
  EXPECT_EQ(asked(), 3u);
}

TEST_F(Forwarding, ABurstWaitsForAConnectionToTheBroker) {
  limits = {};
  begin(1, accepting);
  servers[0]->late_ns = [] { return 700 * kMillisecond; };
  for (std::uint32_t i = 0; i < Forwarder::kAttemptsPerBrokerMax + 20; ++i) begin_request(kPublish);
  world.run_for(600 * kMillisecond);
  EXPECT_EQ(asked(), Forwarder::kAttemptsPerBrokerMax);
  for (const auto& caller : callers) ASSERT_EQ(caller->reply().status, 200);
}

TEST_F(Forwarding, AFrozenBrokerHoldsOnlyThePublishThatReachedIt) {
  begin(3, accepting);
  servers[0]->process().stand_still(60 * kSecond);
  int stuck = 0;
  for (int i = 0; i < 40; ++i) stuck += begin_request(kPublish).reply(100 * kMillisecond).status == 200 ? 0 : 1;
  EXPECT_EQ(stuck, 1);
}

TEST_F(Forwarding, AWronglyAdvertisedBrokerCostsNoPublish) {
  begin(2, [](std::size_t broker) { return sim::WebServer::status(broker == 0 ? 200 : 404, "OK"); });
  Inventory::Brokers list = brokers;
  list.push_back({"no-such-name", 4150, 4151, 3});
  list.push_back({process->ip(), 4150, 80, 4});  // the proxy itself
  front().set(list, list);
  for (int i = 0; i < 30; ++i) EXPECT_EQ(ask(kPublish).status, 200);
  EXPECT_EQ(servers[0]->heads.size(), 30u);
  EXPECT_EQ(front().balancer.backoffs(), 3u);
}

TEST_F(Forwarding, AStorageErrorIsNoRejection) {
  begin(3, [](std::size_t) { return sim::WebServer::status(503, R"({"message":"E_STORAGE"})"); });
  EXPECT_EQ(ask(kPublish).status, 503);
  EXPECT_EQ(asked(), 1u);
}

TEST_F(Forwarding, AnErrorThatIsTooLongToKeepIsRelayedAtOnce) {
  begin(3, [](std::size_t) { return sim::WebServer::status(429, std::string(5'000, 'x')); });
  EXPECT_EQ(ask(kPublish).body, std::string(5'000, 'x'));
  EXPECT_EQ(asked(), 1u);
}

TEST_F(Forwarding, WithoutAnyBrokerAPublishIsRefusedAtOnce) {
  begin(0, {});
  EXPECT_EQ(begin_request(kPublish).reply(100 * kMillisecond).body, "E_NO_BROKER no publish-ready broker");
}

TEST_F(Forwarding, BytesOfAClientThatLeftAreHeldAsLongAsItsBrokerMayTake) {
  begin(1, [](std::size_t) { return ""; });
  Caller& caller = begin_request(kPublish);
  world.run_for(kSecond);
  EXPECT_EQ(forwarder().budget_used(), 5u);
  caller.link().close();
  world.run_for(Forwarder::kRequestNs);
  EXPECT_EQ(forwarder().budget_used(), 0u);
}

}  // namespace
}  // namespace rq::proxy
