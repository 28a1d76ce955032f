// Producers whose protocol the proxy follows: moves, retries, doubt, heartbeats and limits.
#include "core/proxy/session.h"

#include <set>

#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

using test::frame_of;
using test::ScriptedBroker;
using Bodies = std::vector<std::string>;

class Following : public testing::Test, public test::TcpStage<Session> {
 protected:
  void start(TcpLimits limits = {.age_seconds = 0}) { begin(limits, limits.retry_bytes_max); }
  void TearDown() override {
    for (sim::Client& client : clients) client.close();
    EXPECT_TRUE(world.run_until([&] { return front().port.size() == 0; }, 200 * kSecond));
    EXPECT_EQ(front().budget.used(), 0u);
    for (std::size_t i = 0; i < all.size(); ++i) EXPECT_EQ(connections_to(i), 0u);
  }
  static Bodies texts(const sim::Client& client) {
    Bodies out;
    for (const sim::Frame& frame : client.frames()) out.push_back(frame.payload);
    return out;
  }
};

TEST_F(Following, EachConnectionHasABrokerOfItsOwn) {
  add_scripted(3);
  start();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(publish(connect(), "m"), "OK");
  for (const ScriptedBroker& broker : scripted) EXPECT_EQ(broker.bodies, Bodies{"m"});
}

// P-03
TEST_F(Following, OneConnectionTooManyIsClosedWithoutAByte) {
  add_scripted(1);
  start({.connections_max = 2});
  sim::Client& first = connect();
  connect();
  sim::Client& third = connect();
  EXPECT_TRUE(third.wait_closed(100));
  EXPECT_EQ(third.raw(), "");
  first.close();
  world.run_for(kSecond);
  EXPECT_EQ(publish(connect(), "m"), "OK");
}

// P-04
TEST_F(Following, DeadFrozenAndUnresolvableBrokersCostOneDelayAndNoError) {
  add_scripted(4);
  all.push_back({"no-such-name", 4150, 4151, 5});
  scripted[0].stop();
  scripted[1].process().stand_still(600 * kSecond);
  start();
  world.partition("front", "broker-2");
  for (int i = 0; i < 8; ++i) connect().pub("t", "m");
  for (sim::Client& client : clients) EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(scripted[3].bodies.size(), 8u);
  EXPECT_GE(front().balancer.backoffs(), 4u);
}

TEST_F(Following, NewConnectionsAvoidABrokerThatHasJustFailed) {
  add_scripted(2);
  start();
  world.partition("front", "broker-0");
  EXPECT_EQ(publish(connect(), "slow"), "OK");
  for (int i = 0; i < 5; ++i) EXPECT_EQ(publish(connect(), "fast", 20), "OK");
}

// P-05
TEST_F(Following, AConnectionMovesWithinATenthAroundItsAgeAndStaysOpen) {
  add_real(4);
  start({.age_seconds = 300});
  list({all[0]});
  const Instant began = world.now();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(publish(connect(), "m"), "OK");
  list(all);
  ASSERT_TRUE(world.run_until([&] { return counters().rotations > 0; }, 400 * kSecond));
  EXPECT_GE(world.now() - began, 270 * kSecond);
  ASSERT_TRUE(world.run_until([&] { return connections_to(0) == 5; }, 400 * kSecond));
  EXPECT_LE(world.now() - began, 331 * kSecond);
  for (sim::Client& client : clients) EXPECT_EQ(publish(client, "m"), "OK");
}

// With an age of one second, many connections move in the same turn.
TEST_F(Following, MovesByAgeReachABalanceAndKeepIt) {
  add_scripted(2);
  start({.age_seconds = 1});
  list({all[0]});
  for (int i = 0; i < 12; ++i) connect();
  for (sim::Client& client : clients) client.pub("t", "m");
  for (sim::Client& client : clients) EXPECT_EQ(client.answer().payload, "OK");
  list(all);
  world.run_for(10 * kSecond);
  EXPECT_EQ(connections_to(0), 6u);
  EXPECT_EQ(connections_to(1), 6u);
  EXPECT_EQ(counters().rotations, 6u);
}

TEST_F(Following, WithoutAnotherBrokerAConnectionStays) {
  add_scripted(1);
  start({.age_seconds = 1});
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  world.run_for(10 * kSecond);
  list({});
  world.run_for(10 * kSecond);
  EXPECT_EQ(publish(client, "b"), "OK");
  EXPECT_EQ(scripted[0].connections, 1u);
}

// P-06
TEST_F(Following, AClientThatHasFinishedWritingStillGetsItsResponses) {
  add_real(1);
  start();
  sim::Client& client = connect();
  client.send(sim::pub_command("t", "whole") + sim::pub_command("t", "truncated").substr(0, 12));
  client.shutdown_write();
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), (Bodies{"OK", "E_BAD_MESSAGE PUB failed to read message body"}));
  EXPECT_EQ(stored(0), Bodies{"whole"});
}

// P-07
TEST_F(Following, ConnectionsOfABrokerThatLeavesMoveAndTheOthersStay) {
  add_scripted(2);
  start();
  for (int i = 0; i < 6; ++i) EXPECT_EQ(publish(connect(), "m"), "OK");
  list({all[1]});
  EXPECT_EQ(connections_to(0), 0u);
  EXPECT_EQ(connections_to(1), 6u);
  EXPECT_EQ(counters().rotations, 3u);
  for (sim::Client& client : clients) EXPECT_FALSE(client.closed());
}

// P-08
TEST_F(Following, PipelinedPublishesAreStoredOnceThroughManyMoves) {
  add_real(2);
  for (auto& broker : real) broker.process().disk().faults.latency_ns_max = 50 * kMillisecond;
  start({.age_seconds = 1});
  sim::Client& client = connect();
  std::multiset<std::string> sent, found;
  for (int i = 0; i < 600; ++i) {
    client.pub("t", *sent.insert("message " + std::to_string(i)));
    world.run_for(30 * kMillisecond);
  }
  ASSERT_TRUE(client.wait_frames(600));
  EXPECT_EQ(texts(client), Bodies(600, "OK"));
  EXPECT_GE(counters().rotations, 8u);
  for (const std::size_t number : {0u, 1u}) std::ranges::copy(stored(number), std::inserter(found, found.end()));
  EXPECT_EQ(found, sent);
}

TEST_F(Following, HeartbeatsKeepTheirIntervalThroughMovesAndTheBrokersAreAnswered) {
  add_real(2);
  start({.age_seconds = 1});
  sim::Client& client = connect();
  client.identify(R"({"client_id":"me","feature_negotiation":true,"heartbeat_interval":3000})");
  EXPECT_TRUE(client.answer().payload.starts_with(R"({"max_rdy_count":2500,)"));
  world.run_for(30'500 * kMillisecond);
  EXPECT_EQ(client.heartbeats(), 10u);
  EXPECT_TRUE(client.frames().empty());
  list({all[0]});
  world.run_for(kSecond);
  const std::uint64_t connections = real[0].broker().counters().tcp_connections_total;
  world.run_for(30 * kSecond);
  EXPECT_TRUE(real[0].broker().has_client("me"));
  EXPECT_EQ(real[0].broker().counters().tcp_connections_total, connections);
}

TEST_F(Following, AClientThatAnswersNoHeartbeatIsClosed) {
  add_real(1);
  start();
  sim::Client& client = connect();
  client.answer_heartbeats(false);
  client.identify(R"({"heartbeat_interval":1000})");
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_FALSE(client.wait_closed(1'900));
  EXPECT_TRUE(client.wait_closed(1'200));
}

TEST_F(Following, TheBrokersRefusalOfAnIdentifyReachesTheClient) {
  add_real(2);
  start();
  sim::Client& client = connect();
  client.identify(R"({"heartbeat_interval":5})");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), Bodies{"E_BAD_BODY IDENTIFY heartbeat interval (5) is invalid"});
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_F(Following, IdentifyIsAnsweredWithinFourSecondsWhileAllBrokersStandStill) {
  add_real(2);
  start();
  for (auto& broker : real) broker.process().stand_still(6 * kSecond);
  sim::Client &client = connect(), &odd = connect();
  client.identify(R"({"feature_negotiation":true,"msg_timeout":5000})");
  odd.identify(R"({"heartbeat_interval":500000})");
  const std::string reply = client.answer(4'000).payload;
  EXPECT_EQ(publish(client, "m"), "OK");
  sim::Client& direct = connect_to(real[0].process().ip());
  direct.identify(R"({"feature_negotiation":true,"msg_timeout":5000})");
  EXPECT_EQ(reply, direct.answer().payload);
  EXPECT_TRUE(odd.wait_closed()) << "the Broker refuses its settings";
  EXPECT_EQ(texts(odd), Bodies{"OK"}) << "no command is pending, so an error would be unasked";
}

TEST_F(Following, TheProxysOwnReplyToIdentifyAsksForAuthIfTheBrokersDid) {
  add_scripted(1);
  scripted[0].greeting = R"({"auth_required":true})";
  start();
  EXPECT_EQ(publish(connect(), "m"), "OK");
  scripted[0].process().stand_still(6 * kSecond);
  sim::Client& client = connect();
  client.identify(R"({"feature_negotiation":true})");
  EXPECT_NE(client.answer(4'000).payload.find(R"("auth_required":true)"), std::string::npos);
}

TEST_F(Following, ItNeverMovesToABrokerThatRequiresAuth) {
  add_scripted(2);
  scripted[1].greeting = R"({"auth_required":true})";
  start({.age_seconds = 1});
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  world.run_for(10 * kSecond);
  EXPECT_EQ(publish(client, "b"), "OK");
  EXPECT_GT(scripted[1].connections, 0u);
  EXPECT_EQ(scripted[0].bodies, (Bodies{"a", "b"}));
}

TEST_F(Following, OnlyTheRejectedPublishIsRetriedAndResponsesKeepTheirOrder) {
  add_scripted(2);
  scripted[0].answer = [](const std::string& body) {
    return ScriptedBroker::Answer{frame_of(body == "b" ? "E_PUB_RETRY no" : "OK"), kSecond};
  };
  scripted[1].answer = ScriptedBroker::always("E_THROTTLED last");
  start();
  sim::Client& client = connect();
  for (const char* body : {"a", "b", "c"}) client.pub("t", body);
  ASSERT_TRUE(client.wait_frames(3));
  EXPECT_EQ(texts(client), (Bodies{"OK", "E_THROTTLED last", "OK"}));
  EXPECT_EQ(scripted[0].bodies, (Bodies{"a", "b", "c"}));
  EXPECT_EQ(scripted[1].bodies, Bodies{"b"});
  EXPECT_FALSE(client.closed());
}

TEST_F(Following, OverloadOfAllBrokersDoesNotOpenConnectionsForEachPublish) {
  add_scripted(3);
  for (ScriptedBroker& broker : scripted) broker.answer = ScriptedBroker::always("E_THROTTLED PUB disk pressure");
  start();
  sim::Client& client = connect();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(publish(client, "m", 20), "E_THROTTLED PUB disk pressure");
  for (ScriptedBroker& broker : scripted) EXPECT_EQ(broker.connections, 1u);
}

TEST_F(Following, APublishWaitsForTheBrokerThatTheListDoesNotNameYet) {
  add_real(2);
  start();
  list({all[0]});
  drain(0);
  sim::Client& client = connect();
  client.pub("t", "m");
  EXPECT_FALSE(client.wait_frames(1, 4'000));
  list({all[1]});
  EXPECT_EQ(client.answer(100).payload, "OK");
  EXPECT_EQ(stored(1), Bodies{"m"});
}

TEST_F(Following, WhenNoBrokerAppearsTheErrorIsTrueAndTheConnectionStaysUsable) {
  add_real(1);
  start();
  drain(0);
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "E_DRAINING PUB broker is draining");
  EXPECT_EQ(publish(client, "b", 100), "E_DRAINING PUB broker is draining");
  real[0].kill();
  world.run_for(kSecond);
  EXPECT_EQ(publish(client, "c", 100), "E_NO_BROKER no publish-ready broker");
  real[0].boot();
  world.run_for(kSecond);
  EXPECT_EQ(publish(client, "d"), "OK");
  EXPECT_EQ(stored(0), Bodies{"d"});
}

TEST_F(Following, AnUnansweredPublishBehindARejectionIsAmbiguousAndNothingIsSentAgain) {
  add_scripted(2);
  scripted[0].answer = [](const std::string& body) {
    return body == "a" ? ScriptedBroker::Answer{frame_of("E_DRAINING x"), kSecond, true} : ScriptedBroker::Answer{};
  };
  start();
  sim::Client& client = connect();
  for (const char* body : {"a", "b", "c"}) client.pub("t", body);
  EXPECT_TRUE(client.wait_closed());
  const std::string ambiguous = "E_AMBIGUOUS Broker connection failed after sending the body";
  EXPECT_EQ(texts(client), (Bodies{"E_DRAINING x", ambiguous, ambiguous}));
  EXPECT_FALSE(client.was_reset());
  EXPECT_TRUE(scripted[1].bodies.empty());
  EXPECT_EQ(counters().ambiguous, 2u);
}

TEST_F(Following, NoOkFollowsAnAmbiguousPublish) {
  add_scripted(2);
  scripted[0].answer = [](const std::string& body) {
    return ScriptedBroker::Answer{frame_of(body == "a" ? "E_THROTTLED x" : "OK"), kSecond};
  };
  scripted[1].answer = [](const std::string&) { return ScriptedBroker::Answer{"", 0, true}; };
  start();
  sim::Client& client = connect();
  for (const char* body : {"a", "b"}) client.pub("t", body);
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), Bodies{"E_AMBIGUOUS Broker connection failed after sending the body"});
}

TEST_F(Following, ABrokerLostWhileIdleOrInsideABodyIsReplacedSilently) {
  add_real(3);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  real[0].kill();
  world.run_for(kSecond);
  const std::string command = sim::pub_command("t", "in two halves");
  client.send(command.substr(0, 15));
  world.run_for(kSecond);
  const std::size_t second = connections_to(1) > 0 ? 1 : 2;
  real[second].kill();
  world.run_for(kSecond);
  client.send(command.substr(15));
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(stored(3 - second), Bodies{"in two halves"});
}

TEST_F(Following, AFrozenBrokerThatLeavesTheListEndsTheWait) {
  add_scripted(2);
  scripted[0].answer = [](const std::string&) { return ScriptedBroker::Answer{}; };
  start();
  sim::Client& client = connect();
  client.pub("t", "m");
  EXPECT_FALSE(client.wait_frames(1, 12'000));
  list({all[1]});
  EXPECT_EQ(client.answer(100).payload, "E_AMBIGUOUS Broker publish response timed out");
}

TEST_F(Following, PublishesThatCrossTheCloseOfAStoppingBrokerGoToAnother) {
  add_real(2);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  world.partition("broker-0", "front");
  real[0].request_stop();
  world.run_for(100 * kMillisecond);
  client.pub("t", "b");
  world.run_for(100 * kMillisecond);
  world.heal();
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(stored(1), Bodies{"b"});
  EXPECT_FALSE(real[0].running());
}

TEST_F(Following, ABrokerConfiguredToDisconnectStillDisconnectsAfterTheRetries) {
  add_real(2, [](broker::Config& config) { config.limits.disconnect_on_retriable_publish_error = true; });
  start();
  drain(0);
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  drain(1);
  client.pub("t", "b");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_TRUE(client.frames().empty());
  EXPECT_EQ(counters().ambiguous, 0u);
}

TEST_F(Following, BeyondTheBudgetAPublishStreamsWithoutARetry) {
  add_real(2);
  start({.age_seconds = 0, .retry_bytes_max = 100'000});
  sim::Client& client = connect();
  const std::string large(2'000'000, 'x');
  EXPECT_EQ(publish(client, large), "OK");
  drain(0);
  EXPECT_EQ(publish(client, large), "E_DRAINING PUB broker is draining");
  EXPECT_EQ(publish(client, "small"), "OK");
  EXPECT_EQ(counters().unkept, 2u);
  EXPECT_EQ(stored(0), Bodies{large});
}

TEST_F(Following, ALargeRejectedPublishDoesNotBlockTheOneBehindIt) {
  add_real(2);
  start();
  drain(0);
  sim::Client& client = connect();
  for (const char fill : {'a', 'b', 'c'}) client.pub("t", std::string(700'000, fill));
  ASSERT_TRUE(client.wait_frames(3));
  EXPECT_EQ(texts(client), Bodies(3, "OK"));
  EXPECT_EQ(stored(1).size(), 3u);
}

TEST_F(Following, TheBrokersSizeLimitIsReportedBeforeTheBody) {
  add_real(1);
  start();
  sim::Client& client = connect();
  client.send(std::string("PUB t\n\x7f\0\0\0", 10));
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), Bodies{"E_BAD_MESSAGE PUB message too big 2130706432 > 20971520"});
}

TEST_F(Following, TheProxysOwnMessageLimitHoldsForEveryKindOfPublish) {
  add_real(1);
  start({.message_bytes_max = 10});
  const std::string fits(10, 'a'), over(11, 'b');
  sim::Client &single = connect(), &batch = connect();
  single.send(sim::pub_command("t", fits) + sim::dpub_command("t", 1, over));
  batch.send_split(sim::mpub_command("t", {fits, fits}) + sim::mpub_command("t", {fits, over}), 3);
  EXPECT_TRUE(single.wait_closed() && batch.wait_closed());
  EXPECT_EQ(texts(single), (Bodies{"OK", "E_BAD_MESSAGE DPUB message too big 11 > 10"}));
  EXPECT_EQ(texts(batch), (Bodies{"OK", "E_BAD_MESSAGE MPUB message too big 11 > 10"}));
  EXPECT_EQ(stored(0), Bodies(3, fits));
}

TEST_F(Following, TheCommandTimeoutStartsAtTheFirstByte) {
  add_real(1);
  start({.command_ns = 200 * kMillisecond});
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  EXPECT_FALSE(client.wait_closed(5'000));
  client.send("PU");
  EXPECT_FALSE(client.wait_closed(150));
  client.send(sim::pub_command("t", "stalled").substr(2, 10));
  EXPECT_TRUE(client.wait_closed(60));
  EXPECT_EQ(texts(client), Bodies{"E_INVALID PUB timed out"});
}

TEST_F(Following, AtShutdownEveryForwardedPublishIsAnsweredAndNoLaterOneIsForwarded) {
  add_scripted(1);
  scripted[0].answer = ScriptedBroker::always("OK", kSecond);
  start();
  sim::Client& client = connect();
  for (const char* body : {"a", "b"}) client.pub("t", body);
  world.run_for(100 * kMillisecond);
  front().port.finish_all();
  client.pub("t", "late");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), Bodies(2, "OK"));
  EXPECT_EQ(scripted[0].bodies, (Bodies{"a", "b"}));
}

// --- tunnels

TEST_F(Following, WhatTheProxyDoesNotFollowGetsTheBrokersOwnResponse) {
  add_real(1);
  start();
  const std::string pub = sim::pub_command("t", "m");
  for (const std::string& input :
       Bodies{"  V1", "  V2HELLO\n", "  V2PUB\n", "  V2PUB !\n", "  V2NOP\nRDY 1\n", "  V2" + pub + "CLS\n",
              "  V2" + pub + sim::pub_command("t", ""), "  V2" + sim::identify_command("{"), "  V2DPUB t x\n",
              "  V2" + std::string(2'000, 'x'), ""}) {
    sim::Client &direct = connect_to(real[0].process().ip(), input), &proxied = connect(input);
    EXPECT_TRUE(direct.wait_closed(11'000) && proxied.wait_closed(11'000)) << input;
    EXPECT_EQ(texts(proxied), texts(direct)) << input;
  }
}

TEST_F(Following, AConsumerBecomesATunnelAndGetsNoFrameMeantForTheProxy) {
  add_real(1);
  start();
  sim::Client& client = connect();
  client.send(sim::identify_command("{}") + sim::pub_command("t", "m") + "SUB t c\nRDY 1\n");
  const auto message = client.message();
  ASSERT_TRUE(message.has_value());
  client.fin(message->id);
  world.run_for(100 * kSecond);
  EXPECT_EQ(client.heartbeats(), 3u);
  real[0].request_stop();
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(texts(client), Bodies(3, "OK"));
}

TEST_F(Following, AConsumerOfSeveralBrokersIsSentToDiscoveryAfterItsPublishesAreAnswered) {
  add_real(2);
  start();
  const std::string refusal = "E_INVALID cannot SUB through the proxy; give this consumer the address of discovery";
  sim::Client &identified = connect(), &bare = connect();
  identified.send(sim::identify_command("{}") + sim::pub_command("t", "m") + "SUB t c\nRDY 1\n");
  bare.send("SUB t c\nRDY 1\n");
  EXPECT_TRUE(identified.wait_closed() && bare.wait_closed());
  EXPECT_EQ(texts(identified), (Bodies{"OK", "OK", refusal}));
  EXPECT_EQ(texts(bare), Bodies{refusal});
}

TEST_F(Following, ACompressedConnectionIsATunnelThatSkipsADeadBroker) {
  add_real(2);
  real[0].kill();
  start();
  sim::Client& client = connect();
  client.identify(R"({"feature_negotiation":true,"snappy":true})");
  EXPECT_NE(client.answer().payload.find(R"("snappy":true)"), std::string::npos);
  client.compress(sim::Client::Compression::snappy);
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(publish(client, "m"), "OK");
}

TEST_F(Following, ATunnelPastItsAgeClosesWhenQuietAndAfterThirtySecondsAtTheLatest) {
  add_real(2);
  start({.age_seconds = 10, .opaque = true});
  const Instant began = world.now();
  sim::Client &busy = connect(), &quiet = connect();
  EXPECT_EQ(publish(quiet, "m"), "OK");
  while (publish(busy, "m", 500) == "OK") {
    EXPECT_TRUE(quiet.closed() ? world.now() - began > 10 * kSecond : world.now() - began < 13 * kSecond);
    world.run_for(300 * kMillisecond);
  }
  EXPECT_GE(world.now() - began, 39 * kSecond);
  EXPECT_LE(world.now() - began, 43 * kSecond);
  EXPECT_EQ(counters().rotations, 2u);
}

TEST_F(Following, ABusyTunnelClosesWithinThreeSecondsAfterItsBrokerLeavesAlsoPastItsAge) {
  add_real(2);
  start({.age_seconds = 10, .opaque = true});
  for (const std::int64_t leaves_after : {kSecond, 15 * kSecond}) {
    list({all[0]});
    sim::Client& busy = connect();
    const Instant leaves_at = world.now() + leaves_after;
    while (publish(busy, "m", 500) == "OK") {
      world.run_for(100 * kMillisecond);
      if (world.now() >= leaves_at) list({all[1]});
    }
    EXPECT_GT(world.now(), leaves_at);
    EXPECT_LT(world.now() - leaves_at, 3'300 * kMillisecond);
  }
}

TEST_F(Following, ATunnelPassesAHalfCloseOnAndEndsWhenItsBrokerLeaves) {
  add_real(2);
  start({.age_seconds = 0, .opaque = true});
  sim::Client& stays = connect();
  EXPECT_EQ(publish(stays, "m"), "OK");
  sim::Client& brief = connect();
  brief.pub("t", "m");
  brief.shutdown_write();
  EXPECT_TRUE(brief.wait_closed());
  EXPECT_EQ(texts(brief), Bodies{"OK"});
  list({all[1]});
  EXPECT_TRUE(stays.wait_closed(1'100));
}

TEST_F(Following, ShortBatchesAreRetriedWhole) {
  add_real(2);
  start();
  drain(0);
  sim::Client& client = connect();
  client.send_split(sim::mpub_command("t", {"a", "NOP\n"}, 1) + sim::mpub_command("t", {"b", "c"}, 2), 1);
  ASSERT_TRUE(client.wait_frames(2));
  EXPECT_EQ(texts(client), (Bodies{"OK", "OK"}));
  EXPECT_EQ(stored(1), (Bodies{"a", "NOP\n", "b", "c"}));
}

TEST_F(Following, NoNopGetsBehindTheAnnouncedSizeOfABatch) {
  add_real(1, [](broker::Config& config) { config.limits.heartbeat_interval_ms = 1'000; });
  start();
  sim::Client& client = connect();
  const std::string command = sim::mpub_command("t", {"first", "second"}, 1);
  client.send(command.substr(0, command.size() - 4));
  EXPECT_FALSE(client.wait_frames(1, 3'000));
  client.send("cond");
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(stored(0), (Bodies{"first", "second"}));
}

TEST_F(Following, ABatchThatIsCutAnywhereGetsTheBrokersError) {
  add_real(1);
  start();
  const std::string command = sim::mpub_command("t", {"a", "bc"}, 2);
  for (std::size_t bytes = 7; bytes < command.size(); ++bytes) {
    sim::Client &proxied = connect(), &direct = connect_to(real[0].process().ip());
    for (sim::Client* client : {&proxied, &direct}) {
      client->send(command.substr(0, bytes));
      client->shutdown_write();
      ASSERT_TRUE(client->wait_closed());
    }
    EXPECT_EQ(texts(proxied), texts(direct)) << bytes;
  }
}

TEST_F(Following, ALateFirstPublishIsStillRetried) {
  add_real(2);
  start();
  drain(0);
  sim::Client& client = connect();
  sim::Client& dead = connect();
  dead.answer_heartbeats(false);
  EXPECT_FALSE(client.wait_closed(100'000));
  EXPECT_TRUE(dead.wait_closed(30'000));
  EXPECT_EQ(publish(client, "m"), "OK");
}

}  // namespace
}  // namespace rq::proxy
