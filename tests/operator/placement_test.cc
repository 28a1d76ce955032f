// Nodes that come and go, and slips with labels and PVCs: no step of the operator costs a Broker its volume or its Node.
#include "core/operator/pass/node_fit.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

class Placing : public Incident {
 protected:
  // As a node pool does it: cordon, evict within the disruption budget, delete.
  void retire(const std::string& node) {
    cordon(node, true);
    ASSERT_TRUE(world.run_until(
        [&] {
          bool empty = true;
          for (const auto& object : k8s.store().all(sim::kind_named("Pod"))) {
            const Pod pod = pod_of(*object);
            if (pod.node != node || kube::text_at(*object, {"metadata", "labels", kComponentLabel}) != kBroker) continue;
            empty = false;
            if (!pod.terminating) k8s.store().evict(place("Pod", pod.name), {}, write());
          }
          return empty;
        },
        600 * kSecond))
        << story();
    k8s.remove_node(node);
  }
  void expect_only_left_alone(const std::string& pod) {
    const std::string before = uid("Pod", pod);
    change(R"({"image":"rq:2"})");
    ASSERT_TRUE(reaches("RolloutBlocked", 300)) << story();
    world.run_for(700 * kSecond);  // It does not time out.
    EXPECT_EQ(status("phase"), "RolloutBlocked");
    EXPECT_EQ(uid("Pod", pod), before);
    for (std::int64_t i = 0; i < replicas(); ++i) {
      const std::string other = fmt::format("q-{}", i);
      EXPECT_EQ(image(other), other == pod ? "rq:1" : "rq:2");
    }
  }
};

TEST_F(Placing, a_deleted_PVC_is_reported_at_once_and_its_Pod_is_not_replaced) {
  install();
  remove("PersistentVolumeClaim", "data-q-2");
  ASSERT_TRUE(stalls("ClaimTerminating", 7)) << story();
  EXPECT_EQ(condition("StorageReady", "status"), "False");
  expect_only_left_alone("q-2");
  EXPECT_EQ(warnings("ClaimTerminating").size(), 1U);
  remove("Pod", "q-2");  // The person meant it.
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("Stalled", "status"), "False");
}

TEST_F(Placing, the_wrong_Node_loses_its_label) {
  install();
  const std::string wrong = node_of("q-0"), right = node_of("q-2");
  label(wrong, false);
  ASSERT_TRUE(stalls("NodeNotEligible", 7)) << story();
  EXPECT_TRUE(says("kubectl label node " + wrong, 1) && says("unlabel Node " + right, 1)) << story();
  expect_only_left_alone("q-0");
  label(wrong, true);
  ASSERT_TRUE(world.run_until([&] { return replicas() == 3 && status("phase") == "Ready"; }, 300 * kSecond)) << story();
  EXPECT_EQ(image("q-0"), "rq:2");
}

TEST_F(Placing, with_a_volume_that_can_move_any_Node_may_lose_its_label) {
  add_network_class();
  install(R"(,"storageClassName":"network")");
  const std::string freed = node_of("q-2");
  label(node_of("q-0"), false);
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(node_of("q-0"), freed);
  EXPECT_TRUE(warnings("NodeNotEligible").empty());
}

TEST_F(Placing, a_Broker_on_a_cordoned_Node_is_replaced_once_it_could_come_back) {
  install();
  const std::string node = node_of("q-1");
  cordon(node, true);
  expect_only_left_alone("q-1");
  EXPECT_TRUE(says("is cordoned", 1)) << story();
  cordon(node, false);
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Placing, a_surge_upgrade_passes_although_each_spare_Node_gets_a_Broker) {
  add_network_class();
  install(R"(,"storageClassName":"network","minBrokers":3)");
  const std::string claim = uid("PersistentVolumeClaim", "data-q-2");
  for (int i = 1; i <= 3; ++i) {
    add_labelled_node(fmt::format("new{}", i));
    ASSERT_TRUE(world.run_until([&] { return k8s.ready("q-3"); }, 120 * kSecond)) << story();
    retire(fmt::format("n{}", i));
    ASSERT_TRUE(world.run_until([&] { return replicas() == 3 && status("phase") == "Ready"; }, 300 * kSecond)) << story();
  }
  EXPECT_EQ(uid("PersistentVolumeClaim", "data-q-2"), claim);
}

TEST_F(Placing, the_spare_Node_is_kept_for_the_Broker_whose_Node_is_cordoned) {
  add_network_class();
  install(R"(,"storageClassName":"network")");
  const std::string old = node_of("q-0");
  cordon(old, true);
  add_labelled_node("new");
  ASSERT_TRUE(says("3 of 4 Brokers exist")) << story();
  retire(old);
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(node_of("q-0"), "new");
  EXPECT_EQ(k8s.find("PersistentVolumeClaim", "data-q-3"), nullptr);
}

TEST_F(Placing, a_retained_volume_gets_its_Node_before_a_new_Broker_is_added) {
  install();
  const std::string home = node_of("q-2");
  label(home, false);
  ASSERT_TRUE(world.run_until([&] { return k8s.find("Pod", "q-2") == nullptr; }, 120 * kSecond)) << story();
  add_labelled_node("n4");
  ASSERT_TRUE(says("no free labelled Node can use the retained PVC data-q-2")) << story();
  EXPECT_EQ(replicas(), 2);
  label(home, true);
  ASSERT_TRUE(world.run_until([&] { return replicas() == 4; }, 120 * kSecond)) << story();
  EXPECT_EQ(node_of("q-2"), home);
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Placing, a_Pending_Broker_that_never_had_a_volume_is_removed) {
  install();
  change(R"({"minBrokers":4})");
  ASSERT_TRUE(says("Unschedulable")) << story();
  change(R"({"minBrokers":3})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(replicas(), 3);
}

TEST(NodeFit, follows_the_rules_of_the_scheduler) {
  const Json node = boost::json::parse(R"({"metadata":{"name":"n1","labels":{"zone":"a"}},"spec":{"taints":[
      {"key":"soft","effect":"PreferNoSchedule"},{"key":"pool","value":"queue","effect":"NoSchedule"}]}})");
  const auto taint = [&](const char* toleration) { return repelling_taint(node, Array{boost::json::parse(toleration)}); };
  EXPECT_EQ(taint(R"({"operator":"Exists"})"), "");
  EXPECT_EQ(taint(R"({"key":"pool","value":"queue"})"), "");
  EXPECT_EQ(taint(R"({"key":"pool","value":"other"})"), "pool");
  EXPECT_EQ(taint(R"({"key":"pool","operator":"Exists","effect":"NoExecute"})"), "pool");
  const auto fits = [&](std::string_view list, std::string_view key, std::string_view how, std::string_view value) {
    const std::string term = fmt::format(R"({{"{}":[{{"key":"{}","operator":"{}","values":["{}"]}}]}})", list, key, how, value);
    return volume_fits(boost::json::parse(R"({"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[)" + term + "]}}}}"),
                       node);
  };
  EXPECT_TRUE(volume_fits(Object(), node));
  EXPECT_TRUE(fits("matchExpressions", "zone", "In", "a"));
  EXPECT_FALSE(fits("matchExpressions", "zone", "In", "b"));
  EXPECT_TRUE(fits("matchExpressions", "rack", "NotIn", "b"));
  EXPECT_FALSE(fits("matchExpressions", "rack", "Exists", ""));
  EXPECT_FALSE(fits("matchExpressions", "zone", "DoesNotExist", ""));
  EXPECT_FALSE(fits("matchFields", "metadata.name", "In", "n2"));
}

}  // namespace
}  // namespace rq::op
