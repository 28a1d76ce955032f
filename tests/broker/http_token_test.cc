// Tokens of the HTTP routes.
#include <gtest/gtest.h>

#include "core/broker/http/token_classes.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {
namespace {

using Headers = std::vector<std::pair<std::string, std::string>>;

Headers bearer(const std::string& token) { return {{"Authorization", "Bearer " + token}, {"Content-Type", "application/json"}}; }

// Every class has its own file.
struct Guarded {
  Guarded()
      : h(1, [](broker::Config& config) {
          config.security.publish_token_file = "tokens/publish";
          config.security.admin_token_file = "tokens/admin";
          config.security.registry_token_file = "tokens/registry";
          config.security.console_token_file = "tokens/console";
          config.security.console_management_enabled = true;
        }) {
    for (const char* name : {"publish", "admin", "registry", "console"}) h.disk().put(std::string("tokens/") + name, name);
    EXPECT_TRUE(h.start());
    EXPECT_EQ(h.http("POST", "/v1/manage/fences/sync", "{}", bearer("console")).status, 200);
  }
  BrokerHarness h;
};

TEST(HttpToken, B_54_EveryClassOpensItsRoutesAndNoOthers) {
  Guarded g;
  struct Row {
    const char* method;
    const char* target;
    const char* body;
    std::vector<std::string> opens;
  };
  const Row rows[] = {
      {"POST", "/pub?topic=t", "x", {"publish"}},
      {"POST", "/topic/create?topic=t", "", {"admin"}},
      {"PUT", "/config/nsqlookupd_tcp_addresses", "[]", {"admin"}},
      {"POST", "/v1/drain", R"({"enabled":false})", {"admin"}},
      {"GET", "/v1/peek?topic=t", "", {"admin"}},
      {"GET", "/v1/dead-letters?topic=t&channel=c", "", {"admin"}},
      {"POST", "/v1/dead-letters/redrive?topic=t&channel=c", "", {"admin"}},
      {"POST", "/v1/dead-letters/purge?topic=t&channel=c", "", {"admin"}},
      {"POST", "/v1/topics/policy?topic=t&delivery_mode=RELIABLE", "", {"admin"}},
      {"GET", "/v1/drain", "", {"registry", "console"}},
      {"GET", "/v1/registry", "", {"registry", "console"}},
      {"GET", "/v1/registry/head", "", {"registry", "console"}},
      {"GET", "/v1/capabilities", "", {"registry", "console"}},
      {"POST", "/v1/manage/fences/sync", "{}", {"console"}},
  };
  for (const Row& row : rows) {
    EXPECT_EQ(result_of(g.h.http(row.method, row.target, row.body)), "401 E_UNAUTHORIZED") << row.target;
    for (const std::string name : {"publish", "admin", "registry", "console"}) {
      const bool opens = std::find(row.opens.begin(), row.opens.end(), name) != row.opens.end();
      EXPECT_EQ(g.h.http(row.method, row.target, row.body, bearer(name)).status, opens ? 200 : 401) << row.target << " " << name;
    }
  }
  const char* one = "/v1/dead-letters/redrive-one?topic=t&channel=c&id=0001000000000001";
  EXPECT_EQ(g.h.http("POST", one, "", bearer("console")).status, 401);
  EXPECT_EQ(result_of(g.h.http("POST", one, "", bearer("admin"))), "404 E_MESSAGE_NOT_FOUND");
  for (const char* open : {"/ping", "/info", "/stats", "/metrics", "/v1/health", "/v1/stats"})
    EXPECT_EQ(g.h.http("GET", open).status, 200) << open;
}

TEST(HttpToken, B_55_AWrongBearerCountsAloneAndTheHeaderWorksWithoutOne) {
  Guarded g;
  EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", {{"Authorization", "Bearer wrong"}, {"X-RustQueue-Token", "publish"}}).status,
            401);
  EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", {{"X-RustQueue-Token", "publish"}}).status, 200);
}

TEST(HttpToken, OnlyThePreviousRegistryTokenOutlivesARotation) {
  Guarded g;
  for (const std::string name : {"publish", "admin", "registry", "console"}) g.h.disk().put("tokens/" + name, "new-" + name);
  g.h.world().run_for(3 * kSecond);
  const auto status = [&](const char* method, const char* target, const char* token) {
    return g.h.http(method, target, "", bearer(token)).status;
  };
  EXPECT_EQ(status("GET", "/v1/registry", "new-registry"), 200);
  const auto previous_in_use = [&] {
    return json_of(g.h.http("GET", "/v1/capabilities", "", bearer("new-registry")))
        .at("process")
        .at("previous_registry_token_in_use");
  };
  EXPECT_EQ(previous_in_use(), false);
  EXPECT_EQ(status("GET", "/v1/registry", "registry"), 200);
  EXPECT_EQ(previous_in_use(), true);
  g.h.world().run_for(7 * kSecond);
  EXPECT_EQ(previous_in_use(), false);
  EXPECT_EQ(status("GET", "/v1/registry", "console"), 401);
  EXPECT_EQ(status("POST", "/topic/create?topic=t", "admin"), 401);
  EXPECT_EQ(status("POST", "/pub?topic=t", "publish"), 401);
  g.h.world().run_for(io::PreviousTokens::kOverlapNs);
  EXPECT_EQ(status("GET", "/v1/registry", "registry"), 401);
  EXPECT_EQ(status("GET", "/v1/registry", ""), 401);
}

TEST(HttpToken, ASecondRotationDoesNotCutTheOverlapOfTheFirstShort) {
  Guarded g;
  for (const char* token : {"second", "third"}) {
    g.h.disk().put("tokens/registry", token);
    g.h.world().run_for(100 * kSecond);
  }
  const auto status = [&](const char* token) { return g.h.http("GET", "/v1/registry", "", bearer(token)).status; };
  EXPECT_EQ(status("registry"), 200);
  g.h.world().run_for(110 * kSecond);
  EXPECT_EQ(status("registry"), 401);
  EXPECT_EQ(status("second"), 200);
}

// The operator holds a rollout for as long as a Broker reports such a use.
TEST(HttpToken, TheConsolesTokenIsNoUseOfAnEqualPreviousRegistryToken) {
  Guarded g;
  g.h.disk().put("tokens/console", "registry");
  g.h.disk().put("tokens/registry", "new-registry");
  g.h.world().run_for(3 * kSecond);
  const auto capabilities = json_of(g.h.http("GET", "/v1/capabilities", "", bearer("registry")));
  EXPECT_EQ(capabilities.at("process").at("previous_registry_token_in_use"), false);
}

TEST(HttpToken, TheSchemeOfATokenHasNoCase) {
  Guarded g;
  for (const char* scheme : {"Bearer ", "bearer ", "BEARER "}) {
    const std::string value = std::string(scheme) + "publish";
    EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", {{"Authorization", value}}).status, 200) << scheme;
  }
}

TEST(HttpToken, B_56_ARewrittenFileReplacesTheTokenWithinTwoSeconds) {
  Guarded g;
  g.h.disk().put("tokens/publish", "  new one\n");
  g.h.run_for(2'000);
  EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", bearer("publish")).status, 401);
  EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", bearer("new one")).status, 200);
}

TEST(HttpToken, B_57_AnEmptiedFileClosesItsClassUntilItIsRestored) {
  Guarded g;
  g.h.disk().put("tokens/publish", " \n");
  g.h.run_for(2'000);
  EXPECT_EQ(result_of(g.h.http("POST", "/pub?topic=t", "x", bearer("publish"))), "503 E_AUTH_UNAVAILABLE");
  EXPECT_EQ(g.h.http("POST", "/topic/create?topic=t", "", bearer("admin")).status, 200);
  g.h.disk().put("tokens/publish", "publish");
  g.h.run_for(2'000);
  EXPECT_EQ(g.h.http("POST", "/pub?topic=t", "x", bearer("publish")).status, 200);
}

TEST(HttpToken, B_58_AnUnreadableRegistryFileClosesTheRegistryToTheConsoleToo) {
  Guarded g;
  g.h.disk().put("tokens/registry", "");
  g.h.run_for(2'000);
  EXPECT_EQ(result_of(g.h.http("GET", "/v1/registry", "", bearer("console"))), "503 E_AUTH_UNAVAILABLE");
}

TEST(HttpToken, APublishTokenAloneClosesTheAdminRoutes) {
  BrokerHarness h(1, [](broker::Config& config) { config.security.publish_token_file = "publish"; });
  h.disk().put("publish", "publish");
  ASSERT_TRUE(h.start());
  EXPECT_EQ(h.http("POST", "/pub?topic=t", "x", bearer("publish")).status, 200);
  for (const char* target : {"/topic/delete?topic=t", "/topic/empty?topic=t", "/channel/create?topic=t&channel=c", "/v1/drain"})
    for (const Headers& headers : {Headers(), bearer("publish")}) {
      const HttpReply reply = h.http("POST", target, "", headers);
      EXPECT_EQ(reply.status, 401) << target;
      EXPECT_TRUE(reply.body.contains("set security.admin_token_file")) << reply.body;
    }
  for (const char* target : {"/v1/registry", "/v1/observe", "/stats", "/v1/health"})
    EXPECT_EQ(h.http("GET", target).status, 200) << target;
  EXPECT_EQ(broker::open_token_classes(h.config().security), "registry,console");
}

// Said once at start.
TEST(HttpToken, ClassesWithoutAFileAreNamed) {
  broker::Config::Security security;
  EXPECT_EQ(broker::open_token_classes(security), "publish,admin,registry,console");
  security.console_token_file = "c";
  EXPECT_EQ(broker::open_token_classes(security), "publish,admin");
  security.admin_token_file = security.publish_token_file = "a";
  EXPECT_EQ(broker::open_token_classes(security), "");
}

// Between the opening of the directory and the first reading of the files nobody is let in and nobody is sent away.
TEST(HttpToken, ARequestWhileTheFilesAreStillUnreadWaitsForThem) {
  Guarded g;
  ASSERT_TRUE(g.h.stop());
  g.h.disk().faults.latency_ns_min = g.h.disk().faults.latency_ns_max = 20 * kMillisecond;
  g.h.boot();
  ASSERT_TRUE(g.h.run_until([&] { return g.h.broker().engine().state() == queue::EngineState::open; }, 60'000));
  ASSERT_FALSE(g.h.broker().serving());
  EXPECT_EQ(g.h.http("POST", "/v1/manage/fences/sync", "{}", bearer("console")).status, 200);
  EXPECT_TRUE(g.h.broker().serving());
}

TEST(HttpToken, AMissingFileRefusesTheStart) {
  BrokerHarness h(2, [](broker::Config& config) { config.security.admin_token_file = "tokens/absent"; });
  EXPECT_NE(h.start_expecting_refusal().find("tokens/absent"), std::string::npos);
}

}  // namespace
}  // namespace rq::sim
