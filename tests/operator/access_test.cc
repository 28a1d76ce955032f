// Who may reach a cluster, and as whom its Pods run.
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "tests/operator/scene.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

const std::string kOutside = fmt::format("{}/q-external", kServices.plural);

Json parsed(std::string_view text) { return boost::json::parse(to_json(text)); }

std::vector<std::int64_t> ports_of(const Json& service) {
  std::vector<std::int64_t> out;
  for (const Json& port : kube::list_at(service, {"spec", "ports"})) out.push_back(kube::number_at(port, {"port"}).value());
  return out;
}

// ---- podSecurity

TEST(Access, the_platform_says_who_every_Pod_runs_as) {
  Scene scene(R"({"podSecurity":"Platform"})");
  scene.settle();
  std::vector<Json> pods{scene.object(kStatefulSets, "q").at("spec").at("template"),
                         scene.object(kDeployments, "q-discovery").at("spec").at("template"),
                         scene.object(kDaemonSets, "q-proxy").at("spec").at("template")};
  for (const auto& [key, object] : scene.objects)
    if (key.first == "pods") pods.push_back(object);
  ASSERT_EQ(pods.size(), 4U);
  for (const Json& pod : pods) {
    const Object& security = pod.at("spec").at("securityContext").as_object();
    for (const char* member : {"runAsUser", "runAsGroup", "fsGroup"}) EXPECT_FALSE(security.contains(member)) << member;
    EXPECT_TRUE(security.at("runAsNonRoot").as_bool());
  }
}

TEST(Access, another_user_replaces_the_Brokers_one_after_another) {
  Scene scene;
  scene.settle();
  const std::string revision = scene.operation("revision"), pod = scene.brokers.at(0).uid;
  scene.set("podSecurity", "Fixed");
  scene.settle();
  EXPECT_EQ(scene.operation("revision"), revision);
  scene.set("podSecurity", "Platform");
  scene.settle();
  EXPECT_NE(scene.operation("revision"), revision);
  EXPECT_NE(scene.brokers.at(0).uid, pod);
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

// ---- proxyService

TEST(Access, producers_outside_get_the_NSQ_port_of_a_Service_of_their_own) {
  Scene scene;
  scene.settle();
  const Json inside = scene.object(kServices, "q-proxy");
  scene.set("proxyService",
            parsed(R"({"type":"LoadBalancer","annotations":{"lb.example/tier":"internal"},"sourceRanges":["0.0.0.0/0"]})"));
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply networkpolicies/q-internal", "apply " + kOutside}));
  EXPECT_EQ(scene.object(kServices, "q-proxy"), inside);
  const Json& outside = scene.object(kServices, "q-external");
  EXPECT_EQ(ports_of(outside), std::vector<std::int64_t>{4150});
  EXPECT_EQ(outside.at("spec").at("type"), "LoadBalancer");
  EXPECT_EQ(outside.at("spec").at("selector"), inside.at("spec").at("selector"));
  EXPECT_EQ(outside.at("metadata").at("annotations").at("lb.example/tier"), "internal");
  // As open as the Service, and at that port only.
  const Array& rules = scene.object(kPolicies, "q-internal").at("spec").at("ingress").as_array();
  ASSERT_EQ(rules.size(), 2U);
  EXPECT_EQ(rules[1], parsed(R"({"ports":[{"protocol":"TCP","port":4150}],"from":[{"ipBlock":{"cidr":"0.0.0.0/0"}}]})"));
  scene.set("proxyService", Object());
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply networkpolicies/q-internal", "delete " + kOutside}));
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
}

TEST(Access, only_named_networks_come_in_from_outside) {
  for (const char* type : {"LoadBalancer", "NodePort"}) {
    Scene scene;
    scene.set("proxyService", Object{{"type", type}, {"sourceRanges", Array{"203.0.113.0/24", "2001:db8::/32"}}});
    scene.settle();
    const Object& service = scene.object(kServices, "q-external").at("spec").as_object();
    EXPECT_EQ(service.at("externalTrafficPolicy"), "Local");
    // A server refuses them for every other type.
    EXPECT_EQ(service.contains("loadBalancerSourceRanges"), std::string_view(type) == "LoadBalancer");
    EXPECT_EQ(scene.object(kPolicies, "q-internal").at("spec").at("ingress").at(1).at("from"),
              parsed(R"([{"ipBlock":{"cidr":"203.0.113.0/24"}},{"ipBlock":{"cidr":"2001:db8::/32"}}])"));
  }
}

TEST(Access, annotations_without_a_type_are_for_the_Service_that_is_there) {
  Scene scene(R"({"proxyService":{"annotations":{"a":"b"}}})");
  scene.settle();
  EXPECT_EQ(scene.object(kServices, "q-proxy").at("metadata").at("annotations").at("a"), "b");
  EXPECT_FALSE(scene.has(kServices, "q-external"));
}

// ---- networkPolicy

TEST(Access, policies_go_and_come_back) {
  Scene scene;
  scene.settle();
  scene.set("networkPolicy", Object{{"enabled", false}});
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"delete networkpolicies/q-broker-ingress", "delete networkpolicies/q-internal"}));
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  scene.set("networkPolicy", Object());
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply networkpolicies/q-broker-ingress", "apply networkpolicies/q-internal"}));
}

TEST(Access, further_callers_are_admitted_everywhere) {
  Scene scene;
  const Json more = parsed(R"([{"ipBlock":{"cidr":"10.1.0.0/16","except":["10.1.2.0/24"]}},
                               {"podSelector":{"matchExpressions":[{"key":"role","operator":"In","values":["ops"]}]},
                                "namespaceSelector":{}}])");
  scene.set("networkPolicy", Object{{"extraFrom", more}});
  scene.settle();
  for (const char* policy : {"q-broker-ingress", "q-internal"}) {
    const Array& from = scene.object(kPolicies, policy).at("spec").at("ingress").at(0).at("from").as_array();
    ASSERT_EQ(from.size(), 6U) << policy;
    EXPECT_EQ(from[3], parsed(R"({"podSelector":{}})"));
    EXPECT_EQ(from[4], more.at(0));
    EXPECT_EQ(from[5], more.at(1));
  }
}

TEST(Access, allowed_callers_replace_the_namespace_and_keep_the_installation) {
  Scene scene;
  scene.set("networkPolicy", parsed(R"({"allowedFrom":[{"podSelector":{"matchLabels":{"app":"shop"}}},
                                                       {"ipBlock":{"cidr":"10.1.2.3/16"}}],
                                        "extraFrom":[{"ipBlock":{"cidr":"192.0.2.0/24"}}]})"));
  scene.settle();
  const Json wanted = parsed(R"([
      {"podSelector":{"matchLabels":{"app.kubernetes.io/name":"rustqueue","app.kubernetes.io/instance":"q"}}},
      {"podSelector":{"matchLabels":{"app.kubernetes.io/name":"rustqueue","app.kubernetes.io/component":"operator"}}},
      {"podSelector":{"matchLabels":{"app.kubernetes.io/name":"rustqueue-operator"}}},
      {"podSelector":{"matchLabels":{"app":"shop"}}}, {"ipBlock":{"cidr":"10.1.0.0/16"}}, {"ipBlock":{"cidr":"192.0.2.0/24"}}])");
  for (const char* policy : {"q-broker-ingress", "q-internal"}) {
    const Array& rules = scene.object(kPolicies, policy).at("spec").at("ingress").as_array();
    ASSERT_EQ(rules.size(), 1U) << policy;
    EXPECT_EQ(rules[0].at("from"), wanted) << policy;
  }
}

// ---- without rights in the whole cluster

TEST(Access, without_Nodes_to_count_the_number_of_Brokers_is_given) {
  Scene scene(R"({"minBrokers":2})");
  scene.whole_cluster = false;
  scene.settle();
  EXPECT_EQ(scene.phase(), "ReconcileError");
  EXPECT_EQ(scene.condition("Ready"), "False ReconcileError");
  EXPECT_TRUE(scene.message().starts_with("spec.minBrokers is 2 and spec.maxBrokers 500: they must be equal")) << scene.message();
  EXPECT_TRUE(scene.objects.empty());
  scene.set("maxBrokers", 2);
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
  EXPECT_EQ(scene.brokers.size(), 2U);
  // Nor is there a class to look at: the server decides.
  scene.set("storageSize", "200Gi");
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"patch persistentvolumeclaims/data-q-0", "patch persistentvolumeclaims/data-q-1"}));
}

}  // namespace
}  // namespace rq::op
