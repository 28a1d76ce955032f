// What a Broker tells about its callers: the audit log, and the findings about clients that it cannot admit.
#include "core/base/log_throttle.h"
#include "tests/users/with_users.h"

namespace rq::sim {
namespace {

TEST_F(WithUsers, EachChangeNamesItsTargetResultAndCaller) {
  start();
  for (const char* token : {"wrong-key", "http-key", "root-key", "root-key"}) post("/topic/delete?topic=t&token=root-key", token);
  const std::string request = R"( route="/topic/delete" topic=t status=)";
  EXPECT_EQ(logged("admin_denied" + request + "401 peer=", "token=invalid"), 1);
  EXPECT_EQ(logged("admin_denied" + request + "403 peer=", "user=app"), 1);
  EXPECT_EQ(logged("admin_change" + request + "200 peer=", "user=root"), 1);
  EXPECT_EQ(logged("admin_failed" + request + "404 peer=", "user=root"), 1);
}

TEST_F(WithUsers, AChangeIsRecordedAlthoughItsClientHasGone) {
  h.config().security.users_file.reset();
  start();
  h.disk().faults = {.latency_ns_min = 200 * kMillisecond, .latency_ns_max = 200 * kMillisecond};
  Client& client = h.client();
  ASSERT_TRUE(client.connect(h.http_address(), ""));
  client.send(http_request("POST", "/topic/delete?topic=t", "", {}));
  h.run_for(100);
  client.process().kill();
  h.run_for(20'000);
  EXPECT_EQ(logged(R"(admin_change route="/topic/delete" topic=t status=200)", "token=none"), 1);
}

TEST_F(WithUsers, PollsAreSummarisedButEveryChangeOfADrainIsNot) {
  start();
  for (int i = 1; i <= 10; ++i) h.http("GET", "/v1/peek?topic=t&scope=log&from=" + std::to_string(i), "", bearer("root-key"));
  for (const std::string on : {"true", "false", "true", "true", "true", "true", "false"})
    post("/v1/drain", "root-key", R"({"enabled":)" + on + "}");
  h.run_for(130'000);
  EXPECT_EQ(logged("bodies_read", "user=root"), 1);
  EXPECT_EQ(logged(R"(admin_polls route="/v1/peek")", "user=root repeats=9"), 1);
  EXPECT_EQ(logged(R"(admin_change route="/v1/drain" state=serving)"), 2);
  EXPECT_EQ(logged(R"(admin_polls route="/v1/drain" state=draining)", "repeats=2"), 1);
}

TEST(ChangeEvent, ItPassesTheLogsLimit) {
  LogThrottle throttle;
  for (std::uint64_t i = 0; i < 2 * LogThrottle::kLinesMax; ++i) EXPECT_TRUE(throttle.admit("admin_change", {}));
}

TEST_F(WithUsers, AWrongSecretIsAnOutageOnlyWhileNobodyIsConnected) {
  start();
  Client& connected = member();
  Client& stranger = h.client();
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(stranger.connect(h.tcp_address()));
    auth(stranger, "wrong-key");
  }
  EXPECT_EQ(findings(), "clients_refused");
  connected.close();
  h.run_for(100);
  EXPECT_EQ(findings(), "admits_nobody");
  member().close();
  h.run_for(100);
  EXPECT_EQ(findings(), "");
}

TEST_F(WithUsers, ALeakIsNamedWithItsHostWhateverTheOldConnectionsDo) {
  h.config().security.users_file.reset();
  h.config().limits.max_connections = 3;
  start();
  Client &bystander = h.connect(), &leaker = h.connect(), &leaker_too = h.connect();
  bystander.identify("{}");
  for (Client* leaked : {&leaker, &leaker_too}) leaked->identify(R"({"via_proxy":true,"hostname":"shop-1"})");
  h.run_for(100);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(h.connect().wait_closed());
  bystander.pub("t", "m");
  h.run_for(1'000);
  EXPECT_EQ(findings(), "admits_nobody");
  EXPECT_TRUE(
      health().access.refusal.starts_with("all 3 connections that limits.max_connections allows are open, and shop-1 behind"))
      << health().access.refusal;
  EXPECT_EQ(logged("connection_limit", "holds=2"), 1);
  leaker.close();
  h.run_for(100);
  h.connect().pub("t", "m");
  h.run_for(1'000);
  EXPECT_EQ(findings(), "");
}

TEST_F(WithUsers, AnAcceptThatKeepsFailingIsAnOutage) {
  start();
  h.world().net().no_handles = 1'024;
  ASSERT_TRUE(h.client().connect(h.tcp_address()));
  h.run_for(5'000);
  h.world().net().no_handles = 0;
  EXPECT_EQ(findings(), "admits_nobody");
  member();
  EXPECT_EQ(findings(), "");
}

TEST_F(WithUsers, AFailingAuthServerIsNamedUntilNobodyHasTriedForAWhile) {
  h.config().security.users_file.reset();
  h.config().security.auth_http_addresses = {"127.0.0.1:4181"};
  start();
  for (int i = 0; i < 3; ++i) auth(h.connect(), "nsq-key");
  EXPECT_EQ(findings(), "admits_nobody");
  EXPECT_EQ(health().access.refusal, "no auth server gave a valid answer");
  h.run_for(305'000);
  EXPECT_EQ(findings(), "");
}

TEST_F(WithUsers, AnExpiryIsLoggedBeforeAndAfter) {
  start();
  h.process().tls.certificate = {.validity = {.begins = {}, .expires = {h.process().turn().now().wall.ns + 20 * kSecond}}};
  h.run_for(10'000);
  EXPECT_EQ(findings(), "");
  h.run_for(20'000);
  EXPECT_EQ(findings(), "certificate_expired");
  EXPECT_EQ(logged("certificate_expires_soon"), 1);
  EXPECT_EQ(logged("certificate_expired"), 1);
}

}  // namespace
}  // namespace rq::sim
