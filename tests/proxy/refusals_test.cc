// What follows a refused publish, for each kind of client: straight at a Broker, through the proxy, and through the Gateway.
#include "core/gateway/session.h"
#include "core/nsq/rejections.h"
#include "core/proxy/session.h"
#include "sim/broker/auth_server.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

using Answers = std::vector<std::string>;

constexpr const char* kPynsq = R"({"client_id":"me","user_agent":"pynsq/0.9.1"})";
constexpr const char* kRenamedPynsq = R"({"short_id":"me","user_agent":"billing/2"})";
constexpr const char* kGoNsq = R"({"client_id":"me","short_id":"me","user_agent":"go-nsq/1.1.0"})";
constexpr const char* kBudgetFull = "E_THROTTLED PUB publish budget";
constexpr const char* kTombstoned = "E_PUB_FAILED PUB failed topic is tombstoned";

template <class SessionType>
class Refusing : public testing::Test, public test::TcpStage<SessionType> {
 protected:
  // One Broker that has fenced the Topic `gone`, and whose budget is too small for the publish `throttled`.
  void start(bool auth = false, bool disconnect = false) {
    this->add_real(1, [&](broker::Config& config) {
      config.limits.node_publish_inflight_bytes = 64 * 1'024;
      config.limits.disconnect_on_retriable_publish_error = disconnect;
      if (auth) config.security.auth_http_addresses = {auth_server.process().ip() + ":4181"};
    });
    auth_server.answer = [](const std::string&) {
      return sim::AuthServer::grant(R"(["subscribe","publish"])", ".*", R"([".*"])");
    };
    auth_server.start();
    this->real[0].broker().engine().sync_fences({.revision = {}, .topics = {{"gone", INT64_MAX}}, .channels = {}}, {});
    this->real[0].process().poke();
    this->world.run_for(kSecond);
    this->begin({.age_seconds = 0, .message_bytes_max = 1 << 20, .body_bytes_max = 1 << 20, .command_ns = 60 * kSecond}, 1 << 24);
  }
  sim::Client& direct() { return this->connect_to(this->real[0].process().ip()); }
  static sim::Client& identified(sim::Client& client, std::string_view json) {
    client.identify(json);
    EXPECT_EQ(client.answer().type, 0);
    return client;
  }
  // Pipelines `refused` between accepted publishes. Returns the frames that follow, and whether the connection has ended.
  Answers around(sim::Client& client, const std::string& refused) {
    const std::string accepted = sim::pub_command("t", "m");
    client.send(accepted + refused + accepted + accepted);
    const bool closed = client.wait_closed(2'000);
    Answers out;
    for (const sim::Frame& frame : client.take_frames()) out.push_back(frame.payload);
    if (closed) out.emplace_back("closed");
    return out;
  }

  const std::string throttled = sim::pub_command("t", std::string(100'000, 'x')), fenced = sim::pub_command("gone", "m");
  sim::AuthServer auth_server{this->world, this->world.make_disk("auth"), "auth", "0.0.0.0:4181"};
};
using ProxyRefusal = Refusing<Session>;
using GatewayRefusal = Refusing<gateway::Session>;

TEST_F(ProxyRefusal, PynsqGetsNothingAfterItsErrorWhateverItsUserAgent) {
  start();
  for (const char* json : {kPynsq, kRenamedPynsq}) {
    EXPECT_EQ(around(identified(direct(), json), throttled), (Answers{"OK", kBudgetFull, "closed"})) << json;
    EXPECT_EQ(around(identified(connect(), json), throttled), (Answers{"OK", kBudgetFull, "closed"})) << json;
    EXPECT_EQ(around(identified(connect(), json), fenced), (Answers{"OK", kTombstoned, "closed"})) << json;
  }
  EXPECT_EQ(counters().ambiguous, 0u);
}

TEST_F(ProxyRefusal, OtherClientsKeepTheirConnection) {
  start();
  EXPECT_EQ(around(identified(direct(), kGoNsq), throttled), (Answers{"OK", kBudgetFull, "OK", "OK"}));
  EXPECT_EQ(around(identified(connect(), kGoNsq), throttled), (Answers{"OK", kBudgetFull, "OK", "OK"}));
}

TEST_F(ProxyRefusal, APublishThatIsRejectedBehindADisconnectIsNotRetried) {
  add_scripted(2);
  scripted[0].answer = [](const std::string& body) {
    return test::ScriptedBroker::Answer{test::frame_of("E_THROTTLED x" + std::string(nsq::kDisconnectSuffix)),
                                        body == "small" ? 2 * kSecond : kSecond};
  };
  begin({.age_seconds = 0, .retry_bytes_max = 100'000}, 100'000);
  sim::Client& client = connect();
  client.pub("t", std::string(200'000, 'x'));  // It is too large for a retry.
  client.pub("t", "small");
  EXPECT_TRUE(client.wait_closed());
  EXPECT_EQ(scripted[0].bodies.size(), 2u);
  EXPECT_EQ(counters().retries, 0u);
}

TEST_F(ProxyRefusal, TheBrokerTakesOverTheProxysVerdictWhenAuthMakesATunnel) {
  start(true);
  for (const char* json : {kPynsq, kRenamedPynsq, kGoNsq}) {
    sim::Client& client = identified(connect(), json);
    client.send(std::string("AUTH\n\0\0\0\1s", 10));
    EXPECT_EQ(client.answer().type, 0);
    const Answers ends{"OK", kBudgetFull, "closed"}, goes_on{"OK", kBudgetFull, "OK", "OK"};
    EXPECT_EQ(around(client, throttled), json == kGoNsq ? goes_on : ends) << json;
  }
}

// The proxy ends its client's connection itself. A close would make the publishes behind the refusal ambiguous.
TEST_F(ProxyRefusal, TheBrokerAnswersEveryPublishOfAProxyThatSpeaksForPynsq) {
  start();
  for (const char* json : {R"({"via_proxy":true,"user_agent":"pynsq/0.9.1"})", R"({"via_proxy":true,"fails_all_on_error":true})"})
    EXPECT_EQ(around(identified(direct(), json), throttled), (Answers{"OK", kBudgetFull, "OK", "OK"})) << json;
}

TEST_F(ProxyRefusal, ARefusalThatBecomesACloseIsNotSpelledOutForPynsq) {
  start(false, true);
  EXPECT_EQ(around(identified(direct(), kPynsq), throttled), (Answers{"OK", "closed"}));
  EXPECT_EQ(around(identified(connect(), kPynsq), throttled), (Answers{"OK", "closed"}));
  EXPECT_EQ(around(identified(connect(), kGoNsq), throttled), (Answers{"OK", kBudgetFull, "OK", "OK", "closed"}));
}

TEST_F(ProxyRefusal, AFenceFailsOnlyItsOwnPublish) {
  start();
  sim::Client& client = connect();
  EXPECT_EQ(around(client, fenced), (Answers{"OK", kTombstoned, "OK", "OK"}));
  EXPECT_EQ(around(client, sim::mpub_command("gone", {"a", "b"}))[1], "E_MPUB_FAILED MPUB failed topic is tombstoned");
  EXPECT_EQ(around(client, sim::dpub_command("gone", 1, "a"))[1], "E_DPUB_FAILED DPUB failed topic is tombstoned");
  EXPECT_EQ(stored(0).size(), 9u);
  EXPECT_EQ(counters().ambiguous + counters().retries + front().balancer.backoffs(), 0u);
  EXPECT_EQ(around(direct(), fenced), (Answers{"OK", kTombstoned, "closed"}));
}

// A tunnel would pass a subcode on to its client.
TEST_F(ProxyRefusal, OnlyAProxyThatAsksAndStillReadsTheResponsesGetsASubcode) {
  start();
  constexpr const char* kAsks = R"({"via_proxy":true,"reads_subcodes":true})";
  EXPECT_EQ(around(identified(direct(), kAsks), fenced)[1], std::string("[fenced] ") + kTombstoned);
  EXPECT_EQ(around(identified(direct(), R"({"via_proxy":true})"), fenced)[1], kTombstoned);
  sim::Client& tunnel = identified(connect(), kGoNsq);
  tunnel.send("SUB other c\n");
  EXPECT_EQ(tunnel.answer().payload, "OK");
  EXPECT_EQ(around(tunnel, fenced)[1], kTombstoned);
}

TEST_F(ProxyRefusal, TheBrokerKnowsThatALongSecretMakesATunnel) {
  start(true);
  sim::Client& client = identified(connect(), kGoNsq);
  std::string command = "AUTH\n";
  put32(command, nsq::kFollowedBodyBytesMax + 1);
  client.send(command + std::string(nsq::kFollowedBodyBytesMax + 1, 's'));
  EXPECT_EQ(client.answer().type, 0);
  EXPECT_EQ(around(client, fenced), (Answers{"OK", kTombstoned, "closed"}));
}

TEST_F(ProxyRefusal, WithoutAnyBrokerIdentifyIsAnsweredAndTheConnectionServesLater) {
  start();
  list({});
  sim::Client& client = connect();
  client.identify("{}");
  EXPECT_EQ(client.answer(4'000).payload, "OK");
  EXPECT_EQ(publish(client, "a"), "E_NO_BROKER no publish-ready broker");
  EXPECT_FALSE(client.wait_closed(100'000));
  list(all);
  EXPECT_EQ(publish(client, "b", 100), "OK");
}

TEST_F(GatewayRefusal, AFenceFailsOnlyItsOwnPublish) {
  start();
  EXPECT_EQ(around(identified(connect(), kGoNsq), fenced), (Answers{"OK", kTombstoned, "OK", "OK"}));
  EXPECT_EQ(stored(0).size(), 3u);
  EXPECT_EQ(counters().ambiguous, 0u);
}

// The kernel may have taken the bytes of a write whose completion has not been seen yet.
TEST_F(GatewayRefusal, APublishWhoseLastByteIsInARunningWriteIsAmbiguous) {
  start();
  sim::Client& client = connect();
  EXPECT_EQ(publish(client, "m"), "OK");
  real[0].process().stand_still(60 * kSecond);
  EXPECT_EQ(publish(client, std::string(std::size_t{4} * world.net().buffer_bytes, 'x'), 15'000),
            "E_AMBIGUOUS Broker publish response timed out");
}

TEST_F(GatewayRefusal, PynsqGetsNothingAfterARefusal) {
  start();
  EXPECT_EQ(around(identified(connect(), kRenamedPynsq), fenced), (Answers{"OK", kTombstoned, "closed"}));
  EXPECT_EQ(around(identified(connect(), kPynsq), throttled), (Answers{"OK", "closed"}));
}

}  // namespace
}  // namespace rq::proxy
