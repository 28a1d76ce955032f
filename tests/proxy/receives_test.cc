// The proxy's part in pulling, with Brokers that say what a test wants.
#include "core/pull/response.h"
#include "sim/plants/planted.h"
#include "tests/proxy/http_front.h"

namespace rq::proxy::test {
namespace {

using sim::WebServer;

constexpr std::string_view kReceive = "/v1/receive?topic=t&channel=c";

std::string receipts(std::uint64_t count, std::uint64_t node_id = 1) {
  std::vector<pull::Receipt> list;
  for (std::uint64_t i = 1; i <= count; ++i) list.push_back({node_id << 48 | i, 1, 1});
  return pull::receipts_text(list);
}

class Receiving : public Forwarding {
 protected:
  enum class Mood : std::uint8_t { empty, no_topic, backlog, hangs_on_receives, old, off };

  void begin_with(std::vector<Mood> given) {
    moods = std::move(given);
    begin(moods.size(), [this](std::size_t broker) { return answer(broker); });
  }
  std::string answer(std::size_t broker) const {
    const std::string& head = servers[broker]->heads.back();
    const Mood mood = moods[broker];
    if (mood == Mood::old) return WebServer::status(404, R"({"message":"NOT_FOUND"})");
    if (mood == Mood::off) return WebServer::status(403, R"({"message":"E_FORBIDDEN"})");
    const bool has_messages = mood == Mood::backlog || mood == Mood::hangs_on_receives;
    if (head.starts_with("GET ") && has_messages) return WebServer::document(R"({"waiting":5})");
    if (head.starts_with("GET ") && head.find("wait=0") == std::string::npos) return "";
    if (head.starts_with("GET ")) return with(mood == Mood::no_topic ? "X-RustQueue-No-Topic: true\r\n" : "", R"({"waiting":0})");
    return mood == Mood::backlog ? with("X-RustQueue-Receipt: r\r\nX-RustQueue-Waiting: 5\r\n", std::to_string(broker)) : "";
  }
  static std::string with(const std::string& headers, const std::string& body) {
    return "HTTP/1.1 200 OK\r\nConnection: close\r\n" + headers + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
           body;
  }
  // Broker 0 says that it has `waiting` messages, and has this response to every receive.
  void supply(std::uint64_t waiting, const std::string& headers, const std::string& body) {
    servers[0]->answer = [=](const std::string& head) {
      if (head.starts_with("GET ")) return with("", pull::watch_response(waiting, false).body);
      if (!head.starts_with("POST /v1/receive")) return with("", R"({"results":[{"status":200},{"status":410},{"status":200}]})");
      return with(headers + "X-RustQueue-Waiting: " + std::to_string(waiting) + "\r\n", body);
    };
  }
  static std::string batch_headers(std::uint64_t count) {
    return "X-RustQueue-Broker: 0001\r\nX-RustQueue-Lease: 1000\r\nX-RustQueue-Receipts: " + receipts(count) + "\r\n";
  }
  std::vector<std::string> requests(std::string_view start) const {  // at Broker 0
    std::vector<std::string> found;
    for (const std::string& head : servers[0]->heads)
      if (head.starts_with(start)) found.push_back(head);
    return found;
  }
  Caller& begin_receive(const std::string& more = "") {
    return begin_request(sim::http_request("POST", std::string(kReceive) + more, "", {}));
  }
  sim::HttpReply receive() { return post(std::string(kReceive) + "&wait=0"); }

  std::vector<Mood> moods;
};

TEST_F(Receiving, OneSlowWorkerReadsEveryBrokerInTurn) {
  begin_with({Mood::backlog, Mood::backlog, Mood::backlog});
  std::string served;
  for (int i = 0; i < 6; ++i, world.run_for(100 * kSecond)) served += receive().body;
  std::ranges::sort(served);
  EXPECT_EQ(served, "001122");
}

TEST_F(Receiving, IdleWorkersShareOneWatchOnEachBroker) {
  begin_with({Mood::empty, Mood::empty});
  for (int i = 0; i < 50; ++i) begin_request(sim::http_request("POST", kReceive, "", {}));
  world.run_for(10 * kSecond);
  EXPECT_EQ(asked(), 4u);
  EXPECT_EQ(receive().status, 429);
  EXPECT_EQ(front().balancer.leases(Port::http).of(brokers[0]), 0u);
  forwarder().stop_keep_alive();
  process->poke();
  EXPECT_EQ(callers.front()->reply(kSecond).status, 204);
}

TEST_F(Receiving, AShortWaitEndsOnceEveryBrokerIsKnownToBeEmpty) {
  begin_with({Mood::empty, Mood::empty, Mood::off});
  for (int i = 0; i < 20; ++i) {
    const Instant began = world.now();
    EXPECT_EQ(receive().status, 204);
    EXPECT_GE(world.now() - began, Receives::kWaitNsMin);
    EXPECT_LT(world.now() - began, 3 * Receives::kWaitNsMin);
  }
  EXPECT_EQ(asked(), 5u) << "one poll of each Broker, and then the watches stay open";
  const Instant began = world.now();
  EXPECT_EQ(post(std::string(kReceive) + "&wait=300").status, 204);
  EXPECT_NEAR(world.now() - began, 300 * kMillisecond, 20 * kMillisecond);
}

TEST_F(Receiving, AShortWaitDoesNotOverlookASlowBroker) {
  begin_with({Mood::empty, Mood::backlog});
  servers[1]->late_ns = [] { return 200 * kMillisecond; };
  EXPECT_EQ(receive().body, "1");
}

TEST_F(Receiving, AShortWaitGivesASilentBrokerOneSecond) {
  begin_with({Mood::empty, Mood::empty});
  servers[1]->answer = [](const std::string&) { return ""; };
  const Instant began = world.now();
  EXPECT_EQ(receive().status, 204);
  EXPECT_NEAR(world.now() - began, Receives::kPatienceNs, 20 * kMillisecond);
}

TEST_F(Receiving, AWatchThatOpensAfterAGapProvesNothing) {
  begin_with({Mood::empty});
  servers[0]->answer = [](const std::string&) { return WebServer::document(R"({"waiting":0})"); };
  servers[0]->late_ns = [] { return 200 * kMillisecond; };
  EXPECT_EQ(receive().status, 204);
  world.run_for(5 * kSecond);
  moods[0] = Mood::backlog;
  servers[0]->answer = [this](const std::string&) { return answer(0); };
  EXPECT_EQ(receive().body, "0");
}

TEST_F(Receiving, AHungBrokerCostsOneReceiveASecondAndThenRests) {
  begin_with({Mood::hangs_on_receives, Mood::backlog});
  const Instant began = world.now();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(receive().body, "1");
  EXPECT_LT(world.now() - began, 2 * kSecond);
  EXPECT_EQ(forwarder().receives().timeouts(), 1u);
}

TEST_F(Receiving, TheOnlyBrokerGetsMoreTimeUntilItsMessageArrives) {
  begin_with({Mood::backlog});
  servers[0]->late_ns = [this] { return servers[0]->heads.back().starts_with("POST ") ? 3 * kSecond : 0; };
  sim::HttpReply reply;
  for (int i = 0; i < 3 && reply.status != 200; ++i, world.run_for(kSecond)) reply = receive();
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(receive().status, 200);
}

TEST_F(Receiving, OnlyATopicThatNoBrokerHasIsCalledMissing) {
  begin_with({Mood::no_topic, Mood::no_topic});
  EXPECT_EQ(receive().header("x-rustqueue-no-topic"), "true");
  moods[1] = Mood::empty;
  const sim::HttpReply reply = post("/v1/receive?topic=u&channel=c&wait=0");
  EXPECT_EQ(reply.status, 204);
  EXPECT_EQ(reply.header("x-rustqueue-no-topic"), "");
}

TEST_F(Receiving, ARefusalReachesTheWorkerOnlyIfEveryBrokerRefuses) {
  begin_with({Mood::old, Mood::old});
  EXPECT_NE(receive().body.find("older than 0.15.0"), std::string::npos);
  moods[1] = Mood::off;
  world.run_for(2 * kSecond);
  EXPECT_EQ(receive().status, 403);
  moods[1] = Mood::backlog;
  world.run_for(2 * kSecond);
  EXPECT_EQ(receive().body, "1");
}

// The other Broker's watch stays open for 20 s, so nothing but the end of the rest can wake the line.
TEST_F(Receiving, ARestingBrokerIsAskedAgainWhileAReceiveWaits) {
  begin_with({Mood::empty, Mood::off});
  const auto job_after_a_rest = [this](std::string_view channel) {
    moods[1] = Mood::off;
    Caller& worker = begin_request(sim::http_request("POST", std::string(kReceive) + std::string(channel), "", {}));
    world.run_for(100 * kMillisecond);
    moods[1] = Mood::backlog;
    return worker.reply(Line::kRestNs + 100 * kMillisecond).body;
  };
  EXPECT_EQ(job_after_a_rest("1"), "1");
  const sim::Planted bug({"let_a_broker_rest_for_good"});
  EXPECT_EQ(job_after_a_rest("2"), "");
}

TEST_F(Receiving, WithoutAnyAnswerThereIsNo204) {
  begin_with({Mood::empty});
  servers[0]->answer = [](const std::string&) { return ""; };
  EXPECT_EQ(receive().status, 503);
}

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

TEST_F(Receiving, ABatchIsRelayedWithoutItsListOfReceipts) {
  begin_with({Mood::backlog});
  for (const std::size_t bytes : {100, 500'000}) {
    const std::string body(bytes, 'x');
    supply(500, batch_headers(100), body);
    const sim::HttpReply reply = begin_receive("&max=100").reply();
    EXPECT_TRUE(reply.body == body);
    EXPECT_EQ(reply.header("x-rustqueue-broker"), "0001");
    EXPECT_EQ(reply.header("x-rustqueue-receipts"), "");
  }
  EXPECT_EQ(forwarder().receives().messages(), 200u);
  EXPECT_EQ(forwarder().receives().batches(), 2u);
}

TEST_F(Receiving, MaxTravelsInAHeaderThatAnOlderBrokerIgnores) {
  begin_with({Mood::backlog});
  const sim::HttpReply reply = begin_receive("&max=7").reply();
  EXPECT_EQ(reply.body, "0");
  EXPECT_EQ(reply.header("x-rustqueue-broker"), "");
  EXPECT_NE(servers[0]->heads.back().find("X-RustQueue-Max: 7\r\n"), std::string::npos);
  EXPECT_EQ(servers[0]->heads.back().find("max="), std::string::npos);
  EXPECT_EQ(receive().header("x-rustqueue-broker"), "broker-0:4151");
  EXPECT_EQ(servers[0]->heads.back().find("X-RustQueue-Max"), std::string::npos);
}

TEST_F(Receiving, OnlyAsManyBatchesAreAskedForAsTheBacklogFills) {
  begin_with({Mood::backlog});
  supply(250, batch_headers(100), "{}");
  servers[0]->late_ns = [] { return 300 * kMillisecond; };
  for (int i = 0; i < 8; ++i) begin_receive("&max=100");
  world.run_for(500 * kMillisecond);
  EXPECT_EQ(requests("POST ").size(), 3u);
}

TEST_F(Receiving, TheLeasesOfABatchAreExtendedWhileItArrives) {
  begin_with({Mood::backlog});
  supply(500, batch_headers(100), std::string(500'000, 'x'));
  Caller& caller = begin_receive("&max=100");
  world.run_until([&] { return !caller.link().inbox.empty(); }, kSecond);
  process->stand_still(200 * kMillisecond);
  EXPECT_EQ(caller.reply().body.size(), 500'000u);
  world.run_for(kSecond);
  EXPECT_EQ(requests("POST /v1/extend?topic=t&channel=c&receipts=" + receipts(100) + " ").size(), 1u);
}

TEST_F(Receiving, AHundredReceiptsGoToTheirBrokerInOneRequest) {
  begin_with({Mood::old, Mood::backlog});
  std::string escaped;
  for (const char each : receipts(100, 2)) escaped += each == ',' ? std::string("%2C") : std::string(1, each);
  for (const std::string& list : {receipts(100, 2), escaped}) {
    EXPECT_EQ(post("/v1/finish?topic=t&channel=c&receipts=" + list).body, "1");
    EXPECT_NE(servers[1]->heads.back().find(list), std::string::npos);
  }
  EXPECT_EQ(asked(), 2u);
  EXPECT_EQ(post("/v1/finish?topic=t&channel=c&receipts=" + receipts(2)).body,
            R"({"results":[{"status":410,"reason":"unknown"},{"status":410,"reason":"unknown"}]})");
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
  for (int i = 0; i < 4; ++i) EXPECT_EQ(ask(sim::http_request("GET", "/stats", "", {})).status, 200);
  EXPECT_FALSE(servers[0]->heads.empty());
  for (int i = 0; i < 4; ++i) EXPECT_EQ(post("/pub?topic=t", "x").body, "1");
  EXPECT_EQ(receive().body, "1");
}

TEST_F(Receiving, TheNewestReceiveGoesFirstUnlessThereIsEnoughForAll) {
  begin_with({Mood::empty});
  const auto first_served = [&](std::uint64_t waiting, const std::string& more) {
    servers[0]->heads.clear();
    supply(waiting, batch_headers(1), "{}");
    servers[0]->late_ns = [] { return 500 * kMillisecond; };
    for (const char* lease : {"1001", "1002", "1003"}) {
      begin_receive(more + "&lease=" + lease);
      world.run_for(50 * kMillisecond);
    }
    world.run_for(600 * kMillisecond);
    std::string served;
    for (const std::string& head : requests("POST ")) served += head.substr(head.find("lease=") + 9, 1);
    world.run_for(5 * kSecond);
    std::ranges::sort(served);
    return served;
  };
  EXPECT_EQ(first_served(1, "1"), "3");
  EXPECT_EQ(first_served(2, "2"), "23");
  EXPECT_EQ(first_served(15, "3&max=10"), "23");
  EXPECT_EQ(first_served(3, "4"), "123");
}

TEST_F(Receiving, UnderABacklogTheOldestReceiveGoesFirst) {
  limits.connections_max = 1'000;
  begin_with({Mood::empty});
  supply(1'000, batch_headers(1), "{}");
  servers[0]->late_ns = [] { return 800 * kMillisecond; };
  for (std::uint32_t i = 0; i < Line::kInFlightMax + 10; ++i, world.run_for(5 * kMillisecond)) begin_receive();
  EXPECT_EQ(callers.front()->reply(1'500 * kMillisecond).status, 200);
  EXPECT_EQ(callers.back()->reply(100 * kMillisecond).status, 0);
}

TEST_F(Receiving, JobsThatArriveAfterTheTimeoutAreGivenBack) {
  begin_with({Mood::backlog, Mood::backlog});
  supply(500, batch_headers(3), "late");
  const auto receive_with_token = [&] {
    return ask(sim::http_request("POST", std::string(kReceive) + "&max=3", "", {{"Authorization", "Bearer secret"}})).body;
  };
  while (receive_with_token() != "1" || requests("POST ").empty()) continue;
  servers[0]->process().stand_still(20 * kSecond);
  EXPECT_EQ(receive_with_token(), "1");
  EXPECT_EQ(forwarder().receives().timeouts(), 1u);
  world.run_for(25 * kSecond);
  const auto requeues = requests("POST /v1/requeue?topic=t&channel=c&receipts=" + receipts(3) + "&attempt=false ");
  ASSERT_EQ(requeues.size(), 1u);
  EXPECT_NE(requeues[0].find("Authorization: Bearer secret"), std::string::npos);
  EXPECT_EQ(forwarder().receives().given_back(), 2u);
}

TEST_F(Receiving, AJobIsGivenBackIfItsWorkerHasLeft) {
  begin_with({Mood::backlog});
  for (const std::size_t bytes : {1, 500'000}) {
    supply(5, "X-RustQueue-Receipt: " + receipts(1) + "\r\n", std::string(bytes, 'x'));
    EXPECT_EQ(receive().status, 200);
    servers[0]->heads.clear();
    servers[0]->process().stand_still(500 * kMillisecond);
    Caller& caller = begin_receive();
    world.run_for(100 * kMillisecond);
    caller.end_output();
    world.run_for(kSecond);
    EXPECT_EQ(requests("POST /v1/requeue?topic=t&channel=c&receipts=" + receipts(1) + "&attempt=false ").size(), 1u);
  }
  EXPECT_EQ(forwarder().receives().messages(), 2u);
}

TEST_F(Receiving, AJobWhoseBodyBreaksOffIsGivenBack) {
  begin_with({Mood::backlog});
  supply(5, "X-RustQueue-Receipt: " + receipts(1) + "\r\n", "whole");
  servers[0]->answer = [whole = servers[0]->answer](const std::string& head) {
    const std::string response = whole(head);
    return response.ends_with("whole") ? response.substr(0, response.size() - 1) : response;
  };
  EXPECT_EQ(receive().status, 503);
  world.run_for(kSecond);
  EXPECT_EQ(requests("POST /v1/requeue").size(), 1u);
}

TEST_F(Receiving, ManyDifferentNamesLeaveABoundedNumberOfLines) {
  begin_with({Mood::off});
  Caller& caller = begin_request("");
  for (std::size_t i = 0; i < Receives::kIdleLinesMax + 10; ++i) {
    caller.send(sim::http_request("POST", std::string(kReceive) + std::to_string(i), "", {{"Connection", "keep-alive"}}));
    ASSERT_EQ(caller.reply().status, 403);
    caller.link().inbox.clear();
  }
  forwarder().receives().check_invariants();
}

}  // namespace
}  // namespace rq::proxy::test
