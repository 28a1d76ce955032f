// A Broker that is a Topic's home stays, and its replacement is short.
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

Json topic_with_home(int home) { return Array{Object{{"name", "webhooks"}, {"home", home}}}; }

TEST(Homes, OneThatCanNeverExistIsRefusedAndNoBrokerIsRemoved) {
  Scene scene(R"({"topics":[{"name":"webhooks","home":3}]})");
  scene.settle();
  scene.set("maxBrokers", 2);
  scene.settle();
  EXPECT_EQ(scene.condition("Stalled"), "True InvalidSpec");
  EXPECT_TRUE(scene.message().starts_with(R"(spec.topics "webhooks": home: Broker 3 can't exist)")) << scene.message();
  EXPECT_EQ(scene.brokers.size(), 3U);
  EXPECT_FALSE(scene.answers.at("q-2").drain->draining);
  scene.set("topics", topic_with_home(1));
  scene.settle();
  EXPECT_TRUE(scene.answers.at("q-2").drain->draining);
}

TEST(Homes, AScaleDownWaitsForTheHomeToMoveAndSaysSo) {
  Scene scene(R"({"topics":[{"name":"webhooks","home":3}]})");
  scene.settle();
  scene.nodes = 2;
  scene.settle();
  EXPECT_NE(scene.message().find("The scale-down waits, because q-2 is the home of webhooks"), std::string::npos)
      << scene.message();
  EXPECT_EQ(scene.brokers.size(), 3U);
  EXPECT_FALSE(scene.answers.at("q-2").drain->draining);
  scene.set("topics", topic_with_home(2));
  scene.settle();
  EXPECT_TRUE(scene.answers.at("q-2").drain->draining);
}

TEST(Homes, ALeavingBrokerThatBecomesAHomeReturnsToService) {
  Scene scene(R"({"topics":[{"name":"webhooks","home":1}]})");
  scene.settle();
  scene.answers.at("q-2").drain->drained = false;
  scene.nodes = 2;
  scene.settle();
  ASSERT_TRUE(scene.answers.at("q-2").drain->draining);
  scene.set("topics", topic_with_home(3));
  scene.settle();
  EXPECT_FALSE(scene.answers.at("q-2").drain->draining);
}

TEST(Homes, OneThatDoesNotExistYetHoldsNothingUp) {
  Scene scene(R"({"topics":[{"name":"webhooks","home":4}]})");
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.brokers.size(), 3U);
}

TEST(Homes, MaintenanceWaitsForTheHomeToMove) {
  Scene scene(R"({"topics":[{"name":"webhooks","home":2}]})");
  scene.settle();
  scene.set("maintenance", Object{{"broker", "q-1"}, {"enabled", true}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "MaintenanceBlocked");
  EXPECT_TRUE(scene.message().starts_with("q-1 is the home of webhooks")) << scene.message();
  EXPECT_FALSE(scene.answers.at("q-1").drain->draining);
  scene.set("topics", topic_with_home(1));
  scene.settle();
  EXPECT_TRUE(scene.answers.at("q-1").drain->draining);
}

TEST_F(Incident, a_rollout_does_not_wait_for_the_jobs_on_a_home) {
  install(R"(,"rollout":{"quiesceTimeoutSeconds":60},"topics":[{"name":"orders","home":3}])");
  const auto consumer = connect("q-2");
  consumer->identify(R"({"msg_timeout":600000})");
  consumer->sub("orders", "billing");
  consumer->rdy(1);
  publish("q-2", "orders");
  ASSERT_TRUE(consumer->message());
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(says("q-2 is waiting")) << story();
  ASSERT_TRUE(says("replacing q-2", 7)) << story();
  ASSERT_TRUE(settles()) << story();
  EXPECT_NE(warnings("InFlightInterrupted").at(0).find("after waiting 5 s"), std::string::npos);
}

}  // namespace
}  // namespace rq::op
