// What a new installation gets by default, and that an older one keeps what it has.
#include "core/operator/pass/installation.h"

#include "core/storage/format/new_data.h"
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

constexpr std::string_view kEveryPod = R"({"namespaceSelector":{}})", kOwnNamespace = R"({"podSelector":{}})";

class Installation : public Incident {
 protected:
  Installation() { start_operator("op-1"); }

  // An old one has a status that an operator of 0.16.0 has written, and gets the StatefulSet that this would have created.
  void begin(bool is_old, std::string_view more = "", std::string_view annotations = "{}") {
    sim::Store::Write how = write();
    how.keeps_status = is_old;
    const Json object = boost::json::parse(fmt::format(
        R"({{"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{{"name":"q","annotations":{}}},
            "spec":{{"image":"rq:1","storageClassName":"local-path","maxBrokers":2{}}},"status":{{"observedGeneration":0}}}})",
        annotations, more));
    ASSERT_EQ(k8s.store().create(place("RustQueue", ""), object, how).status, 201);
    ASSERT_TRUE(settles()) << story();
  }
  void settle_on(std::string_view spec) {
    change(spec);
    ASSERT_TRUE(settles()) << story();
  }
  void uninstall() {
    remove("RustQueue", "q");
    ASSERT_TRUE(world.run_until([&] { return k8s.store().all(sim::kind_named("Pod")).empty(); }, 120 * kSecond));
  }
  void lose_the_StatefulSet() {
    const std::string before = uid("Pod", "q-0");
    remove("StatefulSet", "q");
    ASSERT_TRUE(world.run_until([&] { return uid("Pod", "q-0") != before && k8s.ready("q-0"); }, 300 * kSecond)) << story();
    world.run_for(30 * kSecond);
    ASSERT_TRUE(settles()) << story();
  }

  // The level of each Broker's data, with a "p" if workers can pull from it.
  std::string brokers() {
    std::string out;
    for (std::int64_t i = 0; i < replicas(); ++i) {
      broker::Broker& broker = *k8s.program<broker::Broker>(fmt::format("q-{}", i));
      out += fmt::format("{}{}{}", i > 0 ? " " : "", broker.engine().identity().active_writer_level,
                         broker.config().queue.http_consumers ? "p" : "");
    }
    return out;
  }
  bool has(std::string_view kind, std::string_view name, std::string_view part) const {
    const auto object = k8s.find(kind, name);
    return object != nullptr && boost::json::serialize(object->at("spec")).find(part) != std::string::npos;
  }
  void expect_admitted(std::string_view peer) {
    for (const char* policy : {"q-broker-ingress", "q-internal"})
      for (const std::string_view each : {kEveryPod, kOwnNamespace})
        EXPECT_EQ(has("NetworkPolicy", policy, each), each == peer) << policy << " " << each;
  }
};

TEST_F(Installation, a_new_one_gets_the_highest_level_pulling_and_one_namespace_without_a_restart) {
  begin(false);
  EXPECT_EQ(brokers(), "4p 4p");
  EXPECT_EQ(kube::number_at(*k8s.find("RustQueue", "q"), {"status", "activeStorageFeatureLevel"}), 4);
  expect_admitted(kOwnNamespace);
  EXPECT_EQ(k8s.find("NetworkPolicy", "q-all-namespaces"), nullptr);
  const std::string first = uid("Pod", "q-0");
  settle_on(R"({"maxBrokers":3})");
  EXPECT_EQ(brokers(), "4p 4p 4p");
  world.run_for(30 * kSecond);
  EXPECT_EQ(condition("StorageLevelApplied"), "InForce");
  EXPECT_EQ(condition("OpenToAllNamespaces"), "");
  settle_on(R"({"storageFeatureLevel":3})");
  world.run_for(30 * kSecond);
  EXPECT_EQ(uid("Pod", "q-0"), first);
  EXPECT_EQ(std::ranges::count(asks, "DELETE Pod q-1"), 0);
  expect_no_writes();
}

TEST_F(Installation, an_old_one_keeps_what_it_has_through_an_upgrade_a_scale_up_and_a_rollback) {
  begin(true);
  for (const char* step : {R"({"image":"rq:2"})", R"({"maxBrokers":3})", R"({"image":"rq:1"})"}) settle_on(step);
  EXPECT_EQ(brokers(), "1 1 1");
  EXPECT_EQ(condition("StorageLevelApplied"), "");
  expect_admitted(kEveryPod);
}

TEST_F(Installation, an_old_one_keeps_a_level_that_its_spec_no_longer_states) {
  begin(true, R"(,"storageFeatureLevel":3)");
  const std::string first = uid("Pod", "q-0");
  settle_on(R"({"storageFeatureLevel":null,"maxBrokers":3})");
  EXPECT_EQ(brokers(), "3 3 3");
  EXPECT_EQ(uid("Pod", "q-0"), first);
}

TEST_F(Installation, an_old_one_pulls_only_if_its_spec_says_so_and_records_no_protection) {
  begin(true);
  EXPECT_EQ(kube::text_at(*k8s.find("StatefulSet", "q"), {"metadata", "annotations", "rustqueue.io/protections"}), "");
  settle_on(R"({"podTemplate":{"broker":{"env":[{"name":"RUSTQUEUE_QUEUE_HTTP_CONSUMERS","value":"true"}]}}})");
  EXPECT_EQ(brokers(), "1p 1p");
  settle_on(R"({"podTemplate":null})");
  EXPECT_EQ(brokers(), "1 1");
  settle_on(R"({"brokerConfig":{"queue.http_consumers":"true"}})");
  EXPECT_EQ(brokers(), "1p 1p");
}

TEST_F(Installation, an_old_one_says_that_it_admits_every_Pod_until_the_clients_are_stated) {
  begin(true);
  EXPECT_EQ(condition("OpenToAllNamespaces", "status"), "True");
  EXPECT_TRUE(has("NetworkPolicy", "q-all-namespaces", kEveryPod));
  EXPECT_TRUE(has("NetworkPolicy", "q-all-namespaces", R"({"matchLabels":{"rustqueue.io/peers-of":"q"}})"));
  settle_on(R"({"networkPolicy":{"allowedFrom":[{"podSelector":{}}]}})");
  EXPECT_EQ(condition("OpenToAllNamespaces", "status"), "False");
  EXPECT_EQ(k8s.find("NetworkPolicy", "q-all-namespaces"), nullptr);
  expect_admitted(kOwnNamespace);
}

TEST_F(Installation, an_old_one_stays_old_when_its_StatefulSet_is_created_again) {
  begin(true);
  lose_the_StatefulSet();
  settle_on(R"({"maxBrokers":3})");
  EXPECT_EQ(brokers(), "1 1 1");
  expect_admitted(kEveryPod);
}

TEST_F(Installation, a_new_one_stays_new_when_its_StatefulSet_is_created_again) {
  begin(false);
  lose_the_StatefulSet();
  settle_on(R"({"maxBrokers":3})");
  EXPECT_EQ(brokers(), "4p 4p 4p");
  expect_admitted(kOwnNamespace);
}

TEST_F(Installation, explicit_values_win_and_a_level_does_not_rise_when_its_value_goes) {
  begin(false, R"(,"storageFeatureLevel":1,"brokerConfig":{"queue.http_consumers":"false"},
                  "networkPolicy":{"allowedFrom":[{"namespaceSelector":{}}]})");
  EXPECT_EQ(brokers(), "1 1");
  expect_admitted(kEveryPod);
  settle_on(R"({"storageFeatureLevel":null,"maxBrokers":3})");
  EXPECT_EQ(brokers(), "1 1 1");
}

TEST_F(Installation, without_followOwners_workers_pull_only_if_the_spec_says_so) {
  begin(false, R"(,"followOwners":false)");
  EXPECT_EQ(brokers(), "4 4");
  settle_on(R"({"brokerConfig":{"queue.http_consumers":"true"}})");
  EXPECT_EQ(brokers(), "4p 4p");
}

TEST_F(Installation, large_messages_need_no_level_in_a_new_one) {
  begin(false, R"(,"maxMessageBytes":104857600,"connectionDeliveryInflightBytes":134217728)");
  EXPECT_EQ(brokers(), "4p 4p");
}

TEST_F(Installation, a_reinstall_leaves_old_volumes_as_they_are_and_adds_Brokers_at_their_level) {
  begin(true);
  for (const char* claim : {"data-q-0", "data-q-1"})  // 0.16.0 would have created them without it.
    k8s.disk(claim)->remove(fmt::format("/data/{}", storage::kNewInstallationMarker));
  uninstall();
  begin(false);
  EXPECT_EQ(brokers(), "1 1");
  settle_on(R"({"maxBrokers":3})");
  EXPECT_TRUE(brokers().starts_with("1 1 1")) << brokers();
}

TEST_F(Installation, a_reinstall_of_a_new_one_has_its_defaults_again) {
  begin(false);
  uninstall();
  begin(false, R"(,"maxBrokers":3)");
  EXPECT_EQ(brokers(), "4p 4p 4p");
}

TEST_F(Installation, the_chart_can_leave_the_preference_for_the_same_Node_to_the_operator) {
  for (const bool is_old : {true, false}) {
    begin(is_old, "", R"({"rustqueue.io/prefer-same-node":"IfPulling"})");
    EXPECT_EQ(has("Service", "q-proxy", "PreferSameNode"), !is_old);
    uninstall();
  }
}

TEST(NewInstallation, is_not_forgotten_while_a_foreign_StatefulSet_has_its_name) {
  Scene scene;
  scene.objects[{kStatefulSets.plural, "q"}] = boost::json::parse(R"({"metadata":{"name":"q"}})");
  scene.pass();
  EXPECT_EQ(scene.condition("Stalled"), "True NameConflict");
  scene.objects.clear();
  scene.settle();
  EXPECT_NE(boost::json::serialize(scene.object(kStatefulSets, "q")).find(kNewInstallationVariable), std::string::npos);
}

}  // namespace
}  // namespace rq::op
