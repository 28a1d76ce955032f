// The Gateway's producer session: what it accepts, what it charges, and what Kodo sees when Brokers fail.
#include "core/gateway/session.h"

#include "sim/cluster/kodo_client.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::gateway {
namespace {

using proxy::test::frame_of;
using proxy::test::ScriptedBroker;
using Texts = std::vector<std::string>;
using Script = ScriptedBroker::Answer;

constexpr std::string_view kLostAfterBody = "E_AMBIGUOUS Broker connection failed after sending the body";

class GatewaySession : public testing::Test, public proxy::test::TcpStage<Session> {
 protected:
  void start(std::uint64_t budget = kBudgetBytesMin) {
    begin({.age_seconds = 0, .message_bytes_max = kMessageBytesMax, .body_bytes_max = kBodyBytesMax, .command_ns = kCommandNs},
          budget);
  }
  void TearDown() override {
    for (sim::Client& client : clients) {
      for (const sim::Frame& frame : client.frames())
        EXPECT_TRUE(!sim::cluster::is_connection_error(frame.payload) || frame.is_error("E_PUB_RETRY")) << frame.payload;
      client.close();
    }
    if (!process->running()) return;
    EXPECT_TRUE(world.run_until([&] { return front().port.size() == 0; }, 200 * kSecond));
    EXPECT_EQ(front().budget.used(), 0u);
  }
  // Every frame up to the close.
  static Texts last_frames(sim::Client& client, std::int64_t limit_ms = 10'000) {
    Texts out;
    if (!client.wait_closed(limit_ms)) return {"(still open)"};
    for (const sim::Frame& frame : client.frames()) out.push_back(frame.payload);
    return out;
  }
  Texts ending_of(const std::string& input) { return last_frames(connect("  V2" + input)); }
  static std::string head(std::string_view line, std::uint64_t size) {
    std::string out = std::string(line) + "\n";
    put32(out, static_cast<std::uint32_t>(size));
    return out;
  }
  static std::string batch(std::initializer_list<std::uint32_t> numbers, std::string_view rest) {
    std::string body;
    for (const std::uint32_t number : numbers) put32(body, number);
    body += rest;
    return head("MPUB t", body.size()) + body;
  }
  std::size_t bodies_received() const {
    std::size_t sum = 0;
    for (const ScriptedBroker& broker : scripted) sum += broker.bodies.size();
    return sum;
  }
};

// G-02
TEST_F(GatewaySession, AWrongMagicOrFiveSilentSecondsCloseWithoutAByte) {
  start();
  EXPECT_EQ(last_frames(connect("  V1"), 100), Texts{});
  sim::Client& silent = connect("");
  EXPECT_FALSE(silent.wait_closed(4'900));
  EXPECT_EQ(last_frames(silent, 200), Texts{});
}

// G-03
TEST_F(GatewaySession, APublishNeedsNoIdentify) {
  add_real(1);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "m"), "OK");
  client.mpub("t", {"a", "b"});
  client.dpub("t", 10, "later");
  ASSERT_TRUE(client.wait_frames(2));
  EXPECT_EQ(stored(0), (Texts{"m", "a", "b", "later"}));
}

TEST_F(GatewaySession, IdentifyIsAnsweredInOrderAndNoSettingCanFailTheBrokersHandshake) {
  add_real(1);
  start();
  sim::Client& client = connect();
  client.send(sim::pub_command("t", "m") + sim::identify_command(R"({"client_id":"kodo","sample_rate":120,"msg_timeout":5})"));
  EXPECT_EQ(client.answer().payload, "OK");
  const std::string reply = client.answer().payload;
  for (const char* part : {R"("max_rdy_count":2500)", R"("msg_timeout":1000,)", R"("max_deflate_level":0)", R"("sample_rate":0)"})
    EXPECT_NE(reply.find(part), std::string::npos) << reply;
  real[0].kill();
  real[0].boot();
  world.run_for(kSecond);
  EXPECT_EQ(publish(client, "m"), "OK");
  EXPECT_TRUE(real[0].broker().has_client("kodo"));
}

// G-04
TEST_F(GatewaySession, TlsCompressionAndOddHeartbeatsAreRefused) {
  start();
  for (const char* json : {R"({"snappy":true})", R"({"deflate":true})", R"({"tls_v1":true})"}) {
    EXPECT_EQ(ending_of(sim::identify_command(json)),
              Texts{"E_IDENTIFY_FAILED Kodo publish gateways do not negotiate TLS or compression"});
  }
  for (const char* json : {R"({"heartbeat_interval":999})", R"({"heartbeat_interval":300001})"})
    EXPECT_EQ(ending_of(sim::identify_command(json)), Texts{"E_IDENTIFY_FAILED heartbeat_interval is outside 1000..=300000"});
  EXPECT_EQ(ending_of(sim::identify_command(R"({"snappy":1})")), Texts{"E_BAD_BODY IDENTIFY body is invalid"});
}

// G-05
TEST_F(GatewaySession, OtherCommandsEndTheSession) {
  start();
  EXPECT_EQ(ending_of(sim::identify_command("{}") + sim::identify_command("{}")).back(),
            "E_INVALID IDENTIFY may only be sent once");
  for (const char* line : {"SUB t c\n", "CLS\n", "RDY 1\n"})
    EXPECT_EQ(ending_of(line), Texts{"E_INVALID publish Gateway accepts only IDENTIFY, PUB, MPUB, DPUB, and NOP"});
  EXPECT_EQ(ending_of(head("AUTH", 1) + "s"), Texts{"E_AUTH_DISABLED AUTH disabled"});
  for (const char* line : {"HELLO\n", "PUB\n", "DPUB t -1\n"})
    EXPECT_EQ(ending_of(line), Texts{"E_INVALID E_INVALID unsupported command or arguments"});
  EXPECT_EQ(ending_of("PUB !\n"), Texts{"E_INVALID E_BAD_TOPIC invalid topic"});
  EXPECT_EQ(ending_of(std::string(1'025, 'x')), Texts{"E_INVALID command line exceeds limit"});
}

// G-06
TEST_F(GatewaySession, TheSizeIsCheckedBeforeAnyByteOfTheBody) {
  start();
  EXPECT_FALSE(connect("  V2" + head("PUB t", 104'857'600)).wait_closed(1'000));
  EXPECT_EQ(front().budget.used(), 104'857'600u);
  EXPECT_EQ(ending_of(head("PUB t", 104'857'601)), Texts{"E_BAD_MESSAGE command body size 104857601 is outside 1..=104857600"});
  EXPECT_EQ(ending_of(head("MPUB t", 0)), Texts{"E_BAD_BODY command body size 0 is outside 1..=134217728"});
  EXPECT_EQ(ending_of(head("IDENTIFY", 0xffffffff)), Texts{"E_BAD_BODY command body size 4294967295 is outside 1..=1048576"});
}

// G-07
TEST_F(GatewaySession, AMalformedBatchReachesNoBroker) {
  add_scripted(1);
  begin({.message_bytes_max = 4, .body_bytes_max = kBodyBytesMax, .command_ns = kCommandNs}, kBudgetBytesMin);
  EXPECT_EQ(ending_of(batch({65'537, 1}, "a")), Texts{"E_BAD_BODY invalid batch count"});
  EXPECT_EQ(ending_of(batch({0}, "")), Texts{"E_BAD_BODY invalid batch count"});
  EXPECT_EQ(ending_of(batch({1, 1}, "ab")), Texts{"E_BAD_BODY batch contains trailing bytes"});
  EXPECT_EQ(ending_of(batch({2, 0}, "ab")), Texts{"E_BAD_MESSAGE invalid message length"});
  EXPECT_EQ(ending_of(batch({1, 5}, "abcde")), Texts{"E_BAD_MESSAGE invalid message length"});
  EXPECT_EQ(ending_of(head("MPUB t", 2) + batch({1, 3}, "abc").substr(11)), Texts{"E_BAD_MESSAGE invalid message length"});
  EXPECT_EQ(scripted[0].connections, 0u);
  EXPECT_EQ(front().budget.used(), 0u);
}

// G-08, G-26
TEST_F(GatewaySession, OfTwoClientsThatRaceForTheBudgetOneIsClosedWithoutAFrame) {
  start(1'999);
  sim::Client &one = connect(), &other = connect();
  one.send(head("PUB t", 1'000));
  other.send(head("PUB t", 1'000));
  world.run_for(kSecond);
  EXPECT_NE(one.closed(), other.closed());
  EXPECT_EQ(one.raw() + other.raw(), "");
  EXPECT_EQ(front().budget.used(), 1'000u);
  EXPECT_FALSE(connect("  V2" + head("PUB t", 999)).wait_closed(1'000));
}

TEST_F(GatewaySession, APipelineOfSmallBatchesIsChargedItsSize) {
  add_real(1);
  start(kBudgetBytesMin);
  std::string input = "  V2";
  for (std::size_t i = 0; i < Session::kPipelineMax; ++i) input += batch({1, 1}, "x");
  sim::Client& client = connect(input);
  for (std::size_t i = 0; i < Session::kPipelineMax; ++i) ASSERT_EQ(client.answer().payload, "OK") << i;
}

// G-09
TEST_F(GatewaySession, TheChargeOfAnIdentifyLastsUntilTheDisconnect) {
  start();
  for (int i = 0; i < 200; ++i) connect("  V2" + sim::identify_command("{}"));
  world.run_for(60 * kSecond);
  EXPECT_EQ(front().budget.used(), 200u * (3 * 2 + 4'096));
}

// G-10
TEST_F(GatewaySession, AStalledBodyTimesOutAndReachesNoBroker) {
  add_scripted(1);
  start();
  sim::Client& client = connect("  V2" + head("PUB t", 1'000) + "x");
  client.answer_heartbeats(false);
  EXPECT_FALSE(client.wait_closed(119'000));
  EXPECT_EQ(last_frames(client, 2'000), Texts{"E_INVALID command read timed out"});
  EXPECT_EQ(front().budget.used(), 0u);
  EXPECT_EQ(scripted[0].connections, 0u);
}

TEST_F(GatewaySession, AnIdleProducerIsClosedWithoutAFrame) {
  start();
  sim::Client& client = connect("  V2" + sim::identify_command(R"({"heartbeat_interval":-1})"));
  EXPECT_EQ(client.answer().type, 0);
  EXPECT_FALSE(client.wait_closed(119'000));
  EXPECT_EQ(last_frames(client, 2'000), Texts{});
  EXPECT_TRUE(client.closed());
}

// G-11
TEST_F(GatewaySession, WithoutABrokerAPublishClosesWithoutAFrame) {
  start();
  EXPECT_EQ(last_frames(connect("  V2" + sim::pub_command("t", "m")), 100), Texts{});
  EXPECT_EQ(counters().retries + counters().ambiguous, 0u);
}

// G-12
TEST_F(GatewaySession, ARejectedPublishGoesToAnotherBrokerAndTheSessionStaysThere) {
  add_real(2);
  start();
  drain(0);
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  EXPECT_EQ(publish(client, "b"), "OK");
  EXPECT_EQ(counters().retries, 1u);
  EXPECT_EQ(stored(1), (Texts{"a", "b"}));
}

// G-13, G-34
TEST_F(GatewaySession, AfterThreeRejectionsTheConnectionCloses) {
  add_scripted(4);
  for (ScriptedBroker& broker : scripted) {
    broker.answer = [this](const std::string&) {
      EXPECT_EQ(bodies_received(), counters().retries + 1);
      return Script{frame_of("E_THROTTLED x"), kSecond};
    };
  }
  start();
  EXPECT_EQ(ending_of(sim::pub_command("t", "m")), Texts{});
  EXPECT_EQ(bodies_received(), 3u);
  EXPECT_EQ(counters().retries, 3u);
  EXPECT_EQ(counters().ambiguous, 0u);
}

// G-14
TEST_F(GatewaySession, APartlySentBodyClosesWithoutAFrameAndIsStoredNowhere) {
  add_real(2);
  start();
  sim::Client& client = connect();
  client.pub("t", std::string(3'000'000, 'x'));
  ASSERT_TRUE(world.run_until([&] { return real[0].broker().publish_bytes_in_flight() > 0; }, 10 * kSecond));
  real[0].kill();
  EXPECT_EQ(last_frames(client), Texts{});
  real[0].boot();
  world.run_for(kSecond);
  EXPECT_EQ(stored(0).size() + stored(1).size(), 0u);
  EXPECT_EQ(counters().ambiguous, 0u);
}

// G-15
TEST_F(GatewaySession, ACrashBeforeTheFsyncIsAmbiguous) {
  add_real(2);
  start();
  real[0].process().disk().faults = {.latency_ns_min = kSecond, .latency_ns_max = kSecond};
  sim::Client& client = connect("  V2" + sim::pub_command("t", "m"));
  world.run_for(500 * kMillisecond);
  real[0].kill();
  EXPECT_EQ(last_frames(client), Texts{std::string(kLostAfterBody)});
  EXPECT_EQ(counters().ambiguous, 1u);
  EXPECT_EQ(real[1].broker().counters().tcp_connections_total, 0u);
}

// G-16
TEST_F(GatewaySession, ACrashAfterTheFsyncIsAmbiguousAndTheMessageExistsOnce) {
  add_real(2);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  world.partition("broker-0", "front");
  client.pub("t", "b");
  world.run_for(kSecond);
  real[0].kill();
  real[0].process().disk().power_loss();
  EXPECT_TRUE(client.answer(20'000).is_error("E_AMBIGUOUS "));
  world.heal();
  real[0].boot();
  world.run_for(kSecond);
  EXPECT_EQ(stored(0), (Texts{"a", "b"}));
  EXPECT_EQ(stored(1), Texts{});
}

// G-17
TEST_F(GatewaySession, ALostResponseIsAmbiguousAfterFifteenSeconds) {
  add_scripted(2);
  scripted[0].answer = [](const std::string&) { return Script{}; };
  start();
  sim::Client& client = connect("  V2" + sim::pub_command("t", "a") + sim::pub_command("t", "b"));
  EXPECT_FALSE(client.wait_frames(1, 14'900));
  EXPECT_EQ(last_frames(client, 200), Texts(2, "E_AMBIGUOUS Broker publish response timed out"));
  EXPECT_EQ(scripted[1].connections, 0u);
}

// G-18, G-33
TEST_F(GatewaySession, AFinalErrorIsPassedOnAndTheConnectionStaysUsable) {
  add_scripted(1);
  scripted[0].answer = [](const std::string& body) { return Script{frame_of(body), 0, body != "OK"}; };
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "[fenced] E_PUB_FAILED PUB failed topic is tombstoned"),
            "E_PUB_FAILED PUB failed topic is tombstoned");
  const std::string text = publish(
      client, "E_PUB_FAILED EOF EOF\nbroken pipe, not connected, connection reset by peer, use of closed network connection");
  EXPECT_TRUE(text.starts_with("E_PUB_FAILED EoF EoF bRoken pipe")) << text;
  EXPECT_FALSE(sim::cluster::is_connection_error(text)) << text;
  EXPECT_EQ(publish(client, "OK"), "OK");
}

TEST_F(GatewaySession, APublishThatTheBrokerCannotParseCostsThoseBehindItNothing) {
  add_real(1);
  start();
  sim::Client& client = connect("  V2" + sim::dpub_command("t", INT64_MAX, "never") + sim::pub_command("t", "m"));
  EXPECT_TRUE(client.answer().is_error("E_INVALID DPUB timeout"));
  EXPECT_EQ(client.answer().payload, "OK");
  EXPECT_EQ(stored(0), Texts{"m"});
}

// G-19
TEST_F(GatewaySession, AHeartbeatOrGarbageAsTheResponseIsAmbiguous) {
  add_scripted(1);
  scripted[0].answer = [](const std::string& body) { return Script{body}; };
  start();
  for (const std::string& bytes : {frame_of("_heartbeat_"), std::string("HTTP/1.1 400 Bad Request")})
    EXPECT_EQ(ending_of(sim::pub_command("t", bytes)), Texts{"E_AMBIGUOUS Broker returned an invalid publish response"});
}

// G-20
TEST_F(GatewaySession, ABrokerThatRestartsBetweenPublishesIsNoticedBeforeTheFirstByte) {
  add_real(1);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  real[0].kill();
  real[0].boot();
  world.run_for(kSecond);
  EXPECT_EQ(publish(client, "b"), "OK");
  EXPECT_EQ(stored(0), (Texts{"a", "b"}));
}

// G-21
TEST_F(GatewaySession, ABrokerThatLeftTheListGetsNoFurtherPublish) {
  add_scripted(2);
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "a"), "OK");
  list({all[1]});
  EXPECT_EQ(publish(client, "b"), "OK");
  EXPECT_EQ(scripted[1].bodies, Texts{"b"});
  EXPECT_EQ(counters().retries, 0u);
}

// G-22
TEST_F(GatewaySession, NoAttemptStartsThatCouldOutlastKodosReadDeadline) {
  add_scripted(3);
  for (ScriptedBroker& broker : scripted) broker.answer = ScriptedBroker::always("E_DRAINING x", 14 * kSecond);
  start();
  EXPECT_EQ(last_frames(connect("  V2" + sim::pub_command("t", "m")), 29'000), Texts{});
  EXPECT_EQ(bodies_received(), 2u);
}

// G-23
TEST_F(GatewaySession, FailedHandshakesAreNoRetries) {
  add_scripted(3);
  scripted[0].stop();
  scripted[1].greeting = "E_BAD_BODY no";
  scripted[2].process().stand_still(100 * kSecond);
  start();
  EXPECT_EQ(ending_of(sim::pub_command("t", "m")), Texts{});
  EXPECT_EQ(counters().retries + counters().ambiguous, 0u);
}

// G-24
TEST_F(GatewaySession, AtShutdownTheForwardedPublishIsAnsweredAndTheNextIsDropped) {
  add_scripted(1);
  scripted[0].answer = ScriptedBroker::always("OK", kSecond);
  start();
  const std::string second = sim::pub_command("t", "second");
  sim::Client& client = connect("  V2" + sim::pub_command("t", "first") + second.substr(0, 12));
  world.run_for(100 * kMillisecond);
  front().port.finish_all();
  client.send(second.substr(12));
  EXPECT_EQ(last_frames(client), Texts{"OK"});
  EXPECT_EQ(scripted[0].bodies, Texts{"first"});
}

// G-35
TEST_F(GatewaySession, HeartbeatsContinueDuringASlowPublish) {
  add_scripted(2);
  scripted[0].answer = ScriptedBroker::always("E_THROTTLED x", 14 * kSecond);
  scripted[1].answer = ScriptedBroker::always("OK", 14 * kSecond);
  start();
  sim::Client& client = connect();
  client.answer_heartbeats(false);
  world.run_for(29 * kSecond);
  client.pub("t", "m");
  EXPECT_FALSE(client.wait_frames(1, 2'000));
  EXPECT_EQ(client.heartbeats(), 1u);
  EXPECT_EQ(client.answer(30'000).payload, "OK");
}

TEST_F(GatewaySession, SixtyFourPublishesArePipelined) {
  add_scripted(1);
  scripted[0].answer = ScriptedBroker::always("OK", kSecond);
  start();
  sim::Client& client = connect();
  for (int i = 0; i < 100; ++i) client.pub("t", "m");
  world.run_for(900 * kMillisecond);
  EXPECT_EQ(bodies_received(), 64u);
  EXPECT_TRUE(client.wait_frames(100));
}

TEST_F(GatewaySession, EveryPublishForwardedWholeIsAnsweredBeforeASilentClose) {
  add_scripted(1);
  scripted[0].answer = [](const std::string& body) {
    return Script{frame_of(body == "taken" ? "OK" : "E_THROTTLED x"), kSecond};
  };
  start(1'000);
  const std::string taken = sim::pub_command("t", "taken"), rejected = sim::pub_command("t", "rejected");
  EXPECT_EQ(ending_of(taken + head("PUB t", 1'000)), Texts{"OK"});
  const Texts frames = ending_of(rejected + taken + rejected);
  ASSERT_EQ(frames.size(), 2u);
  EXPECT_TRUE(sim::cluster::is_connection_error(frames[0])) << frames[0];
  EXPECT_EQ(frames[1], "OK");
}

TEST_F(GatewaySession, AShortBatchIsForwardedWithItsTrueSize) {
  add_scripted(1);
  start();
  sim::Client& client = connect();
  for (const std::uint64_t style : {1, 2}) {
    client.send_split(sim::mpub_command("t", {"a", "bc"}, style), 3);
    EXPECT_EQ(client.answer().payload, "OK");
  }
  EXPECT_EQ(scripted[0].bodies, Texts(2, sim::mpub_command("t", {"a", "bc"}).substr(11)));
}

}  // namespace
}  // namespace rq::gateway
