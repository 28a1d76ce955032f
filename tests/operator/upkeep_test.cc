// Changes of size and storage, maintenance, and what a pass makes of trouble.
#include <gtest/gtest.h>

#include "core/operator/pass/reconcile.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

TEST(Reconcile, OP49_OP50_scales_down_from_the_top_once_it_is_empty) {
  Scene scene;
  scene.nodes = 5;
  scene.settle();
  scene.nodes = 3;
  scene.make_unready(1, "unwell");
  scene.pass();
  EXPECT_EQ(scene.phase(), "Draining");
  EXPECT_TRUE(scene.done.empty());
  scene.brokers.at(1).ready = true;
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply configmaps/q-config", "apply poddisruptionbudgets/q-brokers", "drain q-4"}));
  scene.answers["q-4"].drain->holding = "orders/billing: 12";
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  EXPECT_NE(scene.message().find("orders/billing: 12"), std::string::npos);
  scene.answers["q-4"].drain->empty = true;
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"patch statefulsets/q", "patch persistentvolumeclaims/data-q-4"}));
  scene.run_pods();
  EXPECT_EQ(scene.brokers.size(), 4U);
  scene.pass();
  scene.answers["q-3"].drain->empty = true;
  scene.settle();
  EXPECT_EQ(scene.brokers.size(), 3U);
  EXPECT_EQ(scene.queue.at("status").at("orphanedPvcs"), (Array{"data-q-3", "data-q-4"}));
  EXPECT_EQ(scene.claims.size(), 5U);
}

TEST(Reconcile, OP52_puts_a_Broker_back_that_is_wanted_again) {
  Scene scene;
  scene.nodes = 4;
  scene.settle();
  scene.nodes = 3;
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply configmaps/q-config", "apply poddisruptionbudgets/q-brokers", "drain q-3"}));
  scene.nodes = 4;
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"resume q-3", "apply configmaps/q-config", "apply poddisruptionbudgets/q-brokers"}));
}

TEST(Reconcile, OP54_OP55_OP57_holds_one_Broker_for_maintenance) {
  Scene scene;
  scene.settle();
  scene.set("maintenance", Object{{"broker", "q-1"}});
  scene.make_unready(0, "unwell");
  scene.pass();
  EXPECT_EQ(scene.phase(), "MaintenanceBlocked");
  EXPECT_TRUE(scene.done.empty());
  scene.brokers.at(0).ready = true;
  scene.pass();
  EXPECT_EQ(scene.phase(), "Maintenance");
  EXPECT_EQ(scene.done, Texts{"drain q-1"});
  scene.answers["q-1"].drain->drained = true;
  scene.set("image", "rq:2");
  scene.settle();
  EXPECT_EQ(scene.operation("phase"), "Completed");
  EXPECT_EQ(scene.brokers.at(0).image, "rq:1");
  scene.make_unready(0, "unwell");
  scene.pass();
  EXPECT_EQ(scene.phase(), "Maintenance");
  EXPECT_TRUE(scene.done.empty());
  scene.brokers.at(0).ready = true;
  scene.set("maintenance", Object{{"broker", "q-1"}, {"enabled", false}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, a_disabled_maintenance_returns_its_Broker_to_service) {
  Scene scene;
  scene.settle();
  scene.set("maintenance", Object{{"broker", "q-1"}});
  scene.pass();
  ASSERT_EQ(scene.done, Texts{"drain q-1"});
  scene.set("maintenance", Object{{"broker", "q-1"}, {"enabled", false}});
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"resume q-1"});
}

TEST(Reconcile, a_deleted_PVC_is_a_hazard_only_while_its_Pod_has_a_Node) {
  Scene scene;
  scene.settle();
  scene.claims.at(2).terminating = true;
  scene.pass();
  EXPECT_EQ(scene.condition("Stalled"), "True ClaimTerminating");
  scene.brokers.at(2).node.clear();
  scene.make_unready(2, "Pending", false);
  scene.pass();
  EXPECT_NE(scene.condition("Stalled"), "True ClaimTerminating");
}

TEST(Reconcile, written_keys_are_not_in_force_on_a_Broker_that_does_not_answer) {
  Scene scene(R"({"brokerConfig":{"queue.max_defer_ms":360000}})");
  scene.settle();
  EXPECT_EQ(scene.condition("BrokerConfigApplied"), "True InForce");
  scene.make_unready(1, "CrashLoopBackOff", false);
  scene.pass();
  EXPECT_EQ(scene.condition("BrokerConfigApplied"), "False Pending");
}

TEST(Reconcile, OP56_knows_its_Brokers_by_name) {
  Scene scene;
  scene.settle();
  scene.set("maintenance", Object{{"broker", "q-7"}});
  EXPECT_EQ(scene.pass().again_ns, 10 * kSecond);
  EXPECT_EQ(scene.phase(), "ReconcileError");
  EXPECT_NE(scene.message().find("\"q-7\""), std::string::npos);
}

TEST(Reconcile, OP46_OP47_OP48_keeps_discovery_while_a_Broker_is_away) {
  Scene scene;
  scene.settle();
  scene.make_unready(1, "restarting", false);
  scene.objects.erase({"deployments", "q-discovery"});
  scene.object(kube::kConfigMaps, "q-config").at("data").at("rustqueue.toml") = "x";
  scene.pass();
  EXPECT_EQ(scene.phase(), "Preflight");
  EXPECT_EQ(scene.done, Texts{"apply deployments/q-discovery"});
  EXPECT_NE(scene.message().find("q-1 is not responding"), std::string::npos);
}

TEST(Reconcile, restores_a_configuration_without_which_no_Broker_starts) {
  Scene scene;
  scene.settle();
  scene.make_unready(1, "ContainersNotReady", false);
  scene.objects.erase({"configmaps", "q-config"});
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"apply configmaps/q-config"});
}

TEST(Reconcile, a_Pod_that_cannot_start_is_replaced_first_once_its_template_is_another) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  scene.pass();
  scene.run_pods();
  scene.make_unready(2, "CrashLoopBackOff", false);
  scene.brokers.at(2).stuck = true;
  // Nobody is touched while there is nothing new for it.
  for (int i = 0; i < 10; ++i) {
    scene.pass();
    EXPECT_TRUE(scene.done.empty()) << scene.done.front();
  }
  EXPECT_EQ(scene.phase(), "Rolling");
  scene.wall.ns += 600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
  scene.pass();
  EXPECT_EQ(scene.phase(), "RolloutFailed");
  scene.set("rollout", Object{{"rollbackToImage", "rq:1"}});
  scene.pass();
  scene.run_pods();
  scene.pass();
  EXPECT_EQ(scene.done.back(), "delete pods/q-2");
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST(Reconcile, OP78_a_lost_Node_costs_no_Broker_and_stops_no_growth) {
  Scene scene;
  scene.settle();
  scene.make_unready(1, "NodeLost", false);
  scene.lost_nodes = {"n1"};
  scene.wall.ns += 3'600 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "Preflight");
  EXPECT_TRUE(scene.done.empty());
  scene.nodes = 4;
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"patch statefulsets/q"});
  EXPECT_EQ(scene.object(kStatefulSets, "q").at("spec").at("replicas"), 4);
}

TEST(Reconcile, OP33_OP34_a_level_comes_after_the_image_that_has_it) {
  Scene scene;
  scene.ability = R"({"binary_version":"0.17.0","data_format":7,"minimum_reader_feature_level":1,"maximum_reader_feature_level":1,
                      "maximum_writer_feature_level":1,"maximum_message_bytes":104857600,"maximum_batch_bytes":134217728})";
  scene.settle();
  const std::string old = scene.ability;
  scene.set("storageFeatureLevel", 2);
  scene.settle();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  scene.set("image", "rq:2");
  scene.ability = Scene().ability;
  scene.settle();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  EXPECT_NE(scene.message().find("q-0"), std::string::npos);
  EXPECT_EQ(scene.brokers.at(0).image, "rq:1");
  scene.set("storageFeatureLevel", 1);
  scene.settle();
  scene.set("storageFeatureLevel", 2);
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST(Reconcile, OP35_OP36_a_level_never_goes_down) {
  Scene scene(R"({"storageFeatureLevel":2})");
  scene.level = 2;
  scene.settle();
  const std::string revision = scene.operation("revision");
  scene.set("storageFeatureLevel", 1);
  scene.settle();
  const std::string config(kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}));
  EXPECT_NE(config.find("\nfeature_level = 2\n"), std::string::npos);
  EXPECT_NE(config.find("\nconnection_delivery_inflight_bytes = 104857600\n"), std::string::npos);
  EXPECT_EQ(scene.operation("revision"), revision);
}

TEST(Reconcile, OP58_OP60_grows_every_volume_or_none) {
  Scene scene;
  scene.classes = {boost::json::parse(R"({"metadata":{"name":"local-path"},"allowVolumeExpansion":true})")};
  scene.settle();
  scene.set("storageSize", "200Gi");
  scene.claims[1].storage_class = "other";
  scene.pass();
  EXPECT_EQ(scene.phase(), "StorageBlocked");
  EXPECT_TRUE(scene.done.empty());
  scene.claims[1].storage_class = "local-path";
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"patch persistentvolumeclaims/data-q-0", "patch persistentvolumeclaims/data-q-1",
                               "patch persistentvolumeclaims/data-q-2"}));
  scene.pass();
  EXPECT_EQ(scene.phase(), "StorageResizing");
  for (Claim& claim : scene.claims) claim.capacity = claim.requested;
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, restarts_a_Broker_whose_file_system_waits_for_it) {
  Scene scene;
  scene.classes = {boost::json::parse(R"({"metadata":{"name":"local-path"},"allowVolumeExpansion":true})")};
  scene.settle();
  scene.set("storageSize", "200Gi");
  scene.pass();
  for (Claim& claim : scene.claims) claim.capacity = claim.requested;
  scene.claims[1].capacity = 100ULL << 30;
  scene.claims[1].waits_since = scene.wall;
  scene.pass();
  EXPECT_EQ(scene.phase(), "StorageResizing");
  scene.wall.ns += 60 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"drain q-1"});
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"delete pods/q-1"});
}

TEST(Reconcile, OP61_names_the_storage_classes_that_there_are) {
  Scene scene(R"({"storageClassName":"fast"})");
  scene.settle();
  EXPECT_EQ(scene.phase(), "ReconcileError");
  EXPECT_NE(scene.message().find("it has local-path"), std::string::npos) << scene.message();
}

TEST(Reconcile, says_that_no_storage_class_is_the_default_one) {
  for (const bool whole_cluster : {true, false}) {
    Scene scene(R"({"storageClassName":"","minBrokers":1,"maxBrokers":1})");
    scene.classes.push_back(boost::json::parse(R"({"metadata":{"name":"fast"}})"));
    scene.whole_cluster = whole_cluster;
    scene.settle();
    ASSERT_EQ(scene.phase(), "Ready") << scene.message();
    scene.claims[0].storage_class.clear();
    scene.make_unready(0, "Unschedulable", false);
    scene.pass();
    EXPECT_EQ(scene.message().find("storage class"), std::string::npos) << scene.message();  // somebody made a volume for it
    scene.claims[0].capacity = 0;
    scene.pass();
    const char* found = whole_cluster ? "the cluster has no default one: it has local-path, fast." : "kubectl get storageclass";
    EXPECT_NE(scene.message().find("PVC data-q-0 has no storage class, and "), std::string::npos) << scene.message();
    EXPECT_NE(scene.message().find(found), std::string::npos) << scene.message();
    if (!whole_cluster) continue;
    scene.classes[1].at("metadata").as_object()["annotations"] = Object{{"storageclass.kubernetes.io/is-default-class", "true"}};
    scene.pass();
    EXPECT_EQ(scene.message().find("storage class"), std::string::npos) << scene.message();
  }
}

TEST(Reconcile, OP67_a_new_Secret_replaces_the_Brokers_and_its_annotations_need_not) {
  Scene scene;
  scene.settle();
  const std::string revision = scene.operation("revision");
  scene.object(kSecrets, "q-auth").at("metadata").as_object()["resourceVersion"] = "9999";
  scene.settle();
  EXPECT_NE(scene.operation("revision"), revision);
  Scene by_content(R"({"rollout":{"secretRevision":"Content"}})");
  by_content.settle();
  const std::string before = by_content.operation("revision");
  by_content.object(kSecrets, "q-auth").at("metadata").as_object()["resourceVersion"] = "9999";
  by_content.settle();
  EXPECT_EQ(by_content.operation("revision"), before);
}

TEST(Reconcile, OP08_OP09_only_what_Brokers_use_restarts_them) {
  Scene scene;
  scene.settle();
  const std::string revision = scene.operation("revision");
  scene.set("discoveryReplicas", 3);
  scene.set("proxyTcpMaxConnectionAgeSeconds", 10);
  scene.set("rollout", Object{{"retryNonce", "again"}});
  scene.settle();
  EXPECT_EQ(scene.operation("revision"), revision);
  scene.set("rollout", Object{{"restartNonce", "now"}});
  const Plan plan = scene.pass();
  scene.settle();
  EXPECT_NE(scene.operation("revision"), revision);
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, OP79_remembers_the_last_twenty_operations) {
  Scene scene;
  scene.settle();
  for (int i = 0; i < 25; ++i) {
    scene.set("image", to_json(fmt::format("rq:{}", i + 2)));
    scene.settle();
  }
  const Array& history = scene.queue.at("status").at("operationHistory").as_array();
  EXPECT_EQ(history.size(), 20U);
  for (std::size_t i = 1; i < history.size(); ++i) EXPECT_NE(history[i].at("id"), history[i - 1].at("id"));
}

TEST(Reconcile, says_why_Pods_are_refused) {
  Scene scene;
  scene.settle();
  scene.brokers.erase(2);
  scene.refusal = "create Pod q-2 in StatefulSet q failed error: exceeded quota";
  scene.pass();
  EXPECT_EQ(scene.phase(), "Rolling");
  EXPECT_EQ(scene.message(), "2 of 3 Broker Pods exist; " + scene.refusal);
  EXPECT_EQ(scene.condition("BrokersAvailable", "message"), "2 of 3 Pods exist");
  scene.refusal.clear();
  scene.settle();
  scene.object(kDeployments, "q-discovery").as_object()["status"] =
      boost::json::parse(R"({"conditions":[{"type":"ReplicaFailure","status":"True","message":"must specify limits.cpu"}]})");
  scene.pass();
  EXPECT_EQ(scene.message(), "the rollout of discovery is stuck: its new Pods are refused; discovery: must specify limits.cpu");
  EXPECT_EQ(scene.condition("Ready"), "False Rolling");
  scene.proxy_refusal = R"(Error creating: pods "q-proxy-4x2lp" is forbidden: exceeded quota)";
  scene.pass();
  EXPECT_TRUE(scene.message().ends_with("; discovery: must specify limits.cpu; proxy: exceeded quota")) << scene.message();
}

TEST(Reconcile, a_template_that_is_refused_can_be_corrected) {
  Scene scene;
  scene.settle();
  scene.brokers.clear();
  scene.answers.clear();
  scene.refusal = "create Pod q-0 in StatefulSet q failed error: must specify limits.cpu";
  scene.pass();
  EXPECT_EQ(scene.phase(), "Preflight");
  EXPECT_TRUE(scene.done.empty());
  scene.set("brokerResources", Object{{"cpuLimit", "1"}});
  scene.pass();
  ASSERT_FALSE(scene.done.empty());
  EXPECT_EQ(scene.done.front(), "apply statefulsets/q");
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  scene.refusal.clear();
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, warns_once_of_too_little_memory) {
  const auto warnings = [](Scene& scene) {
    int count = 0;
    for (int i = 0; i < 20; ++i) {
      for (const Event& event : scene.pass().events) count += event.reason == "MemoryLimitLow";
      scene.run_pods();
    }
    return count;
  };
  for (const char* low : {R"({"brokerResources":{"memoryLimit":"1215Mi"}})",
                          R"({"podTemplate":{"broker":{"resources":{"limits":{"memory":1000000000}}}}})"}) {
    Scene scene(low);
    EXPECT_EQ(warnings(scene), 1) << low;
    EXPECT_EQ(warnings(scene), 0);
    scene.queue.at("metadata").as_object()["generation"] = 2;
    EXPECT_EQ(warnings(scene), 1);
  }
  for (const char* enough : {"{}", R"({"brokerResources":{"memoryLimit":"1216Mi"}})",
                             R"({"brokerResources":{"memoryLimit":"1Gi"},"nodeDeliveryInflightBytes":67108864})"}) {
    Scene scene(enough);
    EXPECT_EQ(warnings(scene), 0) << enough;
  }
}

TEST(Reconcile, leaves_a_paused_cluster_as_it_is) {
  Scene scene;
  scene.settle();
  scene.queue.at("metadata").as_object()["annotations"] = Object{{to_json(kPauseAnnotation), "true"}};
  scene.set("image", "rq:2");
  scene.pass();
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  EXPECT_EQ(scene.phase(), "Ready");
}

TEST(Reconcile, ends_its_own_drain_before_a_pause_and_no_other_one_in_it) {
  Scene scene;
  begin_rollout(scene);
  scene.pass();
  ASSERT_EQ(scene.done.back(), "drain q-2");
  scene.queue.at("metadata").as_object()["annotations"] = Object{{to_json(kPauseAnnotation), "true"}};
  const Answer known = std::exchange(scene.answers["q-2"], {.trouble = "no answer within 3 s", .binary = {}, .drain = {}});
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  EXPECT_EQ(scene.condition("ReconciliationPaused"), "True EndingDrains");
  scene.answers["q-2"] = known;
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"resume q-2"});
  scene.pass();
  EXPECT_EQ(scene.condition("ReconciliationPaused"), "True Requested");
  // By hand.
  for (const char* pod : {"q-1", "q-2"}) scene.answers[pod].drain->draining = true;
  for (int i = 0; i < 3; ++i) {
    scene.pass();
    EXPECT_TRUE(scene.done.empty()) << scene.done.front();
  }
  scene.queue.at("metadata").as_object().erase("annotations");
  scene.pass();
  EXPECT_EQ(scene.done.front(), "resume q-1");
}

TEST(Reconcile, does_nothing_to_a_cluster_that_is_being_deleted) {
  Scene scene;
  scene.queue.at("metadata").as_object()["deletionTimestamp"] = "2026-12-22T00:00:00Z";
  const Plan plan = scene.pass();
  EXPECT_TRUE(plan.steps.empty());
  EXPECT_TRUE(plan.status.empty());
}

}  // namespace
}  // namespace rq::op
