// Enabling the Kodo profile, pass by pass.
#include "tests/operator/kodo_scene.h"

namespace rq::op {
namespace {

bool mentions(const std::string& text, std::string_view part) { return text.find(part) != text.npos; }

TEST(KodoCutover, K_31_OP_84_a_new_installation_starts_direct_and_advances_in_order) {
  KodoScene scene;
  scene.enable();
  scene.gateways_ready = 2;
  scene.discoveries_ready["kodo"] = 1;
  ASSERT_TRUE(scene.run_until([&] { return scene.gateway_replicas() == 0; }));
  EXPECT_EQ(scene.mode() + scene.route(), "directdirect");
  scene.run_for(20);
  EXPECT_EQ(scene.gateway_replicas(), 3);
  EXPECT_EQ(scene.mode(), "direct");
  EXPECT_EQ(scene.phase(), "WaitingForKodoGateways");
  scene.gateways_ready = 3;
  scene.run_for(20);
  EXPECT_EQ(scene.mode() + scene.route(), "kododirect");
  EXPECT_EQ(scene.phase(), "WaitingForKodoAdvertisement");
  scene.discoveries_ready["kodo"] = 2;
  scene.turn();
  EXPECT_EQ(scene.done, (std::vector{fmt::format("apply {}/q-discovery", kServices.plural),
                                     fmt::format("apply {}/q-lookupd", kServices.plural)}));
  EXPECT_EQ(scene.route(), "kodo");
  EXPECT_EQ(scene.phase(), "WaitingForKodoCutover");
  scene.skip(630);
  scene.turn();
  EXPECT_EQ(scene.condition("Ready"), "False WaitingForKodoProducerRestart");
  scene.kodo("producerRestartNonce", "1");
  scene.turn();
  EXPECT_EQ(scene.condition("Ready"), "True Ready");
  EXPECT_EQ(scene.disruptions(), 0);
}

TEST(KodoCutover, K_32_completes_with_a_Broker_that_stays_down_while_work_on_Brokers_waits) {
  KodoScene scene;
  scene.install();
  scene.make_unready(1, "its Node is gone", false);
  scene.log.clear();
  scene.advertise();
  scene.open_gates();
  scene.run_for(20);
  EXPECT_EQ(scene.condition("KodoCutoverReady"), "True DiscoveryGraceElapsed");
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "True NonceChangedAfterAdvertisement");
  // The silent Broker may have a binary that cannot read level 2, so no Broker is told to write it.
  EXPECT_EQ(scene.phase(), "Preflight");
  EXPECT_EQ(scene.disruptions() + scene.logged("apply configmaps"), 0);
}

TEST(KodoCutover, completes_beside_a_full_disk) {
  KodoScene scene;
  scene.install();
  scene.make_unready(1, "it is not ready");
  scene.answers.at("q-1").disk_pressure = true;
  scene.turn();
  EXPECT_EQ(scene.phase() + " " + scene.condition("Degraded"), "Preflight True DiskPressure");
  scene.advertise();
  EXPECT_EQ(scene.condition("Degraded"), "True DiskPressure");
  scene.open_gates();
  scene.run_for(20);
  EXPECT_EQ(scene.condition("KodoCutoverReady"), "True DiscoveryGraceElapsed");
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "True NonceChangedAfterAdvertisement");
}

TEST(KodoCutover, K_33_OP_83_the_Gateways_wait_for_two_Ready_Brokers) {
  KodoScene scene;
  scene.nodes = 1;
  scene.install();
  scene.nodes = 3;
  scene.enable();
  ASSERT_TRUE(scene.run_until([&] { return scene.gateway_replicas() == 0; }));
  scene.make_unready(1, "starting");
  scene.make_unready(2, "starting");
  scene.run_for(20);
  const auto budget = [&] { return kube::number_at(scene.object(kBudgets, "q-kodo-gateway-pdb"), {"spec", "minAvailable"}); };
  EXPECT_EQ(scene.gateway_replicas(), 0);
  EXPECT_EQ(budget(), 0);
  EXPECT_EQ(scene.condition("KodoGatewaysActive"), "False WaitingForBrokers");
  scene.brokers.at(1).ready = true;
  scene.turn();
  EXPECT_EQ(scene.gateway_replicas(), 3);
  EXPECT_EQ(budget(), 2);
}

TEST(KodoCutover, K_34_a_Gateway_that_never_gets_Ready_holds_everything_without_a_timeout) {
  KodoScene scene;
  scene.install();
  scene.gateways_ready = 2;
  scene.enable();
  scene.run_for(20);
  scene.open_gates();
  scene.skip(86'400);
  scene.run_for(20);
  EXPECT_EQ(scene.mode(), "direct");
  EXPECT_EQ(scene.disruptions(), 0);
  EXPECT_EQ(scene.condition("Degraded"), "False WaitingForKodoCutover");
  EXPECT_EQ(scene.message(), "2 of 3 Kodo Gateways are Ready on the current revision; pod: ContainersNotReady");
}

TEST(KodoCutover, K_35_Gateways_on_an_older_revision_do_not_count) {
  KodoScene scene;
  scene.migrate();
  scene.gateways_roll = false;
  scene.set("image", "rq:2");
  scene.run_for(30);
  EXPECT_EQ(scene.disruptions(), 0);
  EXPECT_EQ(scene.message(), "0 of 3 Kodo Gateways are Ready on the current revision");
  scene.gateways_roll = true;
  EXPECT_TRUE(scene.reaches("Ready"));
  EXPECT_EQ(scene.logged("drain"), 3);
}

TEST(KodoCutover, K_36_OP_86_OP_87_a_nonce_from_before_the_advertisement_becomes_the_baseline) {
  KodoScene scene;
  scene.install();
  scene.discoveries_ready["kodo"] = 0;
  scene.enable();
  scene.run_for(30);
  scene.kodo("producerRestartNonce", "early");
  scene.turn();
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "False WaitingForAdvertisement");
  scene.discoveries_ready["kodo"] = 2;
  scene.turn();
  scene.skip(630);
  scene.turn();
  EXPECT_EQ(scene.baseline(), R"("early")");
  EXPECT_EQ(scene.phase(), "WaitingForKodoProducerRestart");
  EXPECT_TRUE(mentions(scene.message(), R"("early" was set before the Gateways were advertised)")) << scene.message();
  EXPECT_EQ(scene.disruptions(), 0);
  scene.kodo("producerRestartNonce", "later");
  scene.turn();
  EXPECT_EQ(scene.done, std::vector<std::string>{"drain q-2"});
}

TEST(KodoCutover, K_37_K_38_OP_85_one_Broker_drains_in_the_second_in_which_the_grace_ends) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  const WallTime began{scene.wall.ns - 5 * kSecond};
  scene.kodo("producerRestartNonce", "1");
  scene.wall = {began.ns + 629 * kSecond};
  scene.turn();
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "True NonceChangedAfterAdvertisement");
  EXPECT_EQ(scene.phase(), "WaitingForKodoCutover");
  EXPECT_EQ(scene.disruptions(), 0);
  scene.wall = {began.ns + 630 * kSecond};
  scene.turn();
  EXPECT_EQ(scene.done, std::vector<std::string>{"drain q-2"});
}

TEST(KodoCutover, K_39_OP_88_OP_89_a_discovery_Pod_that_fails_during_the_grace_sends_the_route_back) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  scene.kodo("producerRestartNonce", "1");
  scene.skip(595);
  scene.discoveries_ready["kodo"] = 1;
  const Plan plan = scene.turn();
  EXPECT_EQ(scene.mode() + scene.route() + scene.baseline(), "kododirectnone");
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "False WaitingForAdvertisement");
  EXPECT_EQ(std::ranges::count(plan.events, "KodoAdvertisementLost", &Event::reason), 1);
  scene.discoveries_ready["kodo"] = 2;
  scene.turn();
  EXPECT_EQ(scene.route() + scene.baseline(), R"(kodo"1")");
  scene.kodo("producerRestartNonce", "2");
  scene.skip(600);
  scene.turn();
  EXPECT_EQ(scene.condition("KodoCutoverReady"), "False WaitingForDiscoveryGrace");
  EXPECT_EQ(scene.disruptions(), 0);
}

TEST(KodoCutover, K_40_a_later_failure_keeps_the_route_and_needs_a_new_grace_and_nonce) {
  KodoScene scene;
  scene.migrate();
  scene.skip(2'400);
  scene.turn();
  scene.discoveries_ready["kodo"] = 1;
  scene.turn();
  EXPECT_EQ(scene.route() + scene.baseline(), "kodonone");
  EXPECT_FALSE(scene.advertised());
  scene.discoveries_ready["kodo"] = 2;
  scene.run_for(10);
  EXPECT_EQ(scene.phase(), "WaitingForKodoCutover");
  scene.skip(630);
  scene.turn();
  EXPECT_EQ(scene.phase(), "WaitingForKodoProducerRestart");
}

// The rollout is held for longer than its timeout, and must not fail for that.
TEST(KodoCutover, K_41_a_Gateway_that_is_lost_during_a_drain_ends_the_drain_and_keeps_the_fence) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  scene.open_gates();
  ASSERT_TRUE(scene.run_until([&] { return scene.logged("drain") == 1; }));
  scene.gateways_ready = 2;
  scene.turn();
  EXPECT_EQ(scene.done, std::vector<std::string>{"resume q-2"});
  EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "True NonceChangedAfterAdvertisement");
  scene.skip(3'600);
  scene.turn();
  scene.gateways_ready = 3;
  EXPECT_TRUE(scene.reaches("Ready")) << scene.message();
}

TEST(KodoCutover, K_42_the_baseline_nonce_during_a_rollout_ends_the_drain) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  scene.open_gates();
  ASSERT_TRUE(scene.run_until([&] { return scene.logged("drain") == 1; }));
  scene.kodo("producerRestartNonce", "");
  scene.turn();
  EXPECT_EQ(scene.done, std::vector<std::string>{"resume q-2"});
  EXPECT_EQ(scene.phase(), "WaitingForKodoProducerRestart");
}

TEST(KodoCutover, K_43_the_grace_starts_with_the_first_status_after_the_switch) {
  KodoScene scene;
  scene.install();
  scene.enable();
  Json status;
  ASSERT_TRUE(scene.run_until([&] {
    if (scene.route() != "kodo") status = scene.queue.at("status");
    return scene.route() == "kodo";
  }));
  scene.queue.at("status") = status;  // the operator died before it could write the new one
  scene.open_gates();
  scene.turn();
  EXPECT_TRUE(scene.advertised());
  EXPECT_EQ(scene.baseline(), R"("restarted")");
  EXPECT_EQ(scene.condition("KodoCutoverReady"), "False WaitingForDiscoveryGrace");
}

TEST(KodoCutover, K_09_the_baseline_is_stored_only_over_the_version_that_it_was_read_from) {
  KodoScene scene;
  scene.install();
  scene.enable();
  ASSERT_TRUE(scene.run_until([&] { return scene.mode() == "kodo"; }));
  scene.queue.at("metadata").as_object()["resourceVersion"] = "77";
  EXPECT_EQ(kube::version_of(scene.turn().status), "77");
  scene.kodo("producerRestartNonce", "1");
  EXPECT_FALSE(scene.turn().status.contains("metadata"));
}

TEST(KodoCutover, a_switch_back_that_no_status_recorded_still_resets_the_fence) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  scene.kodo("producerRestartNonce", "1");
  const Json status = scene.queue.at("status");
  scene.discoveries_ready["kodo"] = 1;
  scene.turn();
  scene.queue.at("status") = status;
  scene.discoveries_ready["kodo"] = 2;
  scene.skip(630);
  scene.run_for(15);
  EXPECT_EQ(scene.route() + scene.baseline(), R"(kodo"1")");
  EXPECT_EQ(scene.disruptions(), 0);
}

// Every pass is cut off after its first write, as when its operator loses the Lease there.
TEST(KodoCutover, K_44_passes_that_end_halfway_converge) {
  KodoScene scene;
  scene.install();
  scene.steps_max = 1;
  scene.advertise();
  scene.open_gates();
  EXPECT_TRUE(scene.reaches("Ready")) << scene.message();
  EXPECT_EQ(scene.logged("drain"), 3);
}

TEST(KodoCutover, K_45_a_clock_that_jumps_does_not_shorten_the_grace) {
  KodoScene scene;
  scene.install();
  scene.enable();
  ASSERT_TRUE(scene.run_until([&] { return scene.mode() == "kodo"; }));
  scene.skip(3'600);
  scene.turn();
  ASSERT_TRUE(scene.advertised());
  scene.kodo("producerRestartNonce", "1");
  scene.skip(-3'600);
  for (const std::int64_t seconds : {0, 700, 3'500}) {
    scene.skip(seconds);
    scene.turn();
    EXPECT_EQ(scene.condition("KodoCutoverReady"), "False WaitingForDiscoveryGrace") << seconds;
  }
  scene.run_for(15);
  EXPECT_EQ(scene.condition("KodoCutoverReady"), "True DiscoveryGraceElapsed");
}

TEST(KodoCutover, K_46_an_image_without_a_Gateway_is_refused_and_the_cutover_stays_where_it_is) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  scene.open_gates();
  ASSERT_TRUE(scene.run_until([&] { return scene.logged("drain") == 1; }));
  const std::string since = scene.condition("KodoGatewaysAdvertised", "lastTransitionTime");
  scene.ability.replace(scene.ability.find("kodo_gateway_v1"), 4, "none");
  scene.set("rollout", Object{{"rollbackToImage", "rq:0"}});
  scene.log.clear();
  ASSERT_TRUE(scene.reaches("PreflightBlocked"));
  EXPECT_EQ(scene.message(), "image rq:0 is incompatible: it has no Kodo Gateway, but spec.kodoCompatibility.enabled is true");
  scene.discoveries_ready["kodo"] = 1;
  scene.run_for(20);
  EXPECT_EQ(scene.mode() + scene.route() + scene.baseline(), R"(kodokodo"")");
  EXPECT_EQ(scene.condition("KodoGatewaysAdvertised", "lastTransitionTime"), since);
  EXPECT_EQ(scene.logged("resume q-2"), 1);
  EXPECT_EQ(scene.logged("apply statefulsets") + scene.logged("apply deployments") + scene.logged("apply services"), 0);
}

TEST(KodoCutover, does_not_begin_while_a_Broker_with_the_32_MiB_limit_runs) {
  KodoScene scene;
  scene.install();
  scene.answers.at("q-1").binary.message_bytes = 32 << 20;
  scene.log.clear();
  scene.enable();
  ASSERT_TRUE(scene.reaches("PreflightBlocked"));
  EXPECT_TRUE(mentions(scene.message(), "Roll out the new image first")) << scene.message();
  EXPECT_EQ(scene.gateway_replicas(), -1);
  EXPECT_EQ(scene.logged("apply configmaps"), 0);
}

TEST(KodoCutover, K_47_a_deleted_Deployment_returns_in_Kodo_mode_and_resets_the_fence) {
  for (const std::int64_t gateways : {3, 2}) {
    KodoScene scene;
    scene.migrate();
    scene.gateways_ready = gateways;
    scene.objects.erase({kDeployments.plural, "q-discovery"});
    scene.turn();
    EXPECT_EQ(scene.mode() + scene.route() + scene.baseline(), "kodokodonone");
    EXPECT_FALSE(scene.advertised());
    scene.turn();
    EXPECT_EQ(scene.condition("KodoProducerRestartConfirmed"), "False WaitingForRestart");
  }
}

TEST(KodoCutover, K_53_OP_84_discovery_Pods_without_the_mode_label_are_replaced_first) {
  KodoScene scene;
  scene.install();
  scene.object(kDeployments, "q-discovery").at_pointer("/spec/template/metadata/labels").as_object().erase(to_json(kModeLabel));
  scene.object(kServices, "q-discovery").at_pointer("/spec/selector").as_object().erase(to_json(kModeLabel));
  scene.forget_discovery_pods();
  scene.discoveries_ready["direct"] = 0;
  scene.enable();
  scene.run_for(40);
  EXPECT_EQ(scene.gateway_replicas(), 3);
  EXPECT_EQ(scene.mode() + "/" + scene.route(), "direct/");
  scene.discoveries_ready["direct"] = 2;
  scene.turn();
  EXPECT_EQ(scene.route(), "direct");
  EXPECT_TRUE(scene.run_until([&] { return scene.advertised(); }));
}

TEST(KodoCutover, K_54_OP_92_maintenance_and_scale_down_wait_and_scale_up_does_not) {
  for (const std::int64_t brokers : {2, 3, 4}) {
    KodoScene scene;
    scene.nodes = brokers;
    scene.install();
    scene.nodes = 4;
    if (brokers == 3) scene.set("maintenance", Object{{"broker", "q-1"}});
    scene.advertise();
    scene.run_for(20);
    EXPECT_EQ(scene.phase(), "WaitingForKodoCutover");
    EXPECT_EQ(scene.disruptions(), 0);
    EXPECT_EQ(scene.brokers.size(), brokers == 4 ? 4U : 3U);
    scene.open_gates();
    scene.turn();
    EXPECT_EQ(scene.logged("drain"), 1) << brokers;
  }
}

TEST(KodoCutover, a_new_wait_ends_the_drain_of_a_maintenance) {
  KodoScene scene;
  scene.migrate();
  scene.set("maintenance", Object{{"broker", "q-1"}});
  scene.run_for(10);
  ASSERT_TRUE(scene.answers.at("q-1").drain->draining);
  scene.discoveries_ready["kodo"] = 1;
  scene.run_for(10);
  EXPECT_FALSE(scene.answers.at("q-1").drain->draining);
}

TEST(KodoCutover, K_55_two_eligible_Nodes_are_insufficient_at_every_stage) {
  KodoScene scene;
  scene.install();
  scene.nodes = 2;
  scene.advertise();
  EXPECT_EQ(scene.phase(), "InsufficientNodes");
  scene.open_gates();
  scene.run_for(20);
  EXPECT_EQ(scene.phase(), "InsufficientNodes");
  EXPECT_EQ(scene.disruptions(), 0);
}

TEST(KodoCutover, waiting_for_the_grace_writes_nothing) {
  KodoScene scene;
  scene.install();
  scene.advertise();
  for (int i = 0; i < 3; ++i) {
    const Plan plan = scene.turn();
    EXPECT_TRUE(plan.steps.empty() && plan.status.empty()) << boost::json::serialize(plan.status);
  }
}

}  // namespace
}  // namespace rq::op
