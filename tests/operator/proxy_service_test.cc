// The proxy's HTTPS port and its preference for the same Node, from the spec to the Service.
#include "core/operator/objects/blueprint.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

class ProxyFront : public Incident {
 protected:
  bool has(std::string_view kind, std::string_view name, std::string_view part) const {
    return boost::json::serialize(k8s.find(kind, name)->at("spec")).find(part) != std::string::npos;
  }
  void settle_on(std::string_view spec) {
    change(spec);
    ASSERT_TRUE(settles()) << story();
  }
};

Blueprint secured_blueprint() {
  Blueprint from;
  from.queue = "q";
  from.spec = read_spec(boost::json::parse(R"({"spec":{"image":"i","clientTlsSecretName":"b","proxyTlsSecretName":"p",
                                                       "proxyPreferSameNode":true,"proxyService":{"type":"NodePort"}}})"));
  return from;
}

bool mentions(const Object& object, std::string_view part) {
  return boost::json::serialize(object).find(part) != std::string::npos;
}

TEST(ProxyHttps, comes_with_the_certificate_and_stays_inside_the_cluster) {
  Blueprint from = secured_blueprint();
  EXPECT_TRUE(mentions(proxy_service(from), R"({"name":"https","port":4152,"targetPort":"https")"));
  EXPECT_TRUE(mentions(proxy_set(from), R"({"name":"https","containerPort":4152)"));
  EXPECT_TRUE(mentions(proxy_set(from), R"({"name":"RUSTQUEUE_PROXY_HTTPS_ADDRESS","value":":4152"})"));
  EXPECT_FALSE(mentions(external_service(from), "4152"));
  const Array rules = internal_policy(from).at("spec").at("ingress").as_array();
  ASSERT_EQ(rules.size(), 2u);
  EXPECT_FALSE(rules[0].as_object().contains("ports")) << "The cluster's peers reach every port.";
  EXPECT_EQ(boost::json::serialize(rules[1].at("ports")), R"([{"protocol":"TCP","port":4150}])");
  from.spec.proxy_tls_secret.clear();
  EXPECT_FALSE(mentions(proxy_service(from), "https") || mentions(proxy_set(from), "https"));
}

TEST(ProxyHttps, is_nothing_that_a_released_proxy_would_fail_on) {
  const Json container = proxy_set(secured_blueprint()).at("spec").at("template").at("spec").at("containers").at(0);
  EXPECT_EQ(boost::json::serialize(container.at("command")), R"(["rustqueue-proxy"])");
  EXPECT_EQ(kube::find(container, {"args"}), nullptr);
  for (const char* probe : {"readinessProbe", "livenessProbe"})
    EXPECT_EQ(kube::text_at(container, {probe, "httpGet", "port"}), "http");
}

TEST(ProxyHttps, and_the_preference_are_absent_under_the_Kodo_profile) {
  for (const bool enabled : {true, false}) {
    Blueprint from = secured_blueprint();
    from.spec.kodo.enabled = enabled;
    from.topology.profile = !enabled;  // as during a decommission
    EXPECT_FALSE(mentions(proxy_service(from), "https") || mentions(proxy_set(from), "https"));
    EXPECT_FALSE(mentions(proxy_service(from), "trafficDistribution"));
  }
}

TEST_F(ProxyFront, the_preference_comes_and_goes_and_replaces_no_Pod) {
  install(R"(,"maxBrokers":1,"proxyService":{"type":"NodePort","sourceRanges":["203.0.113.0/24"]})");
  const auto pods = [this] { return uid("Pod", "q-0") + boost::json::serialize(k8s.find("DaemonSet", "q-proxy")->at("spec")); };
  const std::string before = pods();
  EXPECT_FALSE(has("Service", "q-proxy", "trafficDistribution"));
  settle_on(R"({"proxyPreferSameNode":true})");
  EXPECT_TRUE(has("Service", "q-proxy", R"("trafficDistribution":"PreferSameNode")"));
  EXPECT_FALSE(has("Service", "q-external", "trafficDistribution"));
  settle_on(R"({"proxyPreferSameNode":false})");
  EXPECT_FALSE(has("Service", "q-proxy", "trafficDistribution"));
  EXPECT_EQ(pods(), before);
}

TEST_F(ProxyFront, a_server_that_lacks_the_field_gets_the_Service_without_it_once) {
  k8s.store().refuses_traffic_distribution = 500;
  install(R"(,"maxBrokers":1,"proxyPreferSameNode":true)");
  EXPECT_FALSE(has("Service", "q-proxy", "trafficDistribution"));
  expect_no_writes();
  ASSERT_EQ(warnings("SameNodeNotSupported").size(), 1u);
  EXPECT_NE(warnings("SameNodeNotSupported")[0].find("field not declared"), std::string::npos);
}

TEST_F(ProxyFront, a_refused_value_holds_back_no_other_change_and_the_next_operator_tries_again) {
  install(R"(,"maxBrokers":1)");
  k8s.store().refuses_traffic_distribution = 422;
  settle_on(R"({"proxyPreferSameNode":true,"ipFamilyPolicy":"PreferDualStack"})");
  EXPECT_TRUE(has("Service", "q-proxy", "PreferDualStack"));
  EXPECT_FALSE(has("Service", "q-proxy", "trafficDistribution"));
  k8s.store().refuses_traffic_distribution = 0;
  cut_off("op-1");
  start_operator("op-2");
  EXPECT_TRUE(world.run_until([&] { return has("Service", "q-proxy", "PreferSameNode"); }, 120 * kSecond));
}

}  // namespace
}  // namespace rq::op
