// The Secret with the tokens, generated or given, and origins of the live feed.
#include <gtest/gtest.h>

#include "tests/operator/scene.h"

namespace rq::op {
namespace {

using Texts = std::vector<std::string>;

Json base64(std::string_view text) { return Json(to_json(to_base64(text))); }

TEST(Tokens, OP65_a_Secret_of_the_user_is_never_written) {
  Scene scene(R"({"registrySecretName":"mine"})");
  scene.settle();
  EXPECT_EQ(scene.message(), "Secret mine of spec.registrySecretName does not exist");
  EXPECT_TRUE(scene.objects.empty());
  const Json secret{{"metadata", {{"name", "mine"}, {"resourceVersion", "5"}}},
                    {"data", {{"admin-token", base64("one")}, {"registry-token", base64("two")}}}};
  scene.objects[{"secrets", "mine"}] = secret;
  scene.settle();
  EXPECT_EQ(scene.phase(), "ReconcileError");
  EXPECT_EQ(scene.message(), "Secret mine has no console-token");
  EXPECT_EQ(scene.objects.size(), 1U);
  EXPECT_EQ(scene.object(kSecrets, "mine"), secret);
}

TEST(Tokens, OP66_a_bad_token_stops_the_pass_and_ends_its_drain) {
  const struct {
    const char *token, *value, *message;
  } cases[] = {
      {"console-token", "token-a", "admin-token and console-token of Secret q-auth are equal: the tokens must differ"},
      {"registry-token", " \n", "Secret q-auth has no registry-token"},
      {"console-token", "\xef\xbb\xbftoken-a\r\n",
       "admin-token and console-token of Secret q-auth are equal: the tokens must differ"},
      {"admin-token", "\xff\xfe", "admin-token of Secret q-auth is not UTF-8 text; save it as UTF-8"},
      {"admin-token", "a b", "admin-token of Secret q-auth is not a valid token: it must be printable ASCII without spaces"},
  };
  for (const auto& [token, value, message] : cases) {
    Scene scene;
    begin_rollout(scene);
    scene.pass();
    ASSERT_EQ(scene.done.back(), "drain q-2");
    scene.object(kSecrets, "q-auth").at("data").as_object()[token] = base64(value);
    scene.pass();
    EXPECT_EQ(scene.phase(), "ReconcileError") << token;
    EXPECT_EQ(scene.message(), message);
    EXPECT_EQ(scene.done, Texts{"resume q-2"}) << token;
  }
}

TEST(Tokens, no_Broker_restarts_while_discovery_uses_the_previous_registry_token) {
  Scene scene;
  begin_rollout(scene);
  scene.answers.at("q-0").previous_token_in_use = true;
  scene.settle();
  EXPECT_EQ(scene.message(), "waiting for every discovery Pod to get the new registry token");
  EXPECT_EQ(scene.brokers.at(2).image, "rq:1");
  EXPECT_FALSE(scene.answers.at("q-2").drain->draining);
  scene.answers.at("q-0").previous_token_in_use = false;
  scene.pass();
  EXPECT_EQ(scene.done, Texts{"drain q-2"});
}

TEST(Tokens, discovery_has_both_Secrets_until_every_Broker_has_the_new_one) {
  Scene scene;
  scene.settle();
  scene.objects[{"secrets", "mine"}] = scene.object(kSecrets, "q-auth");
  const auto pod = [&] { return scene.object(kDeployments, "q-discovery").at_pointer("/spec/template"); };
  Json old_pod = pod();
  old_pod.as_object()["status"] = boost::json::parse(R"({"conditions":[{"type":"Ready","status":"True"}]})");
  scene.discoveries.push_back(old_pod);
  for (auto& [ordinal, broker] : scene.brokers) broker.secret = "q-auth";
  scene.set("registrySecretName", "mine");
  scene.settle();
  EXPECT_EQ(scene.message(), "waiting for every discovery Pod to get the new registry token");
  EXPECT_EQ(pod().at_pointer("/spec/volumes/0/secret/secretName"), "mine");
  EXPECT_EQ(pod().at_pointer("/spec/volumes/1/secret/secretName"), "q-auth");
  scene.discoveries.clear();
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(kube::list_at(pod(), {"spec", "volumes"}).size(), 1U);
}

TEST(Tokens, a_Broker_that_cannot_start_waits_for_discovery_unless_its_Secret_is_gone) {
  Scene scene;
  scene.settle();
  scene.objects[{"secrets", "mine"}] = scene.object(kSecrets, "q-auth");
  Json old_pod = scene.object(kDeployments, "q-discovery").at_pointer("/spec/template");
  old_pod.as_object()["status"] = boost::json::parse(R"({"conditions":[{"type":"Ready","status":"True"}]})");
  scene.discoveries.push_back(old_pod);
  for (auto& [ordinal, broker] : scene.brokers) broker.secret = "q-auth";
  scene.brokers.at(1).ready = false;
  scene.brokers.at(1).stuck = true;
  scene.answers.erase("q-1");
  scene.set("registrySecretName", "mine");
  scene.settle();
  EXPECT_EQ(scene.message(), "waiting for every discovery Pod to get the new registry token");
  scene.objects.erase({"secrets", "q-auth"});
  scene.pass();
  EXPECT_EQ(scene.done, (Texts{"apply configmaps/q-config", "apply statefulsets/q", "delete pods/q-1"}));
}

class Credentials : public testing::Test {
 protected:
  Credentials() {
    scene.objects[{"secrets", "tls"}] =
        Json{{"metadata", {{"name", "tls"}, {"resourceVersion", "5"}}},
             {"data", {{"tls.crt", base64("c")}, {"tls.key", base64("k")}, {"ca.crt", base64("a")}}}};
    scene.settle();
    scene.new_tokens = {"token-d", "token-e", "token-f"};
  }
  bool configures(std::string_view line) {
    return kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}).find(line) != line.npos;
  }
  Object& tokens(const std::string& name = "q-auth") { return scene.object(kSecrets, name).at("data").as_object(); }

  Scene scene{R"({"clientTlsSecretName":"tls","auth":{"addresses":["auth:80"]},"rollout":{"secretRevision":"Content"}})"};
};

TEST_F(Credentials, TLS_can_be_required_by_itself) {
  EXPECT_TRUE(configures("\nrequired = false\n"));
  scene.set("clientTls", Object{{"required", true}});
  scene.settle();
  EXPECT_TRUE(configures("\nrequired = true\n"));
  EXPECT_FALSE(configures("publish_token_file"));
  EXPECT_FALSE(tokens().contains("publish-token"));
}

TEST_F(Credentials, a_client_cannot_skip_its_certificate_by_not_using_TLS) {
  for (const auto& [policy, required] : {std::pair("request", false), {"require", true}, {"require-verify", true}}) {
    scene.set("clientTls", Object{{"clientAuth", policy}});
    scene.settle();
    ASSERT_EQ(scene.phase(), "Ready") << scene.message();
    EXPECT_EQ(configures("\nrequired = true\n"), required) << policy;
  }
}

TEST(PublishToken, is_used_only_where_the_Brokers_would_refuse_HTTP_producers_without_it) {
  const std::pair<const char*, bool> cases[] = {
      {R"("auth":{"addresses":["auth:80"]})", true},
      {R"("clientTls":{"clientAuth":"require"})", true},
      {R"("clientTls":{"clientAuth":"require-verify"})", true},
      {R"("clientTls":{"clientAuth":"request","required":true})", false},
      {R"("clientTls":{})", false},
  };
  for (const auto& [field, used] : cases) {
    Scene scene(fmt::format(
        R"({{"registrySecretName":"mine","clientTlsSecretName":"tls","rollout":{{"secretRevision":"Content"}},{}}})", field));
    const auto put = [&](const char* name, std::initializer_list<const char*> keys) {
      Object data;
      for (const char* key : keys) data[key] = base64(key);
      scene.objects[{"secrets", name}] = Json{{"metadata", {{"name", name}}}, {"data", std::move(data)}};
      scene.settle();
    };
    const auto names_token = [&] {
      return kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}).find("publish-token") !=
             std::string_view::npos;
    };
    put("tls", {"tls.crt", "tls.key", "ca.crt"});
    put("mine", {"admin-token", "registry-token", "console-token"});
    ASSERT_EQ(scene.phase(), "Ready") << scene.message();
    EXPECT_FALSE(names_token()) << field;
    const std::string pod = scene.brokers.at(0).uid;
    put("mine", {"admin-token", "registry-token", "console-token", "publish-token"});
    ASSERT_EQ(scene.phase(), "Ready") << scene.message();
    EXPECT_EQ(names_token(), used) << field;
    EXPECT_EQ(scene.brokers.at(0).uid != pod, used) << field;
  }
}

TEST_F(Credentials, an_optional_publish_token_must_open_nothing_else_either) {
  tokens()["publish-token"] = base64("token-a");
  scene.pass();
  EXPECT_EQ(scene.message(), "admin-token and publish-token of Secret q-auth are equal: the tokens must differ");
}

TEST_F(Credentials, the_switch_requires_TLS_and_a_publish_token_that_outlasts_it) {
  scene.queue.at("metadata").as_object()["annotations"] = Object{{"rustqueue.io/confirm-turn-off", "1"}};
  for (const bool on : {true, false, true}) {
    const std::string pod = scene.brokers.at(0).uid;
    scene.set("requireCredentials", on);
    scene.settle();
    ASSERT_EQ(scene.phase(), "Ready") << scene.message();
    EXPECT_NE(scene.brokers.at(0).uid, pod);
    EXPECT_EQ(configures("\nrequired = true\n"), on);
    EXPECT_TRUE(configures("\npublish_token_file = \"/run/secrets/rustqueue/publish-token\"\n"));
    EXPECT_EQ(tokens().at("publish-token"), base64("token-d"));
    EXPECT_EQ(tokens().at("admin-token"), base64("token-a"));
    scene.new_tokens = {"token-g", "token-h", "token-i"};
  }
}

TEST_F(Credentials, a_Secret_of_the_user_needs_a_publish_token_that_opens_nothing_else) {
  scene.objects[{"secrets", "mine"}] = scene.object(kSecrets, "q-auth");
  scene.set("registrySecretName", "mine");
  scene.set("requireCredentials", true);
  scene.pass();
  EXPECT_EQ(scene.message(), "Secret mine has no publish-token");
  EXPECT_EQ(scene.done, Texts{});
  tokens("mine")["publish-token"] = base64("token-a");
  scene.pass();
  EXPECT_EQ(scene.message(), "admin-token and publish-token of Secret mine are equal: the tokens must differ");
  tokens("mine")["publish-token"] = base64("own");
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready") << scene.message();
}

TEST(Origins, OP45_are_refused_by_name_or_known_to_Brokers_and_discovery) {
  const auto feed = [](Array origins) { return Object{{"enabled", true}, {"allowedOrigins", std::move(origins)}}; };
  for (const char* bad : {"*", "https://a/b", "ftp://x", "https://a,b"}) {
    Scene scene;
    scene.set("websocket", feed({"https://a:8443", bad}));
    scene.settle();
    EXPECT_EQ(scene.phase(), "ReconcileError") << bad;
    EXPECT_NE(scene.message().find(fmt::format("has \"{}\"", bad)), std::string::npos) << scene.message();
    EXPECT_TRUE(scene.objects.empty()) << bad;
  }
  Scene scene;
  scene.set("websocket", feed({"https://a:8443", "http://b"}));
  scene.settle();
  ASSERT_EQ(scene.phase(), "Ready") << scene.message();
  const std::string config(kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}));
  EXPECT_NE(config.find("\nallowed_origins = [\"https://a:8443\", \"http://b\"]\n"), std::string::npos) << config;
  std::string told;
  const Json& pod = scene.object(kDeployments, "q-discovery").at("spec").at("template").at("spec");
  for (const Json& item : kube::list_at(pod.at("containers").at(0), {"env"}))
    if (kube::text_at(item, {"name"}) == "RUSTQUEUE_WEBSOCKET_ALLOWED_ORIGINS") told = kube::text_at(item, {"value"});
  EXPECT_EQ(told, "https://a:8443,http://b");
}

}  // namespace
}  // namespace rq::op
