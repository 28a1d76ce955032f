// What people are told in Events about a RustQueue.
#include "tests/operator/scene.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

// Of one pass: "Warning ReconcileError: spec...."
Texts told(Scene& scene) {
  Texts out;
  for (const Event& event : scene.pass().events)
    out.push_back(fmt::format("{} {}: {}", event.warning ? "Warning" : "Normal", event.reason, event.message));
  return out;
}

TEST(Events, each_wrong_value_is_told_once) {
  Scene scene;
  scene.settle();
  const Json good = scene.queue.at("spec");
  const std::pair<const char*, const char*> wrong[] = {
      {R"({"minBrokers":5,"maxBrokers":3})", "spec.maxBrokers is 3"},
      {R"({"storageSize":"1GiB"})", "spec.storageSize is \"1GiB\""},
      {R"({"storageSize":"2GiB"})", "spec.storageSize is \"2GiB\""},
      {R"({"diskLowWatermarkPercent":90})", "spec.diskLowWatermarkPercent is 90"},
      {R"({"websocket":{"allowedOrigins":["*"]}})", "spec.websocket.allowedOrigins has \"*\""},
      {R"({"rollout":{"timeoutSeconds":0}})", "spec.rollout.timeoutSeconds is 0"},
  };
  for (const auto& [members, text] : wrong) {
    scene.queue.at("spec") = good;
    const Json changes = boost::json::parse(members);
    for (const auto& [name, value] : changes.as_object()) scene.set(from_json(name), value);
    const Texts first = told(scene);
    ASSERT_EQ(first.size(), 1U) << members;
    EXPECT_TRUE(first[0].starts_with(fmt::format("Warning ReconcileError: {}", text))) << first[0];
    EXPECT_EQ(told(scene), Texts{}) << members;
  }
  scene.queue.at("spec") = good;
  EXPECT_EQ(told(scene), Texts{"Normal Ready: all Brokers are on the desired revision"});
}

TEST(Events, a_lone_Broker_has_two_ways_to_its_new_image) {
  Scene scene;
  scene.nodes = 1;
  begin_rollout(scene);
  EXPECT_EQ(told(scene), Texts{"Warning RolloutBlocked: rolling replacement needs at least two brokers; delete Pod q-0 when "
                               "an outage is acceptable, or set spec.rollout.allowLoneBrokerRestart to true"});
  EXPECT_EQ(scene.message(), "rolling replacement needs at least two brokers");
  EXPECT_EQ(told(scene), Texts{});
}

TEST(Events, a_lone_Broker_keeps_its_remedy_beside_a_second_cause) {
  Scene scene;
  scene.nodes = 1;
  begin_rollout(scene);
  told(scene);
  scene.refusal = "exceeded quota";
  EXPECT_EQ(told(scene),
            Texts{"Warning RolloutBlocked: rolling replacement needs at least two brokers; exceeded quota; delete Pod "
                  "q-0 when an outage is acceptable, or set spec.rollout.allowLoneBrokerRestart to true"});
}

TEST_F(Whole, a_wrong_value_is_an_Event_of_the_RustQueue) {
  start_operator("op-1");
  create(R"({"image":"rq:1","storageSize":"1GiB"})");
  ASSERT_TRUE(reaches("ReconcileError", 60)) << story();
  change(R"({"storageSize":"1Gi","minBrokers":5,"maxBrokers":3})");
  ASSERT_TRUE(world.run_until([&] { return status("message").starts_with("spec.maxBrokers is 3"); }, 60 * kSecond)) << story();
  world.run_for(60 * kSecond);
  Texts messages;
  for (const auto& event : k8s.store().all(sim::kind_named("Event"))) {
    if (kube::text_at(*event, {"reason"}) != "ReconcileError") continue;
    messages.emplace_back(kube::text_at(*event, {"message"}));
    EXPECT_EQ(kube::text_at(*event, {"type"}), "Warning");
    EXPECT_EQ(kube::text_at(*event, {"involvedObject", "uid"}), uid("RustQueue", "q"));
  }
  std::ranges::sort(messages);
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_EQ(messages[0], status("message"));
  EXPECT_TRUE(messages[1].starts_with("spec.storageSize is \"1GiB\"")) << messages[1];
}

}  // namespace
}  // namespace rq::op
