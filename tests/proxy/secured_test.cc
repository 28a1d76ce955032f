// Producers with AUTH and TLS behind the proxy, in front of real Brokers that each have an auth server of their own.
#include <fmt/format.h>

#include "core/proxy/session.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

// The parameter says whether the producer uses TLS.
class Secured : public testing::TestWithParam<bool>, public test::TcpStage<Session> {
 protected:
  void add(const std::function<void(broker::Config::Security&)>& change = [](auto&) {}) {
    const std::string name = "auth-" + std::to_string(servers.size());
    servers.emplace_back(world, world.make_disk(name), name, "0.0.0.0:80").start();
    answer(servers.size() - 1, 200);
    add_real(1, [&](broker::Config& config) {
      config.security.tls.present = true;
      config.security.auth_http_addresses = {servers.back().process().ip() + ":80"};
      change(config.security);
    });
  }
  void answer(std::size_t server, int status) {
    servers[server].answer = [status](const std::string&) {
      return sim::WebServer::status(
          status, R"({"ttl":3600,"authorizations":[{"topic":"^t$","channels":[".*"],"permissions":["publish","subscribe"]}]})");
    };
  }
  sim::Client& identify(std::uint64_t age_seconds = 0) {
    if (process == nullptr) begin({.age_seconds = age_seconds, .ends_tls = true}, 1 << 20);
    sim::Client& client = connect();
    client.send(sim::identify_command(fmt::format(R"({{"feature_negotiation":true,"tls_v1":{}}})", GetParam())));
    EXPECT_TRUE(client.answer().payload.ends_with(R"("output_buffer_timeout":250})"));
    if (!GetParam()) return client;
    client.start_tls("billing");
    EXPECT_EQ(client.answer().payload, "OK");
    return client;
  }
  static sim::Frame auth(sim::Client& client) {
    client.send(std::string_view("AUTH\n\0\0\0\2pw", 11));
    return client.answer();
  }
  sim::Client& log_in(std::uint64_t age_seconds = 0) {
    sim::Client& client = identify(age_seconds);
    EXPECT_EQ(auth(client).type, 0);
    EXPECT_EQ(publish(client, "first"), "OK");
    return client;
  }
  std::uint64_t published(std::size_t number) { return real[number].broker().counters().publish_messages; }

  std::deque<sim::WebServer> servers;
};

INSTANTIATE_TEST_SUITE_P(WithAndWithoutTls, Secured, testing::Bool());

TEST_P(Secured, ARejectedPublishGoesOnWithTheSecretAndWithoutACertificate) {
  add();
  add();
  sim::Client& client = log_in();
  drain(0);
  EXPECT_EQ(publish(client, "second"), "OK");
  EXPECT_EQ(published(1), 1u);
  EXPECT_NE(servers[1].heads.at(0).find(fmt::format("secret=pw&tls={}", GetParam())), std::string::npos);
  EXPECT_EQ(servers[1].heads[0].find("billing"), std::string::npos);
  EXPECT_TRUE(client.frames().empty());
  client.pub("forbidden", "m");
  EXPECT_TRUE(client.answer().is_error("E_UNAUTHORIZED"));
}

TEST_P(Secured, TheClientsOwnAuthGetsTheFirstRefusalAndPausesNobody) {
  for (const int status : {403, 500}) {
    add();
    answer(servers.size() - 1, status);
  }
  for (const char* code : {"E_UNAUTHORIZED", "E_AUTH_FAILED"}) {
    sim::Client& client = identify();
    EXPECT_TRUE(auth(client).is_error(code));
    EXPECT_TRUE(client.wait_closed());
  }
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_P(Secured, AuthOutlivesTheBrokerThatAnsweredIdentify) {
  add();
  add();
  sim::Client& client = identify();
  real[0].kill();
  EXPECT_EQ(auth(client).type, 0);
  EXPECT_EQ(publish(client, "m"), "OK");
}

TEST_P(Secured, ARepeatIsRetriedWithBackoffAfterAnOutage) {
  add();
  add();
  answer(1, 500);
  sim::Client& client = log_in();
  list({all[1]});
  world.run_for(20 * kSecond);
  EXPECT_EQ(publish(client, "m"), "OK");
  EXPECT_LE(servers[1].heads.size(), 6u);
  answer(1, 200);
  world.run_for(9 * kSecond);
  EXPECT_EQ(connections_to(1), 1u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_P(Secured, AfterADenialTheConnectionStaysUntilATunnelWouldClose) {
  add();
  add();
  answer(1, 403);
  sim::Client& client = log_in(3);
  for (int i = 0; i < 40; ++i, world.run_for(500 * kMillisecond)) ASSERT_EQ(publish(client, "m"), "OK");
  EXPECT_TRUE(client.wait_closed(2'000));
  EXPECT_TRUE(client.frames().empty());
  EXPECT_EQ(servers[1].heads.size(), 1u);
  EXPECT_EQ(front().balancer.backoffs(), 0u);
}

TEST_P(Secured, NobodyMovesToTheOtherKindOfBrokerAndAConnectionClosesWhenOnlyThatIsLeft) {
  add();
  add([](auto& security) { security.auth_http_addresses.clear(); });
  sim::Client& secured = log_in();
  list({});
  EXPECT_FALSE(secured.wait_closed(3'000));
  list({all[1]});
  EXPECT_TRUE(secured.wait_closed(1'000));
  sim::Client& open = identify();
  EXPECT_EQ(publish(open, "m"), "OK");
  list({all[0]});
  EXPECT_TRUE(open.wait_closed(1'000));
  EXPECT_TRUE(secured.frames().empty() && open.frames().empty());
  EXPECT_EQ(real[1].broker().counters().auth_failures + front().balancer.backoffs(), 0u);
}

TEST_P(Secured, ABrokerWithoutTlsGetsNothingOfAClientThatHasIt) {
  add();
  add([](auto& security) { security.tls.present = false; });
  sim::Client& client = log_in();
  drain(0);
  EXPECT_EQ(publish(client, "m") == "OK", !GetParam());
  EXPECT_EQ(servers[1].heads.empty(), GetParam());
}

TEST_P(Secured, ABrokerThatAsksForCertificatesSeesThatOfTheClient) {
  add([](auto& security) { security.tls.client_auth = broker::ClientAuth::require_verify; });
  log_in();
  EXPECT_EQ(servers[0].heads.at(0).find("common_name=billing") != std::string::npos, GetParam());
  EXPECT_EQ(real[0].broker().counters().tls_handshake_failures, 0u);
}

TEST_P(Secured, SubMakesATunnelOrNamesDiscoveryAndOtherErrorsAreTheBrokers) {
  add();
  const std::pair<const char*, const char*> cases[] = {{"SUB t c\n", GetParam() ? "the address of discovery" : "OK"},
                                                       {"WHAT\n", "E_INVALID invalid command WHAT"},
                                                       {"PUB a*\n", "is not valid"},
                                                       {"CLS\n", "cannot CLS in current state"}};
  for (const auto& [command, end] : cases) {
    sim::Client& client = log_in();
    client.send(command);
    EXPECT_TRUE(client.answer().payload.ends_with(end)) << command;
  }
  EXPECT_EQ(auth(log_in()).payload, "E_INVALID AUTH already set");
}

TEST_P(Secured, AStormOfTlsClientsTakesTurns) {
  add();
  identify().close();
  world.run_for(kSecond);
  real[0].process().stand_still(2 * kSecond);
  for (int i = 0; i < 50; ++i) {
    if (GetParam()) {
      identify();
    } else {
      connect().send(sim::identify_command("{}"));
    }
  }
  world.run_for(500 * kMillisecond);
  EXPECT_EQ(connections_to(0), GetParam() ? TlsHandshakes::kRunningMax : 50u);
  world.run_for(3 * kSecond);
  EXPECT_EQ(connections_to(0), 50u);
}

TEST_P(Secured, ClearTextBehindIdentifyIsNoCommandOfATlsClient) {
  add([](auto& security) { security.auth_http_addresses.clear(); });
  begin({.ends_tls = true}, 1 << 20);
  connect().send(sim::identify_command(fmt::format(R"({{"feature_negotiation":true,"tls_v1":{}}})", GetParam())) +
                 sim::pub_command("t", "m"));
  world.run_for(kSecond);
  EXPECT_EQ(published(0), GetParam() ? 0u : 1u);
  EXPECT_EQ(counters().failed_handshakes, GetParam() ? 1u : 0u);
}

}  // namespace
}  // namespace rq::proxy
