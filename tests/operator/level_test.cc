// The storage feature level across reinstalls, raises and rollbacks, and why a Broker refused to start.
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

class Levels : public Incident {
 protected:
  void uninstall() {
    remove("RustQueue", "q");
    const auto is_gone = [&] { return k8s.store().all(sim::kind_named("Pod")).empty(); };
    ASSERT_TRUE(world.run_until(is_gone, 120 * kSecond));
  }
  void reinstall(std::string_view more = "") {
    create(fmt::format(R"({{"image":"rq:1"{}}})", more));
    ASSERT_TRUE(settles()) << story();
    world.run_for(60 * kSecond);
  }
  const broker::Config& config(std::string_view pod) { return k8s.program<broker::Broker>(pod)->config(); }
  std::string levels() {
    std::string out;
    for (std::int64_t i = 0; i < replicas(); ++i) out += std::to_string(config(fmt::format("q-{}", i)).storage.feature_level);
    return out;
  }
  bool has_replaced() {
    return std::ranges::any_of(asks, [](const std::string& ask) { return ask.starts_with("DELETE Pod q-") && ask.size() == 14; });
  }
};

TEST_F(Levels, a_reinstall_adopts_the_level_of_its_volumes_and_replaces_nothing) {
  for (const int level : {2, 3}) {
    const std::string more = fmt::format(R"(,"maxBrokers":2,"storageFeatureLevel":{})", level);
    level == 2 ? install(more) : reinstall(more);
    publish("q-0", "orders");
    const broker::Config::Limits before = config("q-0").limits;
    uninstall();
    asks.clear();
    reinstall(R"(,"maxBrokers":2)");
    EXPECT_EQ(levels(), fmt::format("{0}{0}", level));
    EXPECT_EQ(config("q-0").limits.connection_delivery_inflight_bytes, before.connection_delivery_inflight_bytes);
    EXPECT_EQ(config("q-0").limits.node_delivery_inflight_bytes, before.node_delivery_inflight_bytes);
    EXPECT_EQ(condition("StorageLevelApplied"), "AboveSpec");
    const auto consumer = connect("q-0");
    consumer->sub("orders", "billing");
    consumer->rdy(1);
    EXPECT_TRUE(consumer->message());
    if (level == 3) change(R"({"maxBrokers":3,"storageFeatureLevel":3})");
    ASSERT_TRUE(settles()) << story();
    world.run_for(30 * kSecond);
    EXPECT_FALSE(has_replaced());
    if (level == 2) uninstall();
  }
  EXPECT_EQ(levels(), "333");
  EXPECT_EQ(condition("StorageLevelApplied"), "InForce");
  expect_no_writes();
  change(R"({"maxTopics":77})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(config("q-0").queue.max_topics, 77U);
}

TEST_F(Levels, one_retained_volume_raises_no_other) {
  install(R"(,"maxBrokers":2,"storageFeatureLevel":3)");
  uninstall();
  remove("PersistentVolumeClaim", "data-q-0");
  reinstall(R"(,"maxBrokers":2)");
  change(R"({"maxBrokers":3,"rollout":{"restartNonce":"1"}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(levels(), "131");
  EXPECT_EQ(condition("StorageLevelApplied"), "MixedLevels");
  EXPECT_TRUE(condition("StorageLevelApplied", "message").starts_with("level 1 on q-0 and 1 more, level 3 on q-1"));
  change(R"({"storageFeatureLevel":3})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(levels(), "333");
}

TEST_F(Levels, the_status_says_that_a_raise_is_irreversible_before_any_restart) {
  install(R"(,"maxBrokers":1)");
  change(R"({"storageFeatureLevel":3})");
  ASSERT_TRUE(reaches("RolloutBlocked", 60)) << story();
  change(R"({"storageFeatureLevel":1})");
  world.run_for(30 * kSecond);
  EXPECT_EQ(levels(), "1");
  EXPECT_TRUE(condition("StorageLevelApplied", "message").starts_with("the raise to level 3 can no longer be undone"));
}

TEST_F(Levels, the_status_quotes_a_refused_start) {
  install(R"(,"maxBrokers":1,"storageFeatureLevel":3)");
  uninstall();
  // This Broker does not adopt the level of its data.
  create(R"({"image":"rq:1","maxBrokers":1,
             "podTemplate":{"broker":{"env":[{"name":"RUSTQUEUE_OPERATOR_ADOPT_LEVEL","value":"false"}]}}})");
  ASSERT_TRUE(says("cannot be lowered")) << story();
  EXPECT_TRUE(says("spec.storageFeatureLevel", 1)) << story();
  change(R"({"storageFeatureLevel":3})");
  EXPECT_TRUE(settles()) << story();
}

TEST(RefusedStart, is_the_last_error_line_of_the_log_and_whole_characters) {
  const auto trouble = [](int status, const std::string& log) {
    const Object end{{"terminated", Object{{"exitCode", status}, {"message", to_json(log)}}}};
    const Object container{{"name", "broker"}, {"state", Object{{"waiting", Object{{"reason", "Crash"}}}}}, {"lastState", end}};
    return pod_of(Object{{"metadata", Object{{"name", "q-0"}}}, {"status", Object{{"containerStatuses", Array{container}}}}})
        .trouble;
  };
  EXPECT_EQ(trouble(1, "INFO starting\nError: no room\nINFO stopped\n"), "Crash; its last error: no room");
  EXPECT_EQ(trouble(137, "Error: old\n"), "Crash");
  EXPECT_EQ(trouble(1, "INFO Error: no\n"), "Crash");
  EXPECT_EQ(trouble(1, "Error: " + std::string(399, 'x') + "é"), "Crash; its last error: " + std::string(399, 'x'));
}

}  // namespace
}  // namespace rq::op
