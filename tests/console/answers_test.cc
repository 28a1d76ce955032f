// Addresses, headers and bodies as browsers, proxies and mistaken people send them; and the command line.
#include "services/rustqueue-console/command_line.h"
#include "tests/console/stage.h"

namespace rq::console {
namespace {

// CO-29, CO-32
TEST_F(Stage, ManagementIsOffAndSaysSo) {
  begin(1);
  boot();
  const kube::Json state = boost::json::parse(get("/api/v1/management").body);
  EXPECT_FALSE(kube::flag_at(state, {"enabled"}, true));
  EXPECT_FALSE(kube::flag_at(state, {"unlocked"}, true));
  const std::string preview = R"({"kind":"topic","action":"create","topic":"t"})";
  const sim::HttpReply reply =
      ask("console:4180", "POST", "/api/v1/management/preview", preview, {{"Content-Type", "application/json"}});
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(kube::text_at(boost::json::parse(reply.body), {"code"}), "E_MANAGEMENT_DISABLED");
  EXPECT_FALSE(kube::flag_at(snapshot(), {"management", "enabled"}, true));
  EXPECT_EQ(ask("console:4180", "POST", "/api/v1/snapshot", "x").status, 405);
}

// CO-30
TEST_F(Stage, ABodyThatIsTooLongOrNeverComesIsRefused) {
  begin(1);
  boot();
  EXPECT_EQ(ask("console:4180", "POST", "/api/v1/management/apply", std::string((2 << 20) + 1, 'x')).status, 413);
  sim::Client slow(*world, *disk, "slow");
  ASSERT_TRUE(slow.connect("console:4180", ""));
  slow.send("POST /api/v1/management/apply HTTP/1.1\r\nHost: c\r\nContent-Length: 10\r\n\r\n{");
  world->run_for(9 * kSecond);
  EXPECT_FALSE(slow.closed());
  EXPECT_TRUE(slow.wait_closed(5'000));
  EXPECT_TRUE(slow.raw().starts_with("HTTP/1.1 408")) << slow.raw();
}

TEST_F(Stage, EveryAnswerKeepsThePageToItself) {
  begin(1);
  boot();
  for (const char* path : {"/", "/api/v1/snapshot", "/api/v1/nothing", "/nothing", "/metrics", "/healthz", "/readyz"}) {
    const sim::HttpReply reply = get(path, {{"Origin", "http://elsewhere"}});
    EXPECT_EQ(reply.header("x-content-type-options"), "nosniff") << path;
    EXPECT_EQ(reply.header("x-frame-options"), "DENY") << path;
    EXPECT_EQ(reply.header("referrer-policy"), "no-referrer") << path;
    EXPECT_TRUE(reply.header("content-security-policy").starts_with("default-src 'self';")) << path;
    EXPECT_EQ(reply.header("access-control-allow-origin"), "") << path;
  }
}

TEST_F(Stage, AProxyMayLeaveItsPathInTheAddress) {
  begin(1);
  options.base_path = "/queue";
  boot();
  for (const char* path : {"/queue/", "/queue/healthz", "/queue/api/v1/snapshot", "/healthz", "/"})
    EXPECT_EQ(get(path).status, 200) << path;
  const sim::HttpReply bare = get("/queue");
  EXPECT_EQ(bare.status, 308);
  EXPECT_EQ(bare.header("location"), "/queue/");
  EXPECT_EQ(get("/queuehealthz").status, 404);
}

TEST_F(Stage, AMissingPageIsNamedInTheBrowser) {
  begin(1);
  options.folder = "elsewhere";
  boot();
  const sim::HttpReply reply = get("/");
  EXPECT_EQ(reply.status, 404);
  EXPECT_TRUE(reply.header("content-type").starts_with("text/plain"));
  EXPECT_NE(reply.body.find("cannot read elsewhere/index.html"), std::string::npos) << reply.body;
  disk->put("elsewhere/index.html", "<title>Built since</title>");
  EXPECT_EQ(get("/").status, 200);
}

TEST_F(Stage, AFileThatTheBrowserHasIsNotSentAgain) {
  begin(1);
  boot();
  const std::string tag = get("/").header("etag");
  EXPECT_EQ(get("/", {{"If-None-Match", tag}}).status, 304);
  disk->put("ui/index.html", "<title>Another</title>");
  EXPECT_EQ(get("/", {{"If-None-Match", tag}}).body, "<title>Another</title>");
  EXPECT_EQ(ask("console:4180", "HEAD", "/").body, "");
}

std::string refusal_of(const service::ConsoleLine& line) {
  const auto options = service::console_options(line);
  return options ? "" : options.error();
}

// CO-01
TEST(ConsoleLine, WithoutAVariableItLooksEveryTwoSeconds) {
  service::ConsoleLine line;
  line.brokers = "10.0.0.1, [fd00::1]:81";
  const auto options = service::console_options(line);
  ASSERT_TRUE(options) << options.error();
  EXPECT_EQ(options->address, "127.0.0.1:4180");
  EXPECT_EQ(options->period_ns, 2 * kSecond);
  EXPECT_EQ(options->refresh_ns, 30 * kSecond);
  EXPECT_EQ(options->history_ns / options->period_ns, 450);
  EXPECT_EQ(options->brokers, (std::vector<std::string>{"10.0.0.1:4151", "[fd00::1]:81"}));
  EXPECT_FALSE(options->token_file);
}

// CO-02, CO-03
TEST(ConsoleLine, AValueOutOfRangeIsRefusedByTheNameOfItsVariable) {
  const struct {
    std::string service::ConsoleLine::*value;
    const char* variable;
    std::vector<const char*> wrong;
  } rows[] = {
      {&service::ConsoleLine::poll_seconds, "RUSTQUEUE_CONSOLE_POLL_SECONDS", {"0", "6", "two", "", "2.5", "-1"}},
      {&service::ConsoleLine::refresh_seconds, "RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS", {"1", "301"}},
      {&service::ConsoleLine::grace_seconds, "RUSTQUEUE_CONSOLE_GRACE_SECONDS", {"0", "86401"}},
      {&service::ConsoleLine::history_minutes, "RUSTQUEUE_CONSOLE_HISTORY_MINUTES", {"0", "61"}},
      {&service::ConsoleLine::unlock_seconds, "RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS", {"59", "1801"}},
      {&service::ConsoleLine::tombstone_seconds, "RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS", {"59", "86401"}},
      {&service::ConsoleLine::management, "RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED", {"yes", ""}},
      {&service::ConsoleLine::base_path, "RUSTQUEUE_CONSOLE_BASE_PATH", {"queue", "/a b", "//a", "/\"x"}},
      {&service::ConsoleLine::address, "RUSTQUEUE_CONSOLE_ADDRESS", {"localhost"}},
      {&service::ConsoleLine::brokers, "RUSTQUEUE_CONSOLE_BROKERS", {",", "a b", "b:0"}},
  };
  for (const auto& row : rows) {
    for (const char* wrong : row.wrong) {
      service::ConsoleLine line;
      line.brokers = "b";
      line.*row.value = wrong;
      EXPECT_TRUE(refusal_of(line).starts_with(row.variable)) << wrong << ": " << refusal_of(line);
    }
  }
}

TEST(ConsoleLine, HostsOfManagementAreBareNames) {
  service::ConsoleLine line;
  line.brokers = "b";
  line.management = "true";
  line.hosts = "ops.example, Queue-1";
  const auto options = service::console_options(line);
  ASSERT_TRUE(options) << options.error();
  EXPECT_EQ(options->management->hosts, (std::vector<std::string>{"ops.example", "Queue-1"}));
  for (const char* wrong :
       {"https://ops.example", "ops.example:443", "ops.example/queue", "*", "a,*.example", ".example", "a..b", "a."}) {
    line.hosts = wrong;
    EXPECT_TRUE(refusal_of(line).starts_with("RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS")) << wrong;
  }
}

}  // namespace
}  // namespace rq::console
