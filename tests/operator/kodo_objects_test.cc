// What the Kodo profile requires of a spec, and the objects that it creates.
#include "tests/operator/kodo_scene.h"

namespace rq::op {
namespace {

std::string json_at(const Json& object, std::string_view pointer) {
  return boost::json::serialize(object.at_pointer(to_json(pointer)));
}

TEST(KodoProfile, K_22_K_56_OP_82_a_spec_that_breaks_a_rule_changes_no_object) {
  const std::string digest = "rq@sha256:" + std::string(64, 'a'), pulled = R"({"imagePullPolicy":"IfNotPresent",)";
  const std::pair<std::string, std::string> cases[] = {
      {pulled + R"("image":"rq:1"})", "spec.image is rq:1"},
      {pulled + R"("image":"rq@sha256:)" + std::string(64, 'A') + "\"}", "spec.image"},
      {pulled + R"("image":")" + digest + R"(","rollout":{"rollbackToImage":"rq:0"}})", "spec.rollout.rollbackToImage"},
      {R"({"kodoCompatibility":{"enabled":true,"cutoverGraceSeconds":629}})", "spec.kodoCompatibility.cutoverGraceSeconds"},
      {R"({"kodoCompatibility":{"enabled":true,"cutoverGraceSeconds":86401}})", "spec.kodoCompatibility.cutoverGraceSeconds"},
      {R"({"kodoCompatibility":{"enabled":true,"cleanupEnabled":true}})", "spec.kodoCompatibility.cleanupEnabled"},
      {R"({"kodoCompatibility":{"enabled":true,"decommissionConfirmed":true}})", "spec.kodoCompatibility.decommissionConfirmed"},
      {R"({"kodoCompatibility":{"enabled":true,"allowedPodSelector":{}}})", "spec.kodoCompatibility.allowedPodSelector"},
      {R"({"kodoCompatibility":{"enabled":true,"allowedNamespaceSelector":{"a":" "}}})",
       "spec.kodoCompatibility.allowedNamespace"},
      {R"({"publishAckMode":"write_ack"})", "spec.publishAckMode"},
      {R"({"maxBrokers":4})", "spec.maxBrokers"},
      {R"({"storageFeatureLevel":1,"maxMessageBytes":1048576})", "spec.storageFeatureLevel"},
      {R"({"bootstrapRetentionSeconds":179})", "spec.bootstrapRetentionSeconds"},
      {R"({"maxMessageBytes":104857599})", "spec.maxMessageBytes"},
      {R"({"connectionDeliveryInflightBytes":134217727})", "spec.connectionDeliveryInflightBytes"},
      {R"({"nodeDeliveryInflightBytes":536870911})", "spec.nodeDeliveryInflightBytes"},
      {R"({"brokerResources":{"cpuRequest":"1","memoryRequest":"1Gi"}})", "spec.brokerResources.memoryRequest"},
      {R"({"brokerResources":{"cpuRequest":"999m","memoryRequest":"2Gi"}})", "spec.brokerResources.cpuRequest"},
      {R"({"brokerResources":{"cpuRequest":"2","memoryRequest":"2Gi","cpuLimit":"1"}})", "spec.brokerResources.cpuLimit"},
      {R"({"podTemplate":{"broker":{"resources":{"requests":{"memory":"2Gi"}}}}})",
       "spec.podTemplate.broker.resources.requests.cpu"},
      {R"({"podTemplate":{"gateway":{"resources":{"limits":{"memory":"512Mi","cpu":1}}}}})",
       "spec.podTemplate.gateway.resources"},
      {R"({"podTemplate":{"discovery":{"env":[{"name":"RUSTQUEUE_KODO_CLEANUP_ENABLED","value":"true"}]}}})",
       "spec.podTemplate.disc"},
      {R"({"usersSecretName":"users"})", "spec.usersSecretName"},
      {R"({"clientTlsSecretName":"t","clientTls":{"clientAuth":"require"}})", "spec.clientTls.clientAuth"},
      {R"({"clientTlsSecretName":"t","clientTls":{"clientAuth":"require-verify"}})", "spec.clientTls.clientAuth"},
      {R"({"auth":{"addresses":["auth:80"]}})", "spec.auth.addresses"},
      {R"({"proxyService":{"type":"NodePort"}})", "spec.proxyService.type"},
  };
  KodoScene installed;
  installed.install();
  for (const auto& [change, field] : cases) {
    KodoScene scene = installed;
    scene.enable();
    const Json members = boost::json::parse(change);
    for (const auto& [name, value] : members.get_object()) scene.set(from_json(name), value);
    scene.turn();
    EXPECT_EQ(scene.phase(), "ReconcileError") << change;
    EXPECT_TRUE(scene.message().starts_with(field)) << scene.message();
    EXPECT_EQ(scene.done, std::vector<std::string>{}) << change;
  }
  installed.enable();
  installed.set("imagePullPolicy", "IfNotPresent");
  installed.set("image", to_json(digest));
  EXPECT_TRUE(installed.run_until([&] { return installed.advertised(); })) << installed.message();
}

TEST(KodoProfile, K_18_the_Gateways_are_three_ports_of_the_address_that_only_Kodo_mode_advertises) {
  KodoScene scene;
  scene.install();
  const auto discovery_env = [&] {
    return json_at(scene.object(kDeployments, "q-discovery"), "/spec/template/spec/containers/0/env");
  };
  EXPECT_EQ(discovery_env().find("KODO"), std::string::npos);
  scene.advertise();
  EXPECT_NE(discovery_env().find(R"({"name":"RUSTQUEUE_KODO_GATEWAY_ADDRESS","value":"q-kodo-publish.ns.svc"})"),
            std::string::npos);
  // The API server refuses a progress deadline that is not above minReadySeconds.
  EXPECT_EQ(json_at(scene.object(kDeployments, "q-discovery"), "/spec/minReadySeconds"), "660");
  EXPECT_EQ(json_at(scene.object(kDeployments, "q-discovery"), "/spec/progressDeadlineSeconds"), "1260");
  std::string ports;
  for (const Json& port : kube::list_at(scene.object(kServices, "q-kodo-publish"), {"spec", "ports"}))
    ports += fmt::format("{}>{} ", *kube::number_at(port, {"port"}), kube::text_at(port, {"targetPort"}));
  EXPECT_EQ(ports, "4150>tcp 4152>tcp 4153>tcp 4151>http-0 4154>http-1 4155>http-2 4160>metrics ");
  const Json& pod = scene.object(kStatefulSets, "q-kodo-gateway").at_pointer("/spec/template/spec");
  EXPECT_EQ(json_at(pod, "/containers/0/resources"), R"({"requests":{"cpu":"1","memory":"768Mi"},"limits":{"memory":"1Gi"}})");
  EXPECT_EQ(json_at(pod, "/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution/0/topologyKey"),
            R"("kubernetes.io/hostname")");
  EXPECT_EQ(kube::find(pod, {"volumes"}), nullptr);
  const std::string_view config = kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"});
  for (const char* line : {"publish_token_file = \"/run/secrets/rustqueue/admin-token\"\n", "max_body_bytes = 134217728\n",
                           "max_segment_bytes = 268435456\n", "kodo_cleanup_enabled = false\n"})
    EXPECT_NE(config.find(line), config.npos) << line;
}

TEST(KodoProfile, a_change_for_the_Brokers_restarts_no_Gateway) {
  KodoScene scene;
  scene.migrate();
  scene.set("maxTopics", 77);
  EXPECT_TRUE(scene.reaches("Ready"));
  EXPECT_EQ(scene.logged("drain"), 3);
  EXPECT_EQ(scene.logged("apply statefulsets/q-kodo-gateway"), 0);
}

TEST(KodoProfile, only_RustQueue_and_Kodo_are_admitted_to_an_NSQ_port) {
  KodoScene scene;
  scene.install();
  scene.set("networkPolicy", boost::json::parse(R"({"extraFrom":[{"ipBlock":{"cidr":"203.0.113.0/24"}}]})"));
  scene.set("proxyService", boost::json::parse(R"({"sourceRanges":["203.0.113.0/24"]})"));
  scene.kodo("allowedNamespaceSelector", Object{{"team", "k"}});
  scene.advertise();
  const std::string
      own = R"({"podSelector":{"matchLabels":{"app.kubernetes.io/name":"rustqueue","app.kubernetes.io/instance":"q"}}})",
      kodo = R"({"podSelector":{"matchLabels":{"app.kubernetes.io/name":"kodo"}},)"
             R"("namespaceSelector":{"matchLabels":{"team":"k"}}})";
  for (const std::string name : {"q-broker-ingress", "q-proxy-ingress", "q-kodo-gateway-ingress"}) {
    const Json& policy = scene.object(kPolicies, name);
    const bool gateway = name == "q-kodo-gateway-ingress";
    EXPECT_EQ(json_at(policy, "/spec/ingress/0/from"), gateway ? "[" + kodo + "]" : "[" + own + "," + kodo + "]");
    EXPECT_EQ(json_at(policy, "/spec/ingress/1/ports"),
              fmt::format(R"([{{"protocol":"TCP","port":{}}}])", gateway ? 4160 : 4151));
    EXPECT_EQ(kube::list_at(policy, {"spec", "ingress"}).size(), 2U);
  }
  EXPECT_EQ(json_at(scene.object(kPolicies, "q-internal"), "/spec/podSelector/matchExpressions/0/values"), R"(["discovery"])");
}

TEST(KodoProfile, allowedFrom_keeps_Kodo_and_leaves_no_rule_for_every_Pod) {
  KodoScene scene;
  scene.install();
  scene.set("networkPolicy", boost::json::parse(R"({"allowedFrom":[{"podSelector":{"matchLabels":{"app":"shop"}}}]})"));
  scene.advertise();
  for (const std::string name : {"q-broker-ingress", "q-proxy-ingress", "q-kodo-gateway-ingress", "q-internal"}) {
    const Json& policy = scene.object(kPolicies, name);
    const std::string peers = json_at(policy, name == "q-internal" ? "/spec/ingress/0/from" : "/spec/ingress/1/from");
    EXPECT_NE(peers.find(R"({"app":"shop"})"), std::string::npos) << name;
    EXPECT_NE(peers.find(R"({"app.kubernetes.io/name":"kodo"})"), std::string::npos) << name;
    EXPECT_EQ(json_at(policy, "/spec").find(R"("namespaceSelector":{})"), std::string::npos) << name;
  }
}

TEST(KodoProfile, a_new_installation_stays_at_level_2_without_pulling_and_admits_Kodo_from_its_own_namespace) {
  KodoScene scene;
  scene.set("followOwners", true);
  scene.install();
  scene.kodo("allowedNamespaceSelector", Object{{"team", "k"}});
  scene.advertise();
  const std::string variables = json_at(scene.object(kStatefulSets, "q"), "/spec/template/spec/containers/0/env");
  EXPECT_NE(variables.find(R"({"name":"RUSTQUEUE_QUEUE_HTTP_CONSUMERS","value":"false"})"), std::string::npos);
  EXPECT_EQ(variables.find("NEW_DATA_LEVEL"), std::string::npos);
  const std::string peers = json_at(scene.object(kPolicies, "q-internal"), "/spec/ingress/0/from");
  EXPECT_NE(peers.find(R"("namespaceSelector":{"matchLabels":{"team":"k"}}},{"podSelector":{}}])"), std::string::npos) << peers;
}

TEST(KodoProfile, warns_once_that_no_policy_protects_it) {
  KodoScene scene;
  scene.install();
  scene.set("networkPolicy", Object{{"enabled", false}});
  scene.advertise();
  EXPECT_FALSE(scene.has(kPolicies, "q-kodo-gateway-ingress") || scene.has(kPolicies, "q-proxy-ingress"));
  scene.queue.at_pointer("/metadata/generation") = 2;
  EXPECT_EQ(std::ranges::count(scene.turn().events, "KodoWithoutNetworkPolicies", &Event::reason), 1);
  EXPECT_TRUE(scene.turn().events.empty());
}

}  // namespace
}  // namespace rq::op
