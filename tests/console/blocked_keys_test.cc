// A person finds the customer whose key is blocked, and releases it.
#include "tests/console/letters_stage.h"

namespace rq::console {
namespace {

class BlockedCustomers : public WithFailedJobs {
 protected:
  static constexpr const char* kKeys = "/api/v1/management/blocked-keys?topic=t&channel=c";

  void SetUp() override {
    topics_file = "[[topics]]\nname = 't'\nhome = 1\nchannels = [{ name = 'c', max_running_per_key = 1 }]\n";
    begin_with_channel(1);
  }
  // Its first job fails once, and has to wait for ten minutes. Returns that job's id.
  std::string block(const std::string& key, int behind) {
    for (int job = 0; job <= behind; ++job) EXPECT_EQ(at(0, "/pub?topic=t&key=" + key, "m").status, 200);
    const sim::HttpReply job = receive();
    EXPECT_EQ(
        at(0, "/v1/requeue?topic=t&channel=c&defer=600000&receipt=" + job.header("x-rustqueue-receipt"), "no card of " + key)
            .status,
        200);
    return job.header("x-rustqueue-message-id");
  }
  sim::HttpReply receive() { return at(0, "/v1/receive?topic=t&channel=c&wait=0"); }
  sim::HttpReply preview_release(const char* action, const std::string& id, const char* broker = "b1:4151") {
    return post("dead-letters/preview",
                fmt::format(R"({{"topic":"t","channel":"c","action":"{}","ids":["{}"],"broker":"{}"}})", action, id, broker),
                page);
  }
};

TEST_F(BlockedCustomers, AreListedWithTheirJobsErrorsAndBacklogs) {
  const Texts ids = {block("small", 1), block("acme", 4)};
  const kube::Json listed = json(get(kKeys, page));
  EXPECT_EQ(column(listed, "jobs", "key"), (Texts{"acme", "small"}));
  EXPECT_EQ(column(listed, "jobs", "id"), (Texts{ids[1], ids[0]}));
  const kube::Json& acme = listed.at("jobs").at(0);
  EXPECT_TRUE(acme.at("error") == "no card of acme" && acme.at("waiting") == 4 && acme.at("state") == "deferred") << acme;
  EXPECT_EQ(logged("console errors_read").size(), 1u);
  EXPECT_EQ(json(get("/api/v1/clients?topic=t&channel=c")).at("why"), "key_blocked");

  world->run_for(130 * kSecond);
  const kube::Json now = snapshot();
  EXPECT_EQ(column(now, "anomalies", "code"), Texts{"key_blocked"});
  EXPECT_EQ(now.at("topics").at(0).at("channels").at(0).at("blocked_keys"), 2);
  EXPECT_FALSE(boost::json::serialize(now).contains("acme"));
}

TEST_F(BlockedCustomers, AreNotNamedOnALockedPageOrWhereErrorsAreHidden) {
  const std::string id = block("acme", 1);
  const auto expect_nameless = [&](const sim::HttpReply& reply) {
    EXPECT_EQ(column(json(reply), "jobs", "id"), Texts{id});
    EXPECT_FALSE(reply.body.contains("acme")) << reply.body;
  };
  expect_nameless(get(kKeys, {{"Host", "console:4180"}}));
  brokers[0]->request_stop();
  world->run_for(60 * kSecond);
  brokers[0]->config.security.console_errors = false;
  brokers[0]->process().start();
  world->run_for(10 * kSecond);
  expect_nameless(get(kKeys, page));
  expect_nameless(ask("b1:4151", "GET", "/v1/manage/blocked-keys?topic=t&channel=c&errors=true"));
}

TEST_F(BlockedCustomers, GetNoForecastAndNoCountWithoutTheirHome) {
  const auto channel = [&](const char* list) { return snapshot().at(list).at(0).at("channels").at(0).as_object(); };
  block("acme", 3);
  for (int job = 0; job < 60; ++job) ASSERT_EQ(at(0, "/pub?topic=t&key=other", "m").status, 200);
  for (int job = 0; job < 50; ++job) {
    ASSERT_EQ(at(0, "/v1/finish?topic=t&channel=c&receipt=" + receive().header("x-rustqueue-receipt")).status, 200);
    world->run_for(2 * kSecond);
  }
  EXPECT_LT(channel("topics").at("depth_change_per_second").to_number<double>(), 0);
  EXPECT_TRUE(channel("topics").at("empty_in_seconds").is_null());

  brokers[0]->process().kill();
  world->run_for(6 * kSecond);
  EXPECT_FALSE(channel("missing_topics").contains("waiting_for_key"));
}

TEST_F(BlockedCustomers, ARetryRunsTheJobNow) {
  const std::string id = block("acme", 2);
  EXPECT_EQ(receive().status, 204);
  EXPECT_EQ(done(json(preview_release("retry_now", id))), 1);
  EXPECT_EQ(receive().header("x-rustqueue-message-id"), id);
}

TEST_F(BlockedCustomers, ASkipLetsTheOthersPassAndKeepsTheError) {
  const std::string id = block("acme", 2);
  EXPECT_EQ(done(json(preview_release("skip", id))), 1);
  EXPECT_EQ(column(list(), "jobs", "error"), Texts{"no card of acme"});
  EXPECT_EQ(receive().status, 200);
  EXPECT_EQ(done(json(preview_release("skip", id))), 0);
  EXPECT_EQ(logged("console admin_change action=skip").size(), 4u);
}

TEST_F(BlockedCustomers, AJobThatBlocksNothingCannotBeSkipped) {
  const std::string id = block("acme", 2);
  const std::string behind = fmt::format("{:016x}", std::stoull(id, nullptr, 16) + 1);
  EXPECT_EQ(done(json(preview_release("skip", behind))), 0);
  EXPECT_EQ(total(), 0);
  EXPECT_EQ(result(preview_release("skip", id, "b9:4151")), "422 E_BAD_BODY");
}

}  // namespace
}  // namespace rq::console
