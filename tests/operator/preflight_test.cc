// What stops a pass before it touches a Broker.
#include <gtest/gtest.h>

#include "core/operator/controller.h"
#include "core/operator/interview.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

Json& probe(Scene& scene) {
  for (auto& [key, object] : scene.objects)
    if (key.first == "pods") return object;
  throw std::runtime_error("no probe");
}
// Up to the pass that made the Pod which asks the image.
void begin(Scene& scene) {
  scene.probes_end = false;
  scene.pass();
  scene.pass();
}

TEST(Preflight, OP06_OP44_OP62_a_wrong_specification_writes_nothing) {
  for (const char* spec : {R"({"eligibleNodeSelector":"a=b,c=d"})", R"({"eligibleNodeSelector":"a"})",
                           R"({"websocket":{"enabled":false,"frameInflightBytes":100}})", R"({"storageSize":"1GiB"})"}) {
    Scene scene(spec);
    scene.settle();
    EXPECT_EQ(scene.phase(), "ReconcileError") << spec;
    EXPECT_TRUE(scene.objects.empty()) << spec;
  }
}

TEST(Preflight, OP32_an_image_that_cannot_read_the_data_is_not_gone_back_to) {
  Scene scene(R"({"storageFeatureLevel":2})");
  scene.level = 2;
  scene.settle();
  const std::string pod = scene.brokers.at(0).uid;
  scene.ability = R"({"binary_version":"0.17.0","data_format":7,"minimum_reader_feature_level":1,"maximum_reader_feature_level":1,
                      "maximum_writer_feature_level":1,"maximum_message_bytes":104857600,"maximum_batch_bytes":134217728})";
  scene.set("rollout", Object{{"rollbackToImage", "rq:0"}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  EXPECT_EQ(scene.brokers.at(0).uid, pod);
}

TEST(Preflight, a_level_that_Brokers_were_told_stays_whatever_the_status_says) {
  Scene scene(R"({"storageFeatureLevel":2})");
  scene.settle();
  scene.set("storageFeatureLevel", 1);
  scene.queue.as_object().erase("status");
  scene.make_unready(0, "starting", false);
  scene.objects.erase({"configmaps", "q-config"});
  scene.pass();
  const std::string config(kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}));
  EXPECT_NE(config.find("\nfeature_level = 2\n"), std::string::npos) << config;
}

// Sets the image rq:VERSION, which supports feature levels up to `level`. Returns the phase in which the queue comes to rest.
std::string go_to(Scene& scene, const char* version, int level) {
  scene.ability = fmt::format(R"({{"binary_version":"{0}","data_format":7,"minimum_reader_feature_level":1,
      "maximum_reader_feature_level":{1},"maximum_writer_feature_level":{1},"maximum_message_bytes":104857600,
      "maximum_batch_bytes":134217728}})",
                              version, level);
  scene.set("image", to_json(fmt::format("rq:{}", version)));
  scene.settle();
  return scene.phase();
}

TEST(Preflight, with_mixed_levels_an_image_must_open_the_highest) {
  Scene scene;
  ASSERT_EQ(go_to(scene, "0.18.0", 3), "Ready");
  scene.answers.at("q-1").level = 3;
  ASSERT_EQ(go_to(scene, "0.18.0", 3), "Ready");
  EXPECT_EQ(go_to(scene, "0.17.0", 2), "PreflightBlocked");
  EXPECT_NE(scene.message().find("up to 2, but level 3"), std::string::npos) << scene.message();
  EXPECT_EQ(scene.brokers.at(2).image, "rq:0.18.0");
  EXPECT_EQ(go_to(scene, "0.17.1", 3), "Ready");
  EXPECT_EQ(scene.brokers.at(2).image, "rq:0.17.1");
}

TEST(Preflight, an_image_before_0_17_is_refused_as_a_target_but_its_Brokers_roll_forward) {
  Scene scene;
  scene.settle();
  for (const char* version : {"0.9.0", "0.16.9"}) {
    EXPECT_EQ(go_to(scene, version, 3), "PreflightBlocked");
    EXPECT_EQ(scene.message(),
              fmt::format("image rq:{0} is incompatible: it is version {0}, but this operator needs 0.17.0 or later", version));
    EXPECT_EQ(scene.brokers.at(2).image, "rq:1");
  }
  for (auto& [pod, answer] : scene.answers) answer.binary.version = "0.15.0";
  for (const char* version : {"0.17.0", "0.100.0", "1.0.0"}) {
    EXPECT_EQ(go_to(scene, version, 3), "Ready") << scene.message();
    EXPECT_EQ(scene.brokers.at(0).image, fmt::format("rq:{}", version));
  }
}

TEST(Preflight, a_new_level_is_noted_before_a_Broker_can_read_it) {
  Scene scene;
  scene.settle();
  scene.set("storageFeatureLevel", 2);
  scene.pass();
  scene.run_pods();
  scene.pass();
  const auto noted = std::ranges::find(scene.done, "patch statefulsets/q");
  ASSERT_NE(noted, scene.done.end());
  EXPECT_NE(std::find(noted, scene.done.end(), "apply configmaps/q-config"), scene.done.end());
}

TEST(Preflight, OP39_an_image_that_failed_is_asked_again_on_request) {
  Scene scene;
  begin(scene);
  probe(scene).as_object()["status"] = Object{{"phase", "Failed"}};
  for (int i = 0; i < 3; ++i) {
    scene.pass();
    EXPECT_EQ(scene.phase(), "PreflightBlocked");
    EXPECT_TRUE(scene.done.empty());
  }
  scene.set("rollout", Object{{"retryNonce", "2"}});
  scene.pass();
  EXPECT_EQ(scene.phase(), "Preflight");
  ASSERT_EQ(scene.done.size(), 1U);
  EXPECT_TRUE(scene.done[0].starts_with("create pods/"));
}

TEST(Preflight, OP40_a_Pod_of_somebody_else_is_left_alone) {
  Scene scene;
  begin(scene);
  probe(scene).at("metadata").as_object()["ownerReferences"] = Array{Object{{"controller", true}, {"uid", "other"}}};
  scene.pass();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  EXPECT_TRUE(scene.done.empty());
}

TEST(Preflight, OP41_a_Pod_that_was_changed_is_made_anew) {
  Scene scene;
  begin(scene);
  probe(scene).at("metadata").at("annotations").as_object()[to_json(kContractAnnotation)] = "0";
  scene.pass();
  ASSERT_EQ(scene.done.size(), 1U);
  EXPECT_TRUE(scene.done[0].starts_with("delete pods/"));
  scene.pass();
  EXPECT_TRUE(scene.done[0].starts_with("create pods/"));
}

TEST(Preflight, OP42_a_program_that_says_nothing_is_an_error) {
  for (const char* report : {"", "hello", "[]"}) {
    Scene scene;
    begin(scene);
    scene.probes_end = true;
    scene.ability = report;
    scene.run_pods();
    scene.pass();
    EXPECT_EQ(scene.phase(), "ReconcileError") << report;
  }
}

TEST(Preflight, OP43_only_the_new_image_needs_the_live_feed) {
  Scene scene;
  const std::string able = scene.ability;
  scene.ability = R"({"binary_version":"0.17.0","data_format":7,"minimum_reader_feature_level":1,"maximum_reader_feature_level":2,
                      "maximum_writer_feature_level":2,"maximum_message_bytes":104857600,"maximum_batch_bytes":134217728})";
  scene.settle();
  scene.set("websocket", Object{{"enabled", true}});
  scene.settle();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  scene.set("image", "rq:2");
  scene.ability = able;
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST(Preflight, OP59_a_volume_that_cannot_be_as_asked_changes_nothing) {
  for (const char* member : {"storageSize", "storageClassName"}) {
    Scene scene;
    scene.classes.push_back(boost::json::parse(R"({"metadata":{"name":"other"}})"));
    scene.settle();
    const bool size = std::string_view(member) == "storageSize";
    for (const char* value : {size ? "50Gi" : "other", size ? "200Gi" : "other"}) {
      scene.set(member, value);
      scene.pass();
      EXPECT_EQ(scene.phase(), "StorageBlocked") << member << " " << value;
      EXPECT_TRUE(scene.done.empty());
    }
  }
}

TEST(Preflight, OP63_a_volume_of_an_old_template_grows_behind_it) {
  Scene scene;
  scene.classes = {boost::json::parse(R"({"metadata":{"name":"local-path"},"allowVolumeExpansion":true})")};
  scene.settle();
  scene.set("storageSize", "200Gi");
  scene.pass();
  for (Claim& claim : scene.claims) claim.capacity = claim.requested;
  scene.nodes = 4;
  scene.pass();
  scene.run_pods();
  EXPECT_EQ(kube::text_at(scene.object(kStatefulSets, "q").at("spec").at("volumeClaimTemplates").at(0),
                          {"spec", "resources", "requests", "storage"}),
            "100Gi");
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"patch persistentvolumeclaims/data-q-3"});
}

TEST(Preflight, OP64_tokens_are_long_and_different) {
  TokenSource source("seed");
  std::set<std::string> tokens;
  for (int i = 0; i < 100; ++i) tokens.insert(source.draw());
  EXPECT_EQ(tokens.size(), 100U);
  for (const std::string& token : tokens) {
    EXPECT_EQ(token.size(), 48U);
    EXPECT_TRUE(std::ranges::all_of(token, [](unsigned char c) { return std::isalnum(c) != 0; })) << token;
  }
  Scene scene;
  scene.pass();
  EXPECT_EQ(kube::text_at(scene.object(kSecrets, "q-auth").at("metadata").at("ownerReferences").at(0), {"uid"}), "u1");
}

TEST(Preflight, OP68_certificates_are_part_of_the_revision_and_have_to_be_whole) {
  Scene scene;
  scene.settle();
  scene.set("clientTlsSecretName", "tls");
  scene.pass();
  EXPECT_EQ(scene.message(), "Secret tls of spec.clientTlsSecretName does not exist");
  scene.objects[{"secrets", "tls"}] =
      boost::json::parse(R"({"metadata":{"name":"tls","resourceVersion":"5"},"data":{"tls.crt":"YQ=="}})");
  scene.pass();
  EXPECT_EQ(scene.message(), "Secret tls of spec.clientTlsSecretName has no tls.key");
  scene.object(kSecrets, "tls").at("data").as_object()["tls.key"] = "YQ==";
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
  const std::string revision = scene.operation("revision");
  scene.object(kSecrets, "tls").at("metadata").as_object()["resourceVersion"] = "6";
  scene.settle();
  EXPECT_NE(scene.operation("revision"), revision);
}

TEST(Preflight, OP95_an_address_of_IPv6_gets_its_brackets) {
  EXPECT_EQ(Interview::address_of("fd00::7"), "[fd00::7]:4151");
  EXPECT_EQ(Interview::address_of("10.0.0.7"), "10.0.0.7:4151");
}

// ---- the status, and passes that end early

TEST(Status, OP80_times_change_with_their_cause) {
  Scene scene;
  scene.settle();
  const std::string since = scene.condition("BrokersAvailable", "lastTransitionTime");
  scene.wall.ns += 100 * kSecond;
  scene.make_unready(1, "one");
  scene.pass();
  const std::string then = scene.condition("BrokersAvailable", "lastTransitionTime");
  EXPECT_NE(then, since);
  scene.wall.ns += 100 * kSecond;
  scene.brokers.at(1).trouble = "another";
  scene.pass();
  EXPECT_EQ(scene.condition("BrokersAvailable", "lastTransitionTime"), then);
  EXPECT_EQ(scene.condition("BrokersAvailable", "message"), "q-1: another");
}

TEST(Status, OP81_a_failed_pass_keeps_what_it_knows_nothing_of) {
  Scene scene;
  scene.settle();
  const Json operation = scene.queue.at("status").at("currentOperation");
  scene.queue.at("metadata").as_object()["generation"] = 7;
  scene.set("storageSize", "much");
  scene.pass();
  EXPECT_EQ(scene.phase(), "ReconcileError");
  EXPECT_EQ(scene.queue.at("status").at("observedGeneration"), 7);
  EXPECT_EQ(scene.queue.at("status").at("currentOperation"), operation);
  EXPECT_EQ(scene.condition("StorageReady"), "True CapacityReady");
  EXPECT_EQ(scene.queue.at("status").at("readyBrokers"), 3);
}

TEST(Status, OP73_nothing_is_forgotten_without_a_status) {
  Scene scene;
  scene.settle();
  scene.set("image", "rq:2");
  for (int i = 0; i < 60; ++i) {
    const Json before = scene.queue.at("status");
    scene.pass();
    scene.run_pods();
    if (i % 2 == 0) scene.queue.as_object()["status"] = before;  // the operator died before it wrote it
  }
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
  EXPECT_EQ(scene.brokers.at(0).image, "rq:2");
}

TEST(Status, OP74_OP51_takes_one_Broker_away_and_waits_for_it_for_ever) {
  Scene scene;
  scene.nodes = 5;
  scene.settle();
  scene.nodes = 4;
  scene.pass();
  scene.wall.ns += 100'000 * kSecond;
  scene.pass();
  EXPECT_EQ(scene.phase(), "Draining");
  scene.answers["q-4"].drain->empty = true;
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"patch statefulsets/q", "patch persistentvolumeclaims/data-q-4"}));
  // The answer was lost: the next pass sees four Brokers, and leaves them.
  scene.run_pods();
  scene.settle();
  EXPECT_EQ(scene.object(kStatefulSets, "q").at("spec").at("replicas"), 4);
}

TEST(Status, OP15_a_drain_ends_when_a_new_Broker_goes) {
  Scene scene;
  scene.settle();
  scene.set("image", "rq:2");
  for (int i = 0; i < 10 && !(scene.done == Texts{"drain q-1"}); ++i) {
    scene.pass();
    scene.run_pods();
  }
  ASSERT_EQ(scene.done, Texts{"drain q-1"});
  scene.make_unready(2, "gone");
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"resume q-1"});
}

}  // namespace
}  // namespace rq::op
