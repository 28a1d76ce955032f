// spec.externalAccess, with real Brokers and discoveries. The tests play the cloud that gives out addresses.
#include "core/operator/objects/external_access.h"

#include "core/base/crc32c.h"
#include "core/operator/objects/narrowing.h"
#include "core/operator/objects/validation.h"
#include "sim/kit/caller.h"
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

class Outside : public Incident {
 protected:
  static constexpr std::string_view kRanges = R"({"externalAccess":{"enabled":true,"sourceRanges":["203.0.113.0/24"]}})";

  void give_balancer(const std::string& service, std::string_view member, std::string_view host) {
    sim::Store::Write status = write();
    status.subresource = "status";
    const std::string patch = fmt::format(R"({{"status":{{"loadBalancer":{{"ingress":[{{"{}":"{}"}}]}}}}}})", member, host);
    ASSERT_EQ(k8s.store().merge(place("Service", service), boost::json::parse(patch), status).status, 200);
  }
  std::string text(std::string_view kind, std::string_view name) const {
    const auto found = k8s.find(kind, name);
    return found == nullptr ? "" : boost::json::serialize(*found);
  }
  bool shows(std::string_view kind, std::string_view name, std::string_view part) {
    return world.run_until([&] { return text(kind, name).find(part) != std::string::npos; }, 30 * kSecond);
  }
  std::vector<std::string> uids(std::string_view kind, std::string_view prefix) const {
    return {uid(kind, fmt::format("{}0", prefix)), uid(kind, fmt::format("{}1", prefix)), uid(kind, fmt::format("{}2", prefix))};
  }
  // "host:port " for each owner that the second listener of a discovery names.
  std::string lookup() {
    std::string ip, out;
    for (const auto& pod : k8s.store().all(sim::kind_named("Pod")))
      if (kube::text_at(*pod, {"metadata", "labels", kComponentLabel}) == kDiscovery) ip = pod_of(*pod).ip;
    std::optional<sim::HttpReply> reply;
    caller.ask(ip + ":4162", sim::http_request("GET", "/lookup?topic=t", "", {}), 5 * kSecond,
               [&](const sim::HttpReply& got) { reply = got; });
    EXPECT_TRUE(world.run_until([&] { return reply.has_value(); }, 60 * kSecond));
    const Json answer = boost::json::parse(reply.value().body);
    for (const Json& owner : kube::list_at(answer, {"producers"}))
      out += fmt::format("{} ", kube::text_at(owner, {"remote_address"}));
    return out;
  }

  sim::Caller caller{world, world.make_disk("outside"), "outside"};
};

TEST_F(Outside, an_owner_is_found_once_its_balancer_has_an_address_and_no_Broker_restarts) {
  install(R"(,"followOwners":true)");
  const auto before = uids("Pod", "q-");
  for (const char* pod : {"q-0", "q-1", "q-2"}) publish(pod, "t");
  change(kRanges);
  ASSERT_TRUE(shows("Service", "q-ext-2", R"("loadBalancerSourceRanges":["203.0.113.0/24"])"));
  give_balancer("q-ext-lookup", "ip", "198.51.100.9");
  give_balancer("q-ext-0", "ip", "2001:db8::1");
  give_balancer("q-ext-2", "hostname", "two.example");
  world.run_for(120 * kSecond);
  EXPECT_EQ(lookup(), "[2001:db8::1]:4150 two.example:4150 ");
  EXPECT_EQ(condition("ExternalAccessReady", "message"), "nobody outside can read q-1: Service q-ext-1 has no load balancer yet");
  give_balancer("q-ext-1", "ip", "198.51.100.1");
  world.run_for(10 * kSecond);
  EXPECT_EQ(condition("ExternalAccessReady", "message"), "consumers outside the cluster look up Brokers at 198.51.100.9:4162");
  expect_no_writes();
  EXPECT_EQ(lookup(), "[2001:db8::1]:4150 198.51.100.1:4150 two.example:4150 ");
  EXPECT_TRUE(shows("NetworkPolicy", "q-ext-brokers", R"("values":["q-0","q-1","q-2"])"));

  change(R"({"externalAccess":{"enabled":false}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(text("Service", "q-ext-0") + text("Service", "q-ext-lookup") + text("NetworkPolicy", "q-ext-brokers") +
                text("NetworkPolicy", "q-ext-lookup") + text("ConfigMap", "q-ext-brokers"),
            "");
  EXPECT_EQ(uids("Pod", "q-"), before);
}

TEST_F(Outside, the_condition_waits_for_discovery_Pods_with_the_listener) {
  install(R"(,"followOwners":true)");
  for (const char* node : {"n1", "n2", "n3"}) cordon(node, true);
  change(kRanges);
  world.run_for(10 * kSecond);
  for (const std::string name : {"lookup", "0", "1", "2"}) give_balancer("q-ext-" + name, "hostname", name + ".example");
  world.run_for(20 * kSecond);
  EXPECT_EQ(condition("ExternalAccessReady"), "DiscoveryNotReady");
  for (const char* node : {"n1", "n2", "n3"}) cordon(node, false);
  EXPECT_TRUE(world.run_until([&] { return condition("ExternalAccessReady", "status") == "True"; }, 120 * kSecond)) << story();
}

TEST_F(Outside, a_Service_outlasts_a_rollout_and_goes_only_after_its_Broker) {
  install(R"(,"followOwners":true,"bootstrapRetentionSeconds":5)");
  change(kRanges);
  ASSERT_TRUE(shows("Service", "q-ext-2", R"("publishNotReadyAddresses":true)"));
  const auto before = uids("Service", "q-ext-");
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(uids("Service", "q-ext-"), before);
  label(node_of("q-2"), false);
  ASSERT_TRUE(world.run_until([&] { return k8s.find("Service", "q-ext-2") == nullptr; }, 600 * kSecond)) << story();
  EXPECT_EQ(k8s.find("Pod", "q-2"), nullptr);
  EXPECT_EQ(uid("Service", "q-ext-1"), before[1]);
}

TEST_F(Outside, a_node_port_is_advertised_on_the_Node_of_its_Broker) {
  install(R"(,"followOwners":true,"maxBrokers":1)");
  change(kRanges);
  change(
      R"({"externalAccess":{"type":"NodePort","hostTemplate":"{node}.b{ordinal}.example","annotations":{"dns":"b{ordinal}"}}})");
  ASSERT_TRUE(shows("Service", "q-ext-0", R"("dns":"b0")"));
  EXPECT_EQ(text("Service", "q-ext-0").find("loadBalancerSourceRanges"), std::string::npos);
  Json ports = k8s.find("Service", "q-ext-0")->at("spec").at("ports");
  ports.at(0).as_object()["nodePort"] = 30'001;
  merge("Service", "q-ext-0", fmt::format(R"({{"spec":{{"ports":{}}}}})", boost::json::serialize(ports)));
  EXPECT_TRUE(shows("ConfigMap", "q-ext-brokers", fmt::format("q-0.q-brokers.default.svc {}.b0.example:30001", node_of("q-0"))));
}

TEST_F(Outside, a_failing_pass_narrows_and_closes_and_opens_nothing) {
  install(R"(,"followOwners":true,"maxBrokers":1,
             "proxyService":{"type":"LoadBalancer","loadBalancerClass":"a","sourceRanges":["0.0.0.0/0"]})");
  change(kRanges);
  ASSERT_TRUE(shows("Service", "q-ext-0", "203.0.113.0/24"));
  change(R"({"clientTlsSecretName":"gone","proxyService":{"sourceRanges":["203.0.113.0/25"]},
             "externalAccess":{"type":"NodePort","sourceRanges":["203.0.113.0/25","198.51.100.0/24"]}})");
  for (const char* name : {"q-ext-0", "q-ext-lookup", "q-external"})
    EXPECT_TRUE(shows("Service", name, R"("loadBalancerSourceRanges":["203.0.113.0/25"])")) << name;
  for (const char* name : {"q-ext-brokers", "q-ext-lookup", "q-internal"})
    EXPECT_TRUE(shows("NetworkPolicy", name, R"("from":[{"ipBlock":{"cidr":"203.0.113.0/25"}}])")) << name;
  EXPECT_TRUE(shows("Service", "q-external", R"("loadBalancerClass":"a")"));
  expect_no_writes();
  change(R"({"externalAccess":null,"proxyService":null})");
  world.run_for(20 * kSecond);
  EXPECT_EQ(text("Service", "q-ext-0") + text("Service", "q-external") + text("NetworkPolicy", "q-ext-brokers"), "");
  EXPECT_NE(text("NetworkPolicy", "q-internal"), "");
  EXPECT_EQ(status("phase") + " " + condition("ExternalAccessReady"), "ReconcileError Disabled");
}

TEST_F(Outside, a_class_that_a_controller_has_added_stays_in_every_apply) {
  install(R"(,"maxBrokers":1,"proxyService":{"type":"LoadBalancer","sourceRanges":["0.0.0.0/0"]})");
  // After a narrowing, the operator is the only owner of that field.
  change(R"({"proxyService":{"loadBalancerClass":"added"}})");
  ASSERT_TRUE(shows("Service", "q-external", R"("loadBalancerClass":"added")"));
  change(R"({"proxyService":{"loadBalancerClass":null,"sourceRanges":["203.0.113.0/25"]}})");
  ASSERT_TRUE(shows("Service", "q-external", "203.0.113.0/25"));
  EXPECT_NE(text("Service", "q-external").find(R"("loadBalancerClass":"added")"), std::string::npos);
  change(R"({"proxyService":{"type":"NodePort"}})");
  ASSERT_TRUE(shows("Service", "q-external", "NodePort"));
  EXPECT_EQ(text("Service", "q-external").find("loadBalancerClass"), std::string::npos);
}

TEST_F(Outside, ranges_are_written_without_host_bits) {
  install(R"(,"maxBrokers":1,"networkPolicy":{"extraFrom":[{"ipBlock":{"cidr":"10.1.2.3/8","except":["10.9.9.9/16"]}}]},
             "proxyService":{"type":"LoadBalancer","sourceRanges":["203.0.113.135/25","2001:db8::7/32","2001:db8::/48"]})");
  EXPECT_TRUE(shows("Service", "q-external", R"(["203.0.113.128/25","2001:db8:0:0:0:0:0:0/32","2001:db8::/48"])"));
  EXPECT_TRUE(shows("NetworkPolicy", "q-internal", R"("cidr":"10.0.0.0/8","except":["10.9.0.0/16"])"));
}

TEST_F(Outside, allowedFrom_holds_in_its_policies_beside_the_ranges) {
  install(R"(,"followOwners":true,"maxBrokers":1,"networkPolicy":{"allowedFrom":[{"podSelector":{"matchLabels":{"app":"shop"}}}]},
             "externalAccess":{"enabled":true,"type":"NodePort","sourceRanges":["203.0.113.0/24"]})");
  for (const char* policy : {"q-ext-brokers", "q-ext-lookup"}) {
    EXPECT_TRUE(shows("NetworkPolicy", policy, R"({"app":"shop"})") && shows("NetworkPolicy", policy, "203.0.113.0/24"))
        << policy;
    EXPECT_EQ(text("NetworkPolicy", policy).find(R"("namespaceSelector":{})"), std::string::npos) << policy;
  }
}

TEST_F(Outside, the_node_port_of_the_lookup_can_be_pinned) {
  install(R"(,"followOwners":true,"maxBrokers":1,"externalAccess":{"type":"NodePort","lookupNodePort":30162})");
  change(kRanges);
  EXPECT_TRUE(shows("Service", "q-ext-lookup", R"("nodePort":30162)"));
  EXPECT_EQ(text("Service", "q-ext-0").find("30162"), std::string::npos);
}

TEST_F(Outside, a_refused_Service_or_a_missing_balancer_shows_only_in_the_condition) {
  install(R"(,"followOwners":true,"maxBrokers":1,"externalAccess":{"type":"NodePort","loadBalancerClass":"a"})");
  change(kRanges);
  ASSERT_TRUE(shows("Service", "q-ext-0", "NodePort"));
  EXPECT_EQ(text("Service", "q-ext-0").find("loadBalancerClass"), std::string::npos);
  k8s.store().refuses_balancers = true;
  change(R"({"externalAccess":{"type":"LoadBalancer","hostTemplate":"b{ordinal}.example"}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("ExternalAccessReady"), "ServiceNotUpdated");
  k8s.store().refuses_balancers = false;
  EXPECT_TRUE(shows("Service", "q-ext-0", R"("loadBalancerClass":"a")"));
  EXPECT_TRUE(shows("ConfigMap", "q-ext-brokers", "b0.example:4150"));
  EXPECT_TRUE(shows("RustQueue", "q", "Service q-ext-0 has no load balancer"));
}

TEST(ExternalRanges, narrow_to_what_both_lists_admit) {
  const std::array<Array, 3> rows[] = {
      {Array{}, Array{"10.0.0.0/8"}, Array{"10.0.0.0/8"}},
      {Array{"10.0.0.0/8"}, Array{}, Array{}},
      {Array{"10.1.0.0/16"}, Array{"10.0.0.0/8"}, Array{}},
      {Array{"10.1.0.0/16", "11.0.0.0/8"}, Array{"10.0.0.0/8"}, Array{"10.1.0.0/16"}},
      {Array{"10.0.0.0/8"}, Array{"11.0.0.0/8"}, Array{}},
      {Array{"10.0.0.0/8"}, Array{"10.1.0.0/16", "10.300.0.0/16"}, Array{}},
      {Array{"2001:db8::/32"}, Array{"2001:db8::7/128", "2001:db9::/48"}, Array{"2001:db8::7/128"}},
      {Array{"::/0"}, Array{"10.0.0.0/8"}, Array{}},
  };
  for (const auto& [live, wanted, both] : rows) EXPECT_EQ(narrower_ranges(live, wanted).value_or(Array()), both) << wanted;
}

TEST(ExternalServices, a_node_port_lookup_answers_on_every_Node_unless_it_has_ranges) {
  Scene scene(R"({"externalAccess":{"enabled":true,"type":"NodePort"}})");
  Blueprint from;
  from.spec = read_spec(scene.queue);
  const Observation seen{.queue = scene.queue};
  EXPECT_EQ(ExternalAccess(seen, from, 0).services().at(0).at("spec").at("externalTrafficPolicy"), "Cluster");
  from.spec.external.ranges = {"203.0.113.0/24"};
  EXPECT_EQ(ExternalAccess(seen, from, 0).services().at(0).at("spec").at("externalTrafficPolicy"), "Local");
}

// Its Brokers are scripted, and say which configuration they have read.
TEST(ExternalServices, without_ranges_exist_only_for_Brokers_that_run_with_credentials) {
  Scene scene(R"({"followOwners":true,"requireCredentials":true,"externalAccess":{"enabled":true}})");
  Blueprint from;
  from.spec = read_spec(scene.queue);
  from.queue = "q";
  from.config = "with credentials";
  Observation seen{.queue = scene.queue};
  for (const char* name : {"q-0", "q-1"}) seen.brokers.push_back(pod_of(Object{{"metadata", Object{{"name", name}}}}));
  const auto exposed = [&] { return boost::json::serialize(ExternalAccess(seen, from, 2).exposed_pods()); };
  EXPECT_EQ(exposed(), "[]");
  seen.answers["q-0"].config_crc32c = crc32c(bytes_of(std::string_view("without")));
  seen.answers["q-1"].config_crc32c = crc32c(bytes_of(from.config));
  EXPECT_EQ(exposed(), R"(["q-1"])");

  // It stays through a restart, and through a change of another setting.
  Json service = ExternalAccess(seen, from, 2).services().back();
  seen.objects[{kServices.plural, "q-ext-1"}] = &service;
  seen.answers.clear();
  EXPECT_EQ(exposed(), R"(["q-1"])");

  // What was known does not survive a time without credentials.
  Blueprint open = from;
  open.spec.requires_credentials = false;
  open.spec.external.ranges = {"203.0.113.0/24"};
  service = ExternalAccess(seen, open, 2).services().back();
  EXPECT_EQ(exposed(), "[]");
}

TEST(ExternalSpec, is_refused_where_it_would_be_open_or_lose_messages) {
  const auto defect = [](std::string_view more, std::string_view external) {
    const std::string text = fmt::format(R"({{"spec":{{"image":"i",{}"externalAccess":{{"enabled":true{}}}}}}})", more, external);
    return defect_of(read_spec(boost::json::parse(text)), 1);
  };
  const std::string follows = R"("followOwners":true,)", ranges = R"(,"sourceRanges":["203.0.113.0/24"])";
  EXPECT_EQ(defect(follows, ranges), "");
  const std::array<std::string, 3> cases[] = {
      {R"("followOwners":false,)", ranges, "needs spec.followOwners"},
      {follows, "", "needs spec.externalAccess.sourceRanges or spec.requireCredentials"},
      {follows + R"("kodoCompatibility":{"enabled":true},)", ranges, "the Kodo profile requires false"},
      {follows + R"("networkPolicy":{"enabled":false},)", ranges, "needs spec.networkPolicy.enabled"},
      {follows, ranges + R"(,"externalTrafficPolicy":"Cluster")", "externalTrafficPolicy Local"},
      {follows, R"(,"sourceRanges":["300.0.0.0/8"])", "must be a CIDR"},
      {follows, ranges + R"(,"hostTemplate":"queue.example")", "needs {ordinal}"},
  };
  for (const auto& [more, external, wanted] : cases) EXPECT_NE(defect(more, external).find(wanted), std::string::npos) << wanted;
}

}  // namespace
}  // namespace rq::op
