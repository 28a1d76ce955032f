// What users add to the Pods of a cluster, and to their eviction budget.
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "tests/operator/scene.h"

namespace rq::op {
namespace {

Json parsed_json(std::string_view text) { return boost::json::parse(to_json(text)); }

// Of each component, as the operator asks for it.
std::map<std::string_view, Json> pods_of(Scene& scene) {
  std::map<std::string_view, Json> out{{kBroker, scene.object(kStatefulSets, "q").at("spec").at("template")},
                                       {kDiscovery, scene.object(kDeployments, "q-discovery").at("spec").at("template")},
                                       {kProxy, scene.object(kDaemonSets, "q-proxy").at("spec").at("template")}};
  for (const auto& [key, object] : scene.objects)
    if (key.first == "pods") out[kProbe] = object;
  EXPECT_EQ(out.size(), 4U);
  return out;
}

TEST(Pods, every_one_may_pull_from_a_private_registry) {
  Scene scene(R"({"imagePullSecrets":[{"name":"registry"}]})");
  scene.settle();
  for (const auto& [component, pod] : pods_of(scene))
    EXPECT_EQ(pod.at("spec").at("imagePullSecrets"), parsed_json(R"([{"name":"registry"}])")) << component;
}

TEST(Pods, a_change_for_the_Brokers_replaces_neither_proxy_nor_discovery) {
  Scene scene;
  scene.settle();
  const auto before = pods_of(scene);
  scene.set("rollout", Object{{"restartNonce", "1"}});
  scene.set("maxTopics", 5'000);
  scene.settle();
  const auto after = pods_of(scene);
  EXPECT_NE(after.at(kBroker), before.at(kBroker));
  EXPECT_EQ(after.at(kProxy), before.at(kProxy));
  EXPECT_EQ(after.at(kDiscovery), before.at(kDiscovery));
}

TEST(Pods, the_proxy_accepts_the_largest_message_unless_a_user_has_limited_it) {
  const auto limit = [](std::string_view spec) {
    Scene scene(spec);
    scene.settle();
    const Json pod = pods_of(scene).at(kProxy);
    for (const Json& item : kube::list_at(pod.at("spec").at("containers").at(0), {"env"}))
      if (kube::text_at(item, {"name"}) == "RUSTQUEUE_PROXY_MAX_BODY_BYTES") return std::string(kube::text_at(item, {"value"}));
    return std::string("default");
  };
  const std::string large =
      R"({"storageFeatureLevel":2,"maxMessageBytes":104857600,"connectionDeliveryInflightBytes":134217728,"nodeDeliveryInflightBytes":536870912)";
  EXPECT_EQ(limit("{}"), "default");
  EXPECT_EQ(limit(large + "}"), "104857600");
  EXPECT_EQ(
      limit(large + R"(,"podTemplate":{"proxy":{"env":[{"name":"RUSTQUEUE_PROXY_MAX_INFLIGHT_BYTES","value":"70000000"}]}}})"),
      "default");
}

TEST(Pods, labels_of_users_stand_beside_those_that_select) {
  constexpr const char* kOwn = R"({"labels":{"team":"COMPONENT","app.kubernetes.io/instance":"other"}})";
  Object settings;
  for (const char* component : {"broker", "discovery", "proxy", "probe"}) {
    std::string text = kOwn;
    text.replace(text.find("COMPONENT"), 9, component);
    settings[component] = parsed_json(text);
  }
  Scene scene;
  scene.set("podTemplate", settings);
  scene.settle();
  ASSERT_EQ(scene.phase(), "Ready") << scene.message();
  for (const auto& [component, pod] : pods_of(scene)) {
    const Json& labels = pod.at("metadata").at("labels");
    EXPECT_EQ(kube::text_at(labels, {"team"}), component == kProbe ? "probe" : component);
    EXPECT_EQ(kube::text_at(labels, {kInstanceLabel}), "q");
    EXPECT_EQ(kube::text_at(labels, {kComponentLabel}), component);
  }
}

TEST(Pods, a_spread_counts_the_Pods_of_its_component) {
  constexpr const char* kSpread =
      R"({"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"DoNotSchedule"}]})";
  Scene scene;
  scene.set("podTemplate", Object{{"broker", parsed_json(kSpread)}, {"discovery", parsed_json(kSpread)}});
  scene.settle();
  const auto pods = pods_of(scene);
  for (const std::string_view component : {kBroker, kDiscovery}) {
    const Array& spread = pods.at(component).at("spec").at("topologySpreadConstraints").as_array();
    ASSERT_EQ(spread.size(), 1U);
    EXPECT_EQ(spread[0].at("topologyKey"), "zone");
    EXPECT_EQ(spread[0].at("maxSkew"), 1);
    EXPECT_EQ(spread[0].at("labelSelector").at("matchLabels"), Json(labels_of("q", component)));
  }
  EXPECT_FALSE(pods.at(kProxy).at("spec").as_object().contains("topologySpreadConstraints"));
}

TEST(Pods, an_eviction_budget_is_there_from_two_Brokers_on_or_always_or_never) {
  const struct {
    const char* budget;
    std::int64_t nodes, least;  // 0: there is none
  } cases[] = {{"Auto", 1, 0},   {"Auto", 2, 1},  {"Auto", 4, 3}, {"Always", 1, 1},
               {"Always", 3, 2}, {"Never", 1, 0}, {"Never", 3, 0}};
  for (const auto& [budget, nodes, least] : cases) {
    Scene scene;
    scene.nodes = nodes;
    scene.set("brokerDisruptionBudget", budget);
    scene.settle();
    ASSERT_EQ(scene.has(kBudgets, "q-brokers"), least > 0) << budget << " " << nodes;
    if (least == 0) continue;
    EXPECT_EQ(scene.object(kBudgets, "q-brokers").at("spec").at("minAvailable"), least) << budget << " " << nodes;
  }
}

TEST(Pods, a_budget_that_is_no_longer_wanted_goes) {
  Scene scene;
  scene.settle();
  scene.set("brokerDisruptionBudget", "Never");
  scene.pass();
  EXPECT_EQ(scene.done, std::vector<std::string>{"delete poddisruptionbudgets/q-brokers"});
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
}

}  // namespace
}  // namespace rq::op
