// Disabling the Kodo profile, pass by pass.
#include "tests/operator/kodo_scene.h"

namespace rq::op {
namespace {

void decommission_completely(KodoScene& scene) {
  scene.disable(true);
  ASSERT_TRUE(scene.run_until([&] { return scene.route() == "direct"; }));
  scene.skip(660);
  ASSERT_TRUE(scene.reaches("Ready")) << scene.message();
}

TEST(KodoDecommission, K_48_OP_90_without_a_confirmation_a_thousand_passes_change_nothing) {
  KodoScene scene;
  scene.migrate();
  const auto before = scene.objects;
  scene.disable(false);
  // An upgrade that lost the chart's values has lost the selector as well.
  scene.kodo("allowedPodSelector", Object{{"app", "other"}});
  scene.turn();
  EXPECT_EQ(scene.condition("Degraded"), "True KodoDecommissionBlocked");
  EXPECT_EQ(scene.condition("KodoGatewaysActive"), "True RetainedForSafety");
  EXPECT_EQ(scene.condition("KodoDecommissionConfirmed"), "False ConfirmationRequired");
  for (int i = 0; i < 1'000; ++i) ASSERT_TRUE(scene.pass().status.empty() && scene.done.empty()) << i;
  EXPECT_EQ(scene.log, std::vector<std::string>{});
  EXPECT_TRUE(scene.objects == before);
  // The fence is intact.
  scene.enable();
  scene.kodo("producerRestartNonce", "restarted");
  EXPECT_TRUE(scene.reaches("Ready")) << scene.message();
}

TEST(KodoDecommission, deleting_objects_by_hand_does_not_lift_the_block) {
  KodoScene scene;
  scene.migrate();
  scene.disable(false);
  scene.objects.erase({kStatefulSets.plural, "q-kodo-gateway"});
  scene.objects.erase({kDeployments.plural, "q-discovery"});
  scene.objects.erase({kServices.plural, "q-discovery"});
  const Json config = scene.object(kube::kConfigMaps, "q-config").at("data");
  scene.objects.erase({kube::kConfigMaps.plural, "q-config"});
  scene.run_for(10);
  EXPECT_EQ(scene.phase(), "KodoDecommissionBlocked");
  EXPECT_EQ(scene.gateway_replicas(), 3);
  EXPECT_EQ(scene.mode() + scene.route(), "kodokodo");
  EXPECT_EQ(scene.object(kube::kConfigMaps, "q-config").at("data"), config);
}

TEST(KodoDecommission, K_19_K_49_OP_91_Brokers_roll_first_then_discovery_and_the_Gateways_go_last) {
  KodoScene scene;
  scene.migrate();
  scene.disable(true);
  ASSERT_TRUE(scene.run_until([&] { return scene.mode() == "direct"; }));
  EXPECT_EQ(scene.logged("delete pods/q-0") + scene.logged("delete pods/q-1") + scene.logged("delete pods/q-2"), 3);
  EXPECT_EQ(scene.route(), "kodo");
  scene.run_for(20);
  EXPECT_EQ(scene.route() + " " + scene.phase(), "direct DisablingKodo");
  EXPECT_EQ(scene.gateway_replicas(), 3);
  scene.skip(660);
  scene.turn();
  for (const auto& [resource, name] : {std::pair{kStatefulSets, "q-kodo-gateway"},
                                       {kServices, "q-kodo-publish"},
                                       {kServices, "q-kodo-gateways"},
                                       {kBudgets, "q-kodo-gateway-pdb"},
                                       {kPolicies, "q-kodo-gateway-ingress"},
                                       {kPolicies, "q-proxy-ingress"}})
    EXPECT_EQ(std::ranges::count(scene.done, fmt::format("delete {}/{}", resource.plural, name)), 1) << name;
  EXPECT_EQ(scene.condition("Ready"), "True Ready");
  EXPECT_EQ(scene.condition("KodoDirectBrokersAdvertised"), "True Advertised");
  const std::string_view config = kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"});
  EXPECT_NE(config.find("feature_level = 2\n"), config.npos);
  EXPECT_NE(config.find("connection_delivery_inflight_bytes = 104857600\n"), config.npos);
  EXPECT_EQ(config.find("publish_token_file"), config.npos);
}

TEST(KodoDecommission, K_50_direct_Pods_that_fail_send_the_route_back_to_the_Gateways) {
  KodoScene scene;
  scene.migrate();
  scene.skip(60);
  scene.disable(true);
  ASSERT_TRUE(scene.run_until([&] { return scene.route() == "direct"; }));
  scene.discoveries_ready["direct"] = 1;
  scene.skip(660);
  scene.run_for(10);
  EXPECT_EQ(scene.route(), "kodo");
  EXPECT_EQ(scene.gateway_replicas(), 3);
}

TEST(KodoDecommission, K_51_enabling_again_needs_the_whole_fence) {
  for (const bool completed : {false, true}) {
    KodoScene scene;
    scene.migrate();
    scene.disable(true);
    ASSERT_TRUE(scene.run_until([&] { return scene.route() == "direct"; }));
    if (completed) decommission_completely(scene);
    scene.log.clear();
    scene.kodo("producerRestartNonce", "restarted");
    scene.advertise();
    EXPECT_EQ(scene.gateway_replicas(), 3);
    EXPECT_EQ(scene.condition("KodoCutoverReady"), "False WaitingForDiscoveryGrace");
    scene.skip(630);
    scene.turn();
    EXPECT_EQ(scene.phase(), "WaitingForKodoProducerRestart");
    EXPECT_EQ(scene.disruptions(), 0);
  }
}

TEST(KodoDecommission, K_52_a_later_preflight_failure_creates_no_Gateway) {
  KodoScene scene;
  scene.migrate();
  decommission_completely(scene);
  scene.disable(false);
  scene.ability = R"({"binary_version":"0.17.0","data_format":6})";
  scene.set("image", "rq:0");
  scene.objects.erase({kDeployments.plural, "q-discovery"});
  ASSERT_TRUE(scene.reaches("PreflightBlocked"));
  EXPECT_EQ(scene.gateway_replicas(), -1);
  EXPECT_EQ(scene.mode() + scene.route(), "directdirect");
}

TEST(KodoDecommission, K_21_K_57_objects_of_another_owner_are_never_deleted) {
  KodoScene scene;
  scene.install();
  const Json foreign = boost::json::parse(
      R"({"metadata":{"uid":"f","ownerReferences":[{"controller":true,"uid":"other"}]},"spec":{"replicas":3}})");
  scene.objects[{kStatefulSets.plural, "q-kodo-gateway"}] = foreign;
  scene.objects[{kServices.plural, "q-kodo-publish"}] = foreign;
  for (const bool confirmed : {false, true}) {
    scene.kodo("decommissionConfirmed", confirmed);
    scene.turn();
    EXPECT_EQ(scene.phase(), "Ready");
    EXPECT_EQ(scene.done, std::vector<std::string>{});
  }
}

}  // namespace
}  // namespace rq::op
