// spec.usersSecretName and spec.proxyTlsSecretName, from the Secrets to the running Pods.
#include "core/base/json_writer.h"
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

class UsersOnPods : public Incident {
 protected:
  static constexpr std::string_view kWithUsers = R"(,"usersSecretName":"users")";

  UsersOnPods() {
    k8s.images().add("rq:plain", {.capabilities = Object{{"users_file_v1", nullptr}}});
    put_secret("users", R"("users.toml":"users = []")");
  }
  void put_secret(std::string_view name, std::string_view data) {
    put("Secret",
        fmt::format(R"({{"apiVersion":"v1","kind":"Secret","metadata":{{"name":"{}"}},"stringData":{{{}}}}})", name, data));
  }
  void save(std::string_view text) { merge("Secret", "users", R"({"stringData":{"users.toml":)" + json_quoted(text) + "}}"); }
  bool admits(std::string_view pod) {
    const auto client = connect(pod);
    client->send(std::string("AUTH\n\0\0\0\x01s", 10));
    return client->answer().payload.starts_with('{');
  }
  bool has_key() const {
    return kube::text_at(*k8s.find("ConfigMap", "q-config"), {"data", "rustqueue.toml"}).find("users_file") != std::string::npos;
  }
  std::string uids() const { return uid("Pod", "q-0") + uid("Pod", "q-1") + uid("Pod", "q-2"); }
  bool disrupts_within_a_minute() {
    const auto is_out = [&](const char* pod) {
      const auto* running = k8s.program<broker::Broker>(pod);
      return running == nullptr || running->draining();
    };
    return world.run_until([&] { return is_out("q-0") || is_out("q-1") || is_out("q-2"); }, 60 * kSecond);
  }
};

TEST_F(UsersOnPods, a_new_user_arrives_and_restarts_nothing) {
  install(kWithUsers);
  EXPECT_FALSE(admits("q-0"));
  const std::string before = uids();
  save(users::file_text({{.name = "app", .secrets = {users::digest_of("s")}, .publish = {"t"}}}));
  ASSERT_TRUE(world.run_until([&] { return condition("UsersApplied") == "Pending"; }, 20 * kSecond));
  const auto is_nudged = [&](const char* pod) { return !pod_of(*k8s.find("Pod", pod)).users_mark.empty(); };
  EXPECT_TRUE(is_nudged("q-0") || is_nudged("q-1") || is_nudged("q-2"));
  ASSERT_TRUE(world.run_until([&] { return condition("UsersApplied") == "InForce"; }, 150 * kSecond));
  EXPECT_TRUE(admits("q-0") && admits("q-1") && admits("q-2"));
  expect_no_writes();
  EXPECT_EQ(uids(), before);
}

TEST_F(UsersOnPods, an_invalid_Secret_holds_back_the_key_and_every_replacement) {
  install();
  for (const char* spec : {R"({"usersSecretName":"users"})", R"({"image":"rq:2"})"}) {
    const bool had_key = has_key();
    save("hunter2");
    world.run_for(kSecond);
    change(spec);
    EXPECT_FALSE(disrupts_within_a_minute());
    EXPECT_EQ(has_key(), had_key);
    EXPECT_EQ(condition("Stalled"), "InvalidUsers");
    EXPECT_TRUE(says("has an invalid users.toml: line 1")) << story();
    EXPECT_EQ(boost::json::serialize(*k8s.find("RustQueue", "q")).find("hunter2"), std::string::npos);
    save("users = []");
    ASSERT_TRUE(settles()) << story();
    EXPECT_EQ(condition("UsersApplied"), "InForce");
  }
}

TEST_F(UsersOnPods, an_image_without_the_capability_is_refused_before_any_drain) {
  install(kWithUsers);
  change(R"({"rollout":{"rollbackToImage":"rq:plain"}})");
  EXPECT_FALSE(disrupts_within_a_minute());
  EXPECT_EQ(story(), "PreflightBlocked: image rq:plain is incompatible: it knows no users file, but spec.usersSecretName is set");
}

TEST_F(UsersOnPods, a_lost_ConfigMap_does_not_bring_the_key_to_an_image_without_the_capability) {
  install();
  change(R"({"image":"rq:plain","usersSecretName":"users"})");
  ASSERT_TRUE(reaches("PreflightBlocked", 60)) << story();
  remove("ConfigMap", "q-config");
  world.run_for(30 * kSecond);
  EXPECT_EQ(uid("ConfigMap", "q-config"), "");
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_TRUE(has_key());
}

class UsersScene : public testing::Test {
 protected:
  void put_secret(const std::string& name, std::initializer_list<std::pair<const char*, const char*>> files) {
    Object data;
    for (const auto& [key, text] : files) data[key] = to_json(to_base64(text));
    scene.objects[{"secrets", name}] = Object{
        {"metadata", Object{{"name", to_json(name)}, {"resourceVersion", fmt::format("{}", ++scene.uids)}}}, {"data", data}};
  }
  void SetUp() override {
    put_secret("users", {{"users.toml", "users = []"}});
    put_secret("of-brokers", {{"tls.crt", "c"}, {"tls.key", "k"}});
    scene.settle();
  }

  Scene scene{R"({"clientTlsSecretName":"of-brokers"})"};
};

TEST_F(UsersScene, the_key_waits_until_the_running_Brokers_know_it) {
  scene.ability.insert(1, R"("users_file_v1":true,)");
  scene.set("usersSecretName", "users");
  scene.set("requireCredentials", true);
  scene.new_tokens = {"token-d"};
  const Json before = scene.object(kube::kConfigMaps, "q-config");
  scene.settle();
  EXPECT_TRUE(scene.message().ends_with("Roll out the new image first, then change the spec")) << scene.message();
  EXPECT_EQ(scene.object(kube::kConfigMaps, "q-config"), before);
  for (auto& [pod, answer] : scene.answers) answer.binary.users_file = true;
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST_F(UsersScene, the_proxy_gets_only_a_key_of_its_own_and_a_renewal_writes_nothing) {
  const std::string broker = scene.brokers.at(0).uid;
  scene.set("proxyTlsSecretName", "of-proxy");
  put_secret("of-proxy", {{"tls.crt", "c"}, {"tls.key", "k\n"}, {"ca.crt", "a"}});
  scene.pass();
  EXPECT_NE(scene.message().find("has the Brokers' private key"), std::string::npos) << scene.message();
  EXPECT_EQ(scene.writes(), 0u);
  put_secret("of-proxy", {{"tls.crt", "c"}, {"tls.key", "own"}, {"ca.crt", "a"}});
  scene.settle();
  const std::string proxies = boost::json::serialize(scene.object(kDaemonSets, "q-proxy"));
  for (const char* part : {"of-proxy", "_TLS_CERT_FILE", "_TLS_KEY_FILE", "_BROKER_CA_FILE", "_HTTPS_ADDRESS"})
    EXPECT_NE(proxies.find(part), std::string::npos) << part;
  EXPECT_EQ(proxies.find("of-brokers"), std::string::npos);
  EXPECT_EQ(scene.brokers.at(0).uid, broker);
  put_secret("of-proxy", {{"tls.crt", "d"}, {"tls.key", "renewed"}, {"ca.crt", "a"}});
  scene.pass();
  EXPECT_EQ(scene.writes(), 0u);
}

}  // namespace
}  // namespace rq::op
