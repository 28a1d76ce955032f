#include "core/operator/pass/reconcile.h"

#include <gtest/gtest.h>

#include "tests/operator/scene.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

TEST(Reconcile, OP01_asks_the_image_first_and_then_makes_everything) {
  Scene scene;
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"create secrets/q-auth"});
  scene.pass();
  EXPECT_EQ(scene.phase(), "Preflight");
  ASSERT_EQ(scene.done.size(), 1U);
  EXPECT_TRUE(scene.done[0].starts_with("create pods/q-preflight-"));
  scene.run_pods();
  scene.pass();
  EXPECT_EQ(scene.phase(), "Scaling");
  EXPECT_EQ(scene.operation("kind"), "ScaleUp");
  EXPECT_EQ(scene.operation("target"), "3");
  for (const auto& [resource, name] :
       std::initializer_list<std::pair<kube::Resource, const char*>>{{kube::kConfigMaps, "q-config"},
                                                                     {kPolicies, "q-broker-ingress"},
                                                                     {kStatefulSets, "q"},
                                                                     {kBudgets, "q-brokers"},
                                                                     {kAccounts, "q-runtime"},
                                                                     {kRoles, "q-runtime"},
                                                                     {kRoleBindings, "q-runtime"},
                                                                     {kPolicies, "q-internal"},
                                                                     {kServices, "q-brokers"},
                                                                     {kServices, "q-discovery"},
                                                                     {kServices, "q-lookupd"},
                                                                     {kServices, "q-proxy"},
                                                                     {kDeployments, "q-discovery"},
                                                                     {kDaemonSets, "q-proxy"},
                                                                     {kBudgets, "q-discovery-pdb"}})
    EXPECT_TRUE(scene.has(resource, name)) << name;
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST(Reconcile, the_headless_Service_belongs_to_discovery_and_has_no_port_that_is_scraped) {
  Scene scene;
  scene.settle();
  const Json& service = scene.object(kServices, "q-lookupd");
  EXPECT_EQ(kube::text_at(service, {"metadata", "labels", kComponentLabel}), kDiscovery);
  const Json& port = kube::list_at(service, {"spec", "ports"}).at(0);
  EXPECT_EQ(kube::text_at(port, {"name"}), "lookup");
  EXPECT_EQ(kube::text_at(port, {"targetPort"}), "http");
}

TEST(Reconcile, OP02_has_a_Broker_for_each_eligible_Node_up_to_the_most) {
  Scene scene(R"({"maxBrokers":5})");
  scene.nodes = 7;
  scene.settle();
  EXPECT_EQ(scene.brokers.size(), 5U);
}

TEST(Reconcile, OP03_names_the_label_where_Nodes_are_missing) {
  Scene scene(R"({"minBrokers":3})");
  scene.nodes = 0;
  scene.settle();
  EXPECT_EQ(scene.phase(), "InsufficientNodes");
  EXPECT_NE(scene.message().find("kubectl label node NODE rustqueue.io/eligible=true"), std::string::npos);
  EXPECT_EQ(scene.condition("Degraded"), "True InsufficientNodes");
  EXPECT_EQ(scene.queue.at("status").at("desiredBrokers"), 3);
  EXPECT_EQ(scene.object(kStatefulSets, "q").at("spec").at("replicas"), 3);
  EXPECT_EQ(scene.operation("id"), "");
}

TEST(Reconcile, OP05_grows_in_one_pass) {
  Scene scene;
  scene.settle();
  scene.nodes = 4;
  scene.pass();
  EXPECT_EQ(scene.object(kStatefulSets, "q").at("spec").at("replicas"), 4);
  EXPECT_EQ(scene.object(kBudgets, "q-brokers").at("spec").at("minAvailable"), 3);
}

TEST(Reconcile, OP07_writes_nothing_to_a_cluster_that_is_as_it_should_be) {
  Scene scene;
  scene.settle();
  const std::string revision = scene.operation("revision");
  for (int i = 0; i < 100; ++i) {
    const Plan plan = scene.pass();
    EXPECT_TRUE(plan.steps.empty()) << scene.done.front();
    EXPECT_TRUE(plan.status.empty());
    EXPECT_TRUE(plan.events.empty());
  }
  EXPECT_EQ(scene.operation("revision"), revision);
}

TEST(Reconcile, OP10_OP11_replaces_one_Broker_after_another_the_highest_first) {
  Scene scene;
  scene.nodes = 12;
  scene.settle();
  scene.set("image", "rq:2");
  Texts replaced;
  for (int i = 0; i < 200 && scene.phase() != "Ready" + std::string(i < 5 ? "?" : ""); ++i) {
    scene.pass();
    int away = 0;
    for (const auto& [ordinal, pod] : scene.brokers) away += pod.ready ? 0 : 1;
    EXPECT_LE(away + 12 - static_cast<int>(scene.brokers.size()), 1);
    for (const std::string& what : scene.done)
      if (what.starts_with("delete pods/q-") && !what.starts_with("delete pods/q-pre")) replaced.push_back(what.substr(14));
    scene.run_pods();
  }
  EXPECT_EQ(replaced, (Texts{"11", "10", "9", "8", "7", "6", "5", "4", "3", "2", "1", "0"}));
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.operation("previousImage"), "rq:1");
  EXPECT_EQ(scene.operation("phase"), "Completed");
}

TEST(Reconcile, OP12_waits_for_the_replacement) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  EXPECT_EQ(scene.done.back(), "drain q-2");
  scene.pass();
  EXPECT_EQ(scene.done.back(), "delete pods/q-2");
  scene.run_pods();
  scene.make_unready(2, "starting");
  scene.pass();
  EXPECT_EQ(scene.phase(), "Rolling");
  EXPECT_TRUE(scene.done.empty());
  EXPECT_EQ(scene.message(), "q-2 is not ready: starting");
}

TEST(Reconcile, OP13_OP96_touches_nobody_while_another_Broker_is_unwell) {
  Scene scene;
  begin_rollout(scene);
  scene.make_unready(0, "disk pressure");
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "WaitingForReady");
  EXPECT_EQ(scene.message(), "q-0 is not ready: disk pressure");
  EXPECT_EQ(scene.condition("BrokersAvailable"), "False PodsUnavailable");
  for (const std::string& what : scene.done) EXPECT_FALSE(what.starts_with("drain")) << what;
}

TEST(Reconcile, OP14_ends_a_drain_when_another_Broker_goes) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.make_unready(0, "gone");
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"resume q-2"});
}

TEST(Reconcile, OP16_puts_both_back_when_two_are_drained) {
  Scene scene;
  begin_rollout(scene);
  for (const int ordinal : {1, 2}) {
    scene.make_unready(ordinal, "draining");
    scene.answers[fmt::format("q-{}", ordinal)].drain = Drain{true, false, false, true, false, {}};
  }
  scene.pass();
  EXPECT_EQ((Texts{scene.done[0], scene.done[1]}), (Texts{"resume q-1", "resume q-2"}));
}

TEST(Reconcile, OP17_waits_for_the_exact_set) {
  Scene scene;
  begin_rollout(scene);
  scene.brokers[3] = scene.brokers[2];
  scene.brokers[3].name = "q-3";
  scene.brokers[3].ordinal = 3;
  scene.answers["q-3"] = scene.answers["q-2"];
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "WaitingForReady");
}

TEST(Reconcile, OP18_OP19_replaces_only_who_is_quiet) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  Drain& drain = *scene.answers["q-2"].drain;
  drain.quiesced = false;
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "Draining");
  // A Broker that cannot freeze has to be empty.
  drain.quiesced.reset();
  drain.frozen.reset();
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "Draining");
  drain.drained = true;
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "Replacing");
}

TEST(Reconcile, OP20_OP21_leaves_a_lone_Broker_alone) {
  Scene scene;
  scene.nodes = 1;
  begin_rollout(scene);
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutBlocked");
  EXPECT_EQ(scene.message(), "rolling replacement needs at least two brokers");
  EXPECT_EQ(scene.object(kDeployments, "q-discovery").at("spec").at("template").at("spec").at("containers").at(0).at("image"),
            "rq:2");
  // Its user deletes the Pod.
  scene.brokers.clear();
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, restarts_a_lone_Broker_where_that_is_allowed) {
  Scene scene(R"({"rollout":{"allowLoneBrokerRestart":true}})");
  scene.nodes = 1;
  begin_rollout(scene);
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.brokers.at(0).image, "rq:2");
}

TEST(Reconcile, OP22_OP23_pauses_before_the_next_Broker) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.set("rollout", Object{{"paused", true}});
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"delete pods/q-2"});
  scene.run_pods();
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutPaused");
  scene.wall.ns += 10'000 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutPaused");
}

TEST(Reconcile, OP24_OP25_waits_for_the_approval_of_this_revision) {
  Scene scene(R"({"rollout":{"requireCanaryApproval":true}})");
  begin_rollout(scene);
  scene.settle();
  EXPECT_EQ(scene.phase(), "RolloutAwaitingApproval");
  for (int i = 0; i < 10; ++i) {
    scene.wall.ns += 600 * kSecond;  // the whole time of a rollout
    scene.pass();
    scene.run_pods();
    EXPECT_EQ(scene.phase(), "RolloutAwaitingApproval");
    EXPECT_EQ((Texts{scene.brokers.at(0).image, scene.brokers.at(1).image, scene.brokers.at(2).image}),
              (Texts{"rq:1", "rq:1", "rq:2"}));
  }
  scene.set("rollout", Object{{"requireCanaryApproval", true}, {"approvedRevision", "another"}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "RolloutAwaitingApproval");
  scene.set("rollout", Object{{"requireCanaryApproval", true}, {"approvedRevision", to_json(scene.operation("revision"))}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, OP26_OP27_fails_at_its_time_and_tries_again_when_asked) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.answers["q-2"].drain->quiesced = false;
  scene.pass();
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
  EXPECT_EQ(scene.done, Texts{"resume q-2"});
  EXPECT_NE(scene.message().find("spec.rollout.retryNonce"), std::string::npos);
  scene.answers["q-2"].drain->quiesced = true;
  scene.settle();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
  scene.set("rollout", Object{{"retryNonce", "1"}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, a_failure_outlasts_a_blocked_preflight) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  ASSERT_EQ(scene.phase(), "RolloutFailed");
  scene.answers["q-0"].format = 6;
  scene.pass();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  scene.answers["q-0"].format = 7;
  scene.settle();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
}

TEST(Reconcile, the_operation_fails_with_a_rollout_whose_Broker_never_starts) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.start(2);
  scene.make_unready(2, "CrashLoopBackOff", false);
  scene.brokers.at(2).stuck = true;
  scene.pass();
  ASSERT_EQ(scene.phase(), "Rolling");
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
  EXPECT_EQ(scene.operation("phase"), "Failed");
}

TEST(Reconcile, a_rollout_also_times_out_in_a_phase_that_only_a_newer_operator_knows) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.set_status(R"({"currentOperation":{"phase":"Warming"}})");
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
}

TEST(Reconcile, OP28_the_time_is_for_all_Brokers_together) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.wall.ns += 360 * kSecond;
  scene.pass();
  scene.run_pods();
  scene.pass();
  scene.answers["q-1"].drain->quiesced = false;
  scene.wall.ns += 360 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
}

TEST(Reconcile, OP29_OP30_a_Broker_that_goes_after_the_end_has_its_own_time) {
  Scene scene;
  begin_rollout(scene);
  scene.settle();
  scene.wall.ns += 10'000 * kSecond;
  scene.make_unready(1, "restarting");
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "WaitingForReady");
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.operation("phase"), "Failed");
  scene.brokers.at(1).ready = true;
  scene.pass();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, OP31_goes_back_to_an_image_and_forward_again) {
  Scene scene;
  begin_rollout(scene);
  scene.settle();
  scene.set("rollout", Object{{"rollbackToImage", "rq:1"}});
  scene.settle();
  EXPECT_EQ(scene.operation("kind"), "Rollback");
  EXPECT_EQ(scene.operation("previousImage"), "rq:2");
  EXPECT_EQ(scene.brokers.at(0).image, "rq:1");
  scene.set("rollout", Object());
  scene.settle();
  EXPECT_EQ(scene.operation("kind"), "Rollout");
  EXPECT_EQ(scene.brokers.at(0).image, "rq:2");
}

}  // namespace
}  // namespace rq::op
