// A Node that never comes back, and its Broker's way to another one, as the manual has it.
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

class Loss : public Whole {
 protected:
  void SetUp() override {
    k8s.add_node("n4");
    start_operator("op-1");
    create(R"({"image":"rq:1"})");
    ASSERT_TRUE(settles());
    dead = pod_of(*k8s.find("Pod", "q-1")).node;
    claim = uid("PersistentVolumeClaim", "data-q-1");
    for (const char* pod : {"q-0", "q-2"}) others[pod] = uid("Pod", pod);
    k8s.lose_node(dead, sim::Kubelet::Loss::power);
    world.run_for(400 * kSecond);
  }
  void label(const std::string& node, std::string_view value) {
    merge("Node", node, fmt::format(R"({{"metadata":{{"labels":{{"rustqueue.io/eligible":{}}}}}}})", value));
    world.run_for(30 * kSecond);
  }
  void give_up_volume() {
    remove("PersistentVolumeClaim", "data-q-1");
    EXPECT_EQ(k8s.store().remove(place("Pod", "q-1"), Object{{"gracePeriodSeconds", 0}}, write()).status, 200);
  }
  void expect_new_Broker() {
    ASSERT_TRUE(world.run_until([&] { return k8s.ready("q-1"); }, 120 * kSecond)) << story();
    EXPECT_EQ(pod_of(*k8s.find("Pod", "q-1")).node, "n4");
    EXPECT_NE(uid("PersistentVolumeClaim", "data-q-1"), claim);
    ASSERT_TRUE(settles()) << story();
    expect_others();
  }
  void expect_others() {
    EXPECT_EQ(k8s.find("StatefulSet", "q")->at("spec").at("replicas"), 3);
    for (const auto& [pod, before] : others) {
      EXPECT_EQ(uid("Pod", pod), before) << pod;
      EXPECT_TRUE(k8s.ready(pod)) << pod;
    }
  }

  std::string dead, claim;
  std::map<std::string, std::string> others;
};

TEST_F(Loss, a_Broker_starts_empty_on_a_Node_that_takes_the_place) {
  label(dead, "null");
  label("n4", R"("true")");
  expect_others();
  give_up_volume();
  expect_new_Broker();
}

TEST_F(Loss, without_a_free_Node_the_cluster_shrinks) {
  const std::string freed = pod_of(*k8s.find("Pod", "q-2")).node;
  label(dead, "null");
  give_up_volume();
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(pod_of(*k8s.find("Pod", "q-1")).node, freed);
}

TEST_F(Loss, at_the_minimum_the_others_serve_on) {
  change(R"({"minBrokers":3})");
  label(dead, "null");
  give_up_volume();
  world.run_for(1'200 * kSecond);
  EXPECT_NE(status("message").find("q-1 is not responding: Unschedulable"), std::string::npos) << story();
  expect_others();
  label("n4", R"("true")");
  expect_new_Broker();
}

}  // namespace
}  // namespace rq::op
