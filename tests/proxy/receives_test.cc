// Which Broker a receive goes to, in which order, and when its wait ends.
#include "sim/plants/planted.h"
#include "tests/proxy/receiving.h"

namespace rq::proxy::test {
namespace {

TEST_F(Receiving, OneSlowWorkerReadsEveryBrokerInTurn) {
  begin_with({Mood::backlog, Mood::backlog, Mood::backlog});
  std::string served;
  for (int i = 0; i < 6; ++i, world.run_for(100 * kSecond)) served += receive().body;
  std::ranges::sort(served);
  EXPECT_EQ(served, "001122");
}

TEST_F(Receiving, IdleWorkersShareOneWatchOnEachBroker) {
  begin_with({Mood::empty, Mood::empty});
  for (int i = 0; i < 50; ++i) begin_receive("&wait=20000");
  world.run_for(10 * kSecond);
  EXPECT_EQ(asked(), 4u);
  EXPECT_EQ(receive().status, 429);
  EXPECT_EQ(front().balancer.leases(Port::http).of(brokers[0]), 0u);
  forwarder().stop_keep_alive();
  process->poke();
  EXPECT_EQ(callers.front()->reply(kSecond).status, 204);
}

TEST_F(Receiving, AShortWaitEndsOnceEveryBrokerIsKnownToBeEmpty) {
  begin_with({Mood::empty, Mood::empty, Mood::forbids});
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

TEST_F(Receiving, AReceiveWaitsForTwoSecondsByDefault) {
  begin_with({Mood::empty});
  const Instant began = world.now();
  EXPECT_EQ(post(kReceive).status, 204);
  EXPECT_NEAR(world.now() - began, 2 * kSecond, 20 * kMillisecond);
}

TEST_F(Receiving, AShortWaitDoesNotOverlookASlowBroker) {
  begin_with({Mood::empty, Mood::backlog});
  servers[1]->late_ns = [] { return 200 * kMillisecond; };
  EXPECT_EQ(receive().body, "1");
}

TEST_F(Receiving, AShortWaitEndsAtOnceWhenAnotherConsumerWasFaster) {
  begin_with({Mood::backlog});
  servers[0]->late_ns = [] { return 50 * kMillisecond; };
  servers[0]->answer = [this](const std::string& head) {
    if (head.starts_with("GET ")) return answer(0);
    moods[0] = Mood::empty;
    return WebServer::status(204);
  };
  const Instant began = world.now();
  EXPECT_EQ(receive().status, 204);
  EXPECT_LT(world.now() - began, 150 * kMillisecond);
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

TEST_F(Receiving, ASlowBrokerKeepsItsTimeWhileItIsOffTheList) {
  begin_with({Mood::backlog, Mood::empty});
  servers[0]->late_ns = [this] { return servers[0]->heads.back().starts_with("POST ") ? 3 * kSecond : 0; };
  sim::HttpReply reply;
  for (int i = 0; i < 3 && reply.status != 200; ++i) {
    front().set({brokers[1]}, {brokers[1]});
    EXPECT_EQ(receive().status, 204);
    world.run_for(Line::kRestAfterTimeoutNs);
    front().set(brokers, brokers);
    reply = receive();
  }
  EXPECT_EQ(reply.status, 200);
}

TEST_F(Receiving, OneOfManyReceivesCreatesAMissingTopicOnOneBroker) {
  begin_with({Mood::no_topic, Mood::no_topic});
  servers[0]->late_ns = [] { return 100 * kMillisecond; };
  for (int i = 0; i < 5; ++i) begin_receive("&wait=0");
  for (const auto& caller : callers) {
    const sim::HttpReply reply = caller->reply();
    EXPECT_EQ(reply.status, 204);
    EXPECT_EQ(reply.header("x-rustqueue-no-topic"), "");
  }
  EXPECT_EQ(requests("POST ", 0).size(), 1u);
  EXPECT_EQ(requests("POST ", 1).size(), 0u);
}

TEST_F(Receiving, ATopicThatASlowBrokerHasIsNotCreatedAgain) {
  begin_with({Mood::no_topic, Mood::empty});
  servers[1]->late_ns = [] { return 200 * kMillisecond; };
  EXPECT_EQ(receive().status, 204);
  EXPECT_TRUE(requests("POST ").empty());
}

TEST_F(Receiving, ABrokerThatDeclinesOrRefusesToCreateTheTopicIsPassedOver) {
  begin_with({Mood::declines, Mood::fenced, Mood::no_topic, Mood::no_topic});
  const sim::HttpReply reply = receive();
  EXPECT_EQ(reply.status, 204);
  EXPECT_EQ(reply.header("x-rustqueue-no-topic"), "");
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(requests("POST ", i).size(), i < 3 ? 1u : 0u) << i;
}

TEST_F(Receiving, ATopicThatEveryBrokerDeclinesIsCalledMissingAndAskedForAgainLater) {
  begin_with({Mood::declines, Mood::declines});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(receive().header("x-rustqueue-no-topic"), "true");
  EXPECT_EQ(requests("POST ").size(), 1u);
  moods[1] = Mood::no_topic;
  world.run_for(Line::kDeclinedNs);
  EXPECT_EQ(receive().header("x-rustqueue-no-topic"), "");
}

TEST_F(Receiving, TheWorkerOfAFencedTopicHearsOfTheFence) {
  begin_with({Mood::fenced, Mood::fenced});
  for (int i = 0; i < 5; ++i, world.run_for(700 * kMillisecond)) EXPECT_EQ(receive().status, 409);
}

TEST_F(Receiving, ARefusalReachesTheWorkerOnlyIfEveryBrokerRefuses) {
  begin_with({Mood::no_broker, Mood::no_broker});
  EXPECT_NE(receive().body.find("has sent an unusable response"), std::string::npos);
  moods[1] = Mood::forbids;
  world.run_for(2 * kSecond);
  EXPECT_EQ(receive().status, 403);
  moods[1] = Mood::backlog;
  world.run_for(2 * kSecond);
  EXPECT_EQ(receive().body, "1");
}

TEST_F(Receiving, OneBrokerWithPullingOffRefusesEveryReceiveEvenIfItAnswersLast) {
  begin_with({Mood::backlog, Mood::off});
  servers[1]->late_ns = [] { return 200 * kMillisecond; };
  for (int i = 0; i < 10; ++i, world.run_for(400 * kMillisecond)) {
    const sim::HttpReply reply = receive();
    EXPECT_EQ(reply.status, 403);
    EXPECT_NE(reply.body.find("on the Broker broker-1:4151; set queue.http_consumers"), std::string::npos) << reply.body;
  }
  EXPECT_TRUE(requests("POST ").empty());
  moods[1] = Mood::empty;
  world.run_for(Line::kRestNs);
  EXPECT_EQ(receive().body, "0");
}

TEST_F(Receiving, ABrokerWithPullingOffCountsOnlyWhileItIsListed) {
  begin_with({Mood::backlog, Mood::off});
  EXPECT_EQ(receive().status, 403);
  front().set({brokers[0]}, {brokers[0]});
  EXPECT_EQ(receive().body, "0");
  front().set(brokers, brokers);
  EXPECT_EQ(receive().status, 403);
}

TEST_F(Receiving, AMissingGrantOnOneBrokerDoesNotCloseTheOthers) {
  begin_with({Mood::backlog, Mood::forbids});
  EXPECT_EQ(receive().body, "0");
}

TEST_F(Receiving, ASilentBrokerHoldsUpOnlyTheFirstReceive) {
  begin_with({Mood::backlog, Mood::empty});
  servers[1]->answer = [](const std::string&) { return ""; };
  for (int i = 0; i < 30; ++i, world.run_for(500 * kMillisecond)) {
    const Instant began = world.now();
    EXPECT_EQ(receive().body, "0");
    EXPECT_NEAR(world.now() - began, i == 0 ? Line::kFirstPollNs : 0, 50 * kMillisecond);
  }
}

// The other Broker's watch stays open for 20 s, so nothing but the end of the rest can wake the line.
TEST_F(Receiving, ARestingBrokerIsAskedAgainWhileAReceiveWaits) {
  begin_with({Mood::empty, Mood::forbids});
  const auto job_after_a_rest = [this](std::string_view channel) {
    moods[1] = Mood::forbids;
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

TEST_F(Receiving, ManyDifferentNamesLeaveABoundedNumberOfLines) {
  begin_with({Mood::forbids});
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
