// Clusters with several kinds of Nodes, and with an autoscaler that deletes Nodes.
#include "core/operator/pass/node_fit.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

class Platform : public Incident {
 protected:
  void add_label(const std::string& node, std::string_view label, std::string_view value) {
    merge("Node", node, fmt::format(R"({{"metadata":{{"labels":{{"{}":"{}"}}}}}})", label, value));
  }
  std::string guard_of(std::string_view pod) const {
    return std::string(kube::text_at(*k8s.find("Pod", pod), {"metadata", "annotations", kGuardAnnotation}));
  }
  void hand_nodes_to_karpenter() {
    for (const char* node : {"n1", "n2", "n3"}) add_label(node, "karpenter.sh/nodepool", "default");
    world.run_for(10 * kSecond);
  }
};

TEST_F(Platform, every_Pod_beside_the_Brokers_can_be_kept_on_one_kind_of_Node) {
  add_label("n2", "example/arch", "amd64");
  std::set<std::string> nodes, components;
  start_operator("op-1");
  const std::string here = R"({"nodeSelector":{"example/arch":"amd64"}})";
  create(fmt::format(R"({{"image":"rq:1","podTemplate":{{"discovery":{0},"proxy":{0},"probe":{0}}}}})", here));
  ASSERT_TRUE(settles()) << story();
  for (const auto& pod : k8s.store().all(sim::kind_named("Pod"))) {
    const std::string component(kube::text_at(*pod, {"metadata", "labels", kComponentLabel}));
    if (component == kBroker) continue;
    components.insert(component);
    nodes.insert(pod_of(*pod).node);
  }
  EXPECT_EQ(components.size(), 3U);
  EXPECT_EQ(nodes, std::set<std::string>{"n2"});
}

TEST_F(Platform, a_check_of_the_image_that_found_no_Node_is_repeated_with_the_corrected_selector) {
  start_operator("op-1");
  create(R"({"image":"rq:1","podTemplate":{"probe":{"nodeSelector":{"kubernetes.io/hostname":"n9"}}}})");
  ASSERT_TRUE(says("Unschedulable")) << story();
  change(R"({"podTemplate":{"probe":{"nodeSelector":{"kubernetes.io/hostname":"n1"}}}})");
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Platform, the_cluster_is_not_Ready_while_the_rollout_of_discovery_is_stuck) {
  install();
  world.run_for(60 * kSecond);
  change(R"({"podTemplate":{"discovery":{"nodeSelector":{"example/arch":"none"}}}})");
  ASSERT_TRUE(says("the rollout of discovery is stuck: q-discovery-", 15)) << story();
  EXPECT_EQ(story().find("sidecar discovery"), std::string::npos) << story();
  EXPECT_NE(status("message").find("Unschedulable"), std::string::npos) << story();
  EXPECT_EQ(condition("Ready", "status"), "False");
  EXPECT_EQ(condition("Stalled", "status"), "False");
  EXPECT_TRUE(stalls("NoProgress", 130)) << story();
  add_label("n1", "example/arch", "none");
  EXPECT_TRUE(settles(60)) << story();
}

TEST_F(Platform, nor_while_that_of_the_proxy_is) {
  install();
  world.run_for(60 * kSecond);
  testing::internal::CaptureStderr();  // Each start of such a proxy prints its usage.
  change(R"({"podTemplate":{"proxy":{"env":[{"name":"RUSTQUEUE_PROXY_MAX_BODY_BYTES","value":"much"}]}}})");
  EXPECT_TRUE(says("the rollout of the proxy is stuck: q-proxy-", 150)) << story();
  EXPECT_EQ(condition("Ready", "status"), "False");
  change(R"({"podTemplate":null})");
  EXPECT_TRUE(settles(60)) << story();
  EXPECT_NE(testing::internal::GetCapturedStderr().find("much"), std::string::npos);
}

TEST_F(Platform, a_rollout_of_discovery_that_makes_progress_leaves_the_cluster_Ready) {
  install();
  world.run_for(60 * kSecond);
  change(R"({"podTemplate":{"discovery":{"env":[{"name":"RUST_LOG","value":"info"}]}}})");
  EXPECT_FALSE(world.run_until([&] { return status("phase") != "Ready"; }, 200 * kSecond)) << story();
}

TEST_F(Platform, a_Broker_with_a_local_volume_keeps_Karpenter_from_its_Node_without_a_restart) {
  install();
  const std::string before = uid("Pod", "q-1");
  EXPECT_EQ(guard_of("q-1"), "");
  hand_nodes_to_karpenter();
  for (const char* pod : {"q-0", "q-1", "q-2"}) EXPECT_EQ(guard_of(pod), "true") << pod;
  expect_no_writes();
  EXPECT_EQ(uid("Pod", "q-1"), before);
  remove("Pod", "q-1");
  EXPECT_TRUE(world.run_until([&] { return uid("Pod", "q-1") != before && k8s.ready("q-1"); }, 120 * kSecond));
  EXPECT_EQ(guard_of("q-1"), "true");
}

TEST_F(Platform, the_status_names_the_Nodes_that_drift_can_take) {
  install();
  EXPECT_EQ(condition("NodesProtected"), "");
  const char* guard = R"({"metadata":{"annotations":{"karpenter.sh/do-not-disrupt":"true"}}})";
  for (const char* node : {"n1", "n3"}) merge("Node", node, guard);
  hand_nodes_to_karpenter();
  EXPECT_TRUE(condition("NodesProtected", "message").ends_with("node n2 karpenter.sh/do-not-disrupt=true"));
  merge("Node", "n2", guard);
  EXPECT_TRUE(world.run_until([&] { return condition("NodesProtected", "status") == "True"; }, 60 * kSecond));
}

TEST_F(Platform, a_Broker_whose_volume_can_move_does_not) {
  add_network_class();
  install(R"(,"storageClassName":"network")");
  hand_nodes_to_karpenter();
  EXPECT_EQ(guard_of("q-0"), "");
  EXPECT_EQ(condition("NodesProtected"), "");
}

TEST_F(Platform, the_annotation_of_the_user_stays) {
  install(R"(,"podTemplate":{"broker":{"annotations":{"karpenter.sh/do-not-disrupt":"false"}}})");
  hand_nodes_to_karpenter();
  EXPECT_EQ(guard_of("q-0"), "false");
}

TEST(NodeFit, knows_a_volume_that_only_one_Node_can_use) {
  const Json node = boost::json::parse(
      R"({"metadata":{"name":"a.example","labels":{"kubernetes.io/hostname":"a","topolvm/node":"a.example","zone":"z"}}})");
  const auto is_on = [&](std::string_view kind, std::string_view key, std::string_view value) {
    return volume_is_on(boost::json::parse(fmt::format(R"({{"spec":{{"nodeAffinity":{{"required":{{"nodeSelectorTerms":[
        {{"{}":[{{"key":"{}","operator":"In","values":["{}"]}}]}}]}}}}}}}})",
                                                       kind, key, value)),
                        node);
  };
  EXPECT_TRUE(is_on("matchExpressions", "kubernetes.io/hostname", "a"));
  EXPECT_TRUE(is_on("matchExpressions", "topolvm/node", "a.example"));
  EXPECT_TRUE(is_on("matchFields", "metadata.name", "a.example"));
  EXPECT_FALSE(is_on("matchExpressions", "zone", "z"));
  EXPECT_FALSE(volume_is_on(boost::json::parse(R"({"spec":{}})"), node));
  EXPECT_TRUE(volume_is_on(boost::json::parse(R"({"spec":{"hostPath":{"path":"/data"}}})"), node));
}

}  // namespace
}  // namespace rq::op
