// Others in the same cluster: admission webhooks that change the operator's Pods, and objects that have its names.
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

using Sidecar = sim::Admission::Sidecar;

class Admitted : public Incident, public testing::WithParamInterface<sim::Admission> {};

TEST_P(Admitted, a_cluster_is_installed_and_rolled_without_a_loop_or_an_idle_write) {
  k8s.store().admission = GetParam();
  k8s.images().mirror = GetParam().mirror;
  install(R"(,"maxBrokers":2)");
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(image("q-0"), GetParam().mirror + "rq:2");
  EXPECT_EQ(std::ranges::count(asks, "POST Pod "), 2);  // one probe for each image
  expect_no_writes();
}

INSTANTIATE_TEST_SUITE_P(Webhooks, Admitted,
                         testing::Values(sim::Admission{.mirror = "mirror.example/", .sidecar = Sidecar::first},
                                         sim::Admission{.always_pull = true, .raises_requests = true, .sidecar = Sidecar::last},
                                         sim::Admission{"mirror.example/", true, true, Sidecar::none, true}));

TEST_F(Incident, a_change_by_hand_is_still_undone_where_a_webhook_changes_workloads) {
  k8s.store().admission = {.raises_requests = true, .workloads_too = true};
  install(R"(,"maxBrokers":1)");
  merge("Deployment", "q-discovery", R"({"spec":{"replicas":7}})");
  world.run_for(20 * kSecond);
  EXPECT_EQ(k8s.find("Deployment", "q-discovery")->at("spec").at("replicas"), 2);
}

TEST_F(Incident, a_quantity_that_is_written_as_a_number_causes_no_write_after_a_restart) {
  install(
      R"(,"maxBrokers":1,"podTemplate":{"probe":{"resources":{"limits":{"cpu":1}}},"broker":{"resources":{"limits":{"cpu":1}}}})");
  operators.at("op-1")->kill();
  operators.at("op-1")->boot();
  asks.clear();
  world.run_for(60 * kSecond);
  for (const std::string& ask : asks) EXPECT_FALSE(ask.starts_with("PATCH StatefulSet") || ask.starts_with("DELETE")) << ask;
}

TEST_F(Incident, objects_of_others_are_named_and_left_alone) {
  put("Service", R"({"metadata":{"name":"q-proxy"},"spec":{"selector":{"app":"shop"},"ports":[{"port":80}]}})");
  put("ConfigMap", R"({"metadata":{"name":"q-config"},"data":{"colour":"green"}})");
  put("PersistentVolumeClaim", R"({"metadata":{"name":"data-q-0","labels":{"app":"shop"}},"spec":{}})");
  put("Service", R"({"metadata":{"name":"q-external"},"spec":{"ports":[{"port":80}]}})");
  const Json service = *k8s.find("Service", "q-proxy"), config = *k8s.find("ConfigMap", "q-config");
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(stalls("NameConflict", 60)) << story();
  for (const char* name : {"q-proxy", "q-config", "data-q-0"}) EXPECT_TRUE(says(name, 1)) << story();
  expect_no_writes();
  EXPECT_EQ(*k8s.find("Service", "q-proxy"), service);
  EXPECT_EQ(*k8s.find("ConfigMap", "q-config"), config);
  EXPECT_EQ(k8s.find("StatefulSet", "q"), nullptr);
  remove("Service", "q-proxy");
  remove("ConfigMap", "q-config");
  remove("PersistentVolumeClaim", "data-q-0");
  ASSERT_TRUE(settles()) << story();
  EXPECT_NE(k8s.find("Service", "q-external"), nullptr);  // The RustQueue does not need that name.
}

TEST_F(Incident, a_StatefulSet_of_somebody_else_is_not_scaled) {
  put("StatefulSet", R"({"metadata":{"name":"q"},"spec":{"replicas":0,"selector":{"matchLabels":{"app":"shop"}},
      "template":{"metadata":{"labels":{"app":"shop"}},"spec":{"containers":[{"name":"shop","image":"shop:1"}]}}}})");
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(stalls("NameConflict", 60)) << story();
  EXPECT_EQ(k8s.find("StatefulSet", "q")->at("metadata").at("generation"), 1);
}

TEST_F(Incident, a_Secret_of_somebody_else_gets_no_token) {
  put("Secret", R"({"metadata":{"name":"q-auth"},"stringData":{"password":"x"}})");
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(says("was not created for this RustQueue")) << story();
  EXPECT_EQ(k8s.find("Secret", "q-auth")->at("data").as_object().size(), 1U);
  EXPECT_TRUE(stalls("NoProgress", 140)) << story();
}

}  // namespace
}  // namespace rq::op
