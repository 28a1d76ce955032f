// The proxy's Service for producers outside the cluster needs source ranges or credentials.
#include "core/operator/objects/validation.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

constexpr std::string_view kEverybody = R"({"ports":[{"protocol":"TCP","port":4150}]})";
constexpr std::string_view kRanged =
    R"(,"maxBrokers":2,"proxyService":{"type":"LoadBalancer","sourceRanges":["203.0.113.0/24"]})";
constexpr std::string_view kCredentials =
    R"("requireCredentials":true,"clientTlsSecretName":"tls","clientTls":{"clientAuth":"require-verify"})";

class ProxyExposure : public Incident {
 protected:
  void SetUp() override {
    put("Secret", R"({"metadata":{"name":"tls"},"stringData":{"tls.crt":"c","tls.key":"k","ca.crt":"a"}})");
  }

  // The rule for producers outside; null: there is none.
  Json outside_rule() const {
    const auto policy = k8s.find("NetworkPolicy", "q-internal");
    const Array& rules = kube::list_at(*policy, {"spec", "ingress"});
    return rules.size() == 2 ? rules[1] : Json();
  }
  bool policy_admits_everybody() const { return outside_rule() == boost::json::parse(to_json(kEverybody)); }
  bool service_admits_everybody() const {
    const auto service = k8s.find("Service", "q-external");
    return service != nullptr && kube::list_at(*service, {"spec", "loadBalancerSourceRanges"}).empty();
  }
  void expect_it_opens_only_after_the_rollout() {
    change(fmt::format(R"({{{},"proxyService":{{"type":"LoadBalancer","sourceRanges":null}}}})", kCredentials));
    ASSERT_TRUE(world.run_until([&] { return service_admits_everybody() || policy_admits_everybody(); }, 300 * kSecond))
        << story();
    for (const char* pod : {"q-0", "q-1"}) {
      const auto* running = k8s.program<broker::Broker>(pod);
      EXPECT_TRUE(running == nullptr || running->config().security.tls.required) << pod;
    }
    ASSERT_TRUE(settles()) << story();
    EXPECT_TRUE(service_admits_everybody() && policy_admits_everybody());
  }
};

TEST(ProxyService, needs_credentials_or_ranges_that_something_enforces) {
  const auto defect = [](std::string_view service, std::string_view more) {
    return defect_of_proxy_service(
        read_spec(boost::json::parse(fmt::format(R"({{"spec":{{"proxyService":{{{}}}{}}}}})", service, more))));
  };
  constexpr std::string_view kNoPolicies = R"(,"networkPolicy":{"enabled":false})";
  EXPECT_EQ(defect("", ""), "");
  EXPECT_EQ(defect(R"("type":"NodePort")", R"(,"requireCredentials":true)"), "");
  EXPECT_EQ(defect(R"("type":"NodePort","sourceRanges":["10.0.0.0/8"])", ""), "");
  EXPECT_EQ(defect(R"("type":"LoadBalancer","sourceRanges":["10.0.0.0/8"])", kNoPolicies), "");
  EXPECT_EQ(defect(R"("type":"NodePort","sourceRanges":["10.0.0.0/8"])", kNoPolicies),
            "spec.proxyService.type is NodePort: it needs spec.networkPolicy.enabled, which enforces its source ranges, or "
            "spec.requireCredentials");
}

TEST_F(ProxyExposure, a_new_queue_without_either_is_refused) {
  start_operator("op-1");
  create(R"({"image":"rq:1","proxyService":{"type":"LoadBalancer"}})");
  ASSERT_TRUE(stalls("InvalidSpec", 60)) << story();
  EXPECT_EQ(status("message"),
            "spec.proxyService.type is LoadBalancer: it needs spec.proxyService.sourceRanges or spec.requireCredentials");
  EXPECT_EQ(uid("Service", "q-external") + uid("StatefulSet", "q"), "");
}

TEST_F(ProxyExposure, a_running_queue_gets_no_such_Service) {
  install(R"(,"maxBrokers":2)");
  change(R"({"proxyService":{"type":"NodePort"}})");
  ASSERT_TRUE(stalls("ProxyServiceRefused", 60)) << story();
  EXPECT_TRUE(says("or spec.requireCredentials. Until then, Service q-external is not created", 1)) << story();
  EXPECT_EQ(uid("Service", "q-external"), "");
  EXPECT_TRUE(outside_rule().is_null());
}

TEST_F(ProxyExposure, ranges_stay_when_the_spec_loses_them) {
  install(kRanged);
  const Json rule = outside_rule();
  change(R"({"proxyService":{"sourceRanges":null}})");
  ASSERT_TRUE(stalls("ProxyServiceRefused", 60)) << story();
  EXPECT_FALSE(service_admits_everybody());
  EXPECT_EQ(outside_rule(), rule);
  expect_no_writes();
}

TEST_F(ProxyExposure, a_queue_that_the_previous_release_has_exposed_keeps_its_producers_and_its_operator) {
  install(kRanged);
  operators.at("op-1")->kill();
  change(R"({"proxyService":{"sourceRanges":null}})");
  merge("Service", "q-external", R"({"spec":{"loadBalancerSourceRanges":null,"externalTrafficPolicy":"Cluster"}})");
  const Json first = k8s.find("NetworkPolicy", "q-internal")->at("spec").at("ingress").at(0);
  merge("NetworkPolicy", "q-internal",
        fmt::format(R"({{"spec":{{"ingress":[{},{}]}}}})", boost::json::serialize(first), kEverybody));
  const std::string service = uid("Service", "q-external");
  operators.at("op-1")->boot();

  remove("ConfigMap", "q-config");
  change(R"({"image":"rq:2","maxBrokers":3})");
  ASSERT_TRUE(settles(600)) << story();
  EXPECT_EQ(image("q-0") + image("q-2"), "rq:2rq:2");
  EXPECT_EQ(uid("Service", "q-external"), service);
  EXPECT_TRUE(service_admits_everybody() && policy_admits_everybody());
  EXPECT_EQ(condition("Ready", "status") + " " + condition("Stalled"), "True ProxyServiceRefused");
  EXPECT_EQ(warnings("ProxyServiceRefused").size(), 1U);
  expect_no_writes();

  change(R"({"proxyService":{"sourceRanges":["203.0.113.0/24"]}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_FALSE(service_admits_everybody() || policy_admits_everybody());
  EXPECT_EQ(condition("Stalled", "status"), "False");
}

TEST_F(ProxyExposure, the_Service_waits_until_every_Broker_requires_credentials) {
  install(R"(,"maxBrokers":2)");
  expect_it_opens_only_after_the_rollout();
}

TEST_F(ProxyExposure, so_does_the_removal_of_its_ranges) {
  install(kRanged);
  expect_it_opens_only_after_the_rollout();
}

TEST_F(ProxyExposure, no_confirmation_opens_the_Brokers_behind_it) {
  install(fmt::format(R"(,"maxBrokers":2,{},"proxyService":{{"type":"LoadBalancer"}})", kCredentials));
  ASSERT_TRUE(service_admits_everybody());
  const Json config = k8s.find("ConfigMap", "q-config")->at("data");
  change(R"({"requireCredentials":null,"clientTls":null})");
  confirm_turn_off();
  ASSERT_TRUE(stalls("InvalidSpec", 60)) << story();
  EXPECT_EQ(k8s.find("ConfigMap", "q-config")->at("data"), config);
}

}  // namespace
}  // namespace rq::op
