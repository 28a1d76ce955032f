// A spec that turns a protection off waits for a confirmation, however it has reached the API server.
#include "core/operator/objects/protections.h"

#include "tests/operator/incident.h"

namespace rq::op {
namespace {

constexpr std::string_view kSecured = R"({"requireCredentials":true,"clientTlsSecretName":"tls","usersSecretName":"users"})";
constexpr std::string_view kReset = R"({"requireCredentials":null,"clientTlsSecretName":null,"usersSecretName":null})";

class Protections : public Incident {
 protected:
  void install_with(std::string_view spec) {
    put("Secret", R"({"metadata":{"name":"tls"},"stringData":{"tls.crt":"c","tls.key":"k","ca.crt":"a"}})");
    put("Secret", R"({"metadata":{"name":"users"},"stringData":{"users.toml":"users = []"}})");
    install(fmt::format(R"(,"maxBrokers":2,{})", spec.substr(1, spec.size() - 2)));
  }
  bool holds() {
    world.run_for(15 * kSecond);
    return status("phase") + " " + condition("Stalled") == "ReconcileError TurnOffNotConfirmed";
  }
  bool holds_for(std::string_view fields) {
    return holds() && status("message").starts_with(fmt::format("this spec turns off {}, so", fields));
  }
  bool has_users(std::string_view pod) {
    const auto* running = k8s.program<broker::Broker>(pod);
    return running != nullptr && running->config().security.users_file && running->config().security.tls.required;
  }
};

TEST_F(Protections, an_upgrade_that_resets_the_values_changes_nothing_until_it_is_confirmed) {
  install_with(kSecured);
  asks.clear();
  change(R"({"image":"rq:2","requireCredentials":null,"clientTlsSecretName":null,"usersSecretName":null})");
  ASSERT_TRUE(holds()) << story();
  EXPECT_EQ(
      status("message"),
      "this spec turns off spec.requireCredentials, spec.clientTlsSecretName, spec.clientTls.required, spec.usersSecretName, "
      "so the operator does not apply it. Restore the spec, or confirm the change with the chart's queue.confirmTurnOff=2, "
      "or with: kubectl annotate --overwrite -n default rustqueue/q rustqueue.io/confirm-turn-off=2");
  for (const std::string& ask : asks)
    EXPECT_TRUE(ask.starts_with("GET ") || ask.starts_with("POST Event") || ask == "PATCH RustQueue q") << ask;

  // Neither Broker needs the operator to start again.
  k8s.crash("q-0");
  remove("Pod", "q-1");
  world.run_for(120 * kSecond);
  EXPECT_TRUE(has_users("q-0") && has_users("q-1"));
  EXPECT_TRUE(warnings("ProtectionTurnedOff").empty());

  confirm_turn_off();
  ASSERT_TRUE(settles()) << story();
  EXPECT_FALSE(has_users("q-0") || has_users("q-1"));
  EXPECT_EQ(image("q-0"), "rq:2");
  EXPECT_EQ(warnings("ProtectionTurnedOff").size(), 1U);
  change(R"({"maxTopics":7})");
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Protections, restoring_the_spec_ends_the_wait_and_restarts_nothing) {
  install_with(kSecured);
  const std::string before = uid("Pod", "q-0") + uid("Pod", "q-1");
  change(kReset);
  ASSERT_TRUE(holds()) << story();
  change(kSecured);
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(uid("Pod", "q-0") + uid("Pod", "q-1"), before);
}

TEST_F(Protections, a_confirmation_that_stays_behind_confirms_no_later_change) {
  install_with(kSecured);
  change(kReset);
  confirm_turn_off();
  ASSERT_TRUE(settles()) << story();
  change(kSecured);
  ASSERT_TRUE(settles()) << story();
  change(kReset);
  EXPECT_TRUE(holds()) << story();
}

TEST_F(Protections, each_one_is_named_by_itself) {
  install_with(R"({"requireCredentials":true,"clientTlsSecretName":"tls","clientTls":{"clientAuth":"require-verify"},
                   "auth":{"addresses":["auth:80"]},"networkPolicy":{"allowedFrom":[{"podSelector":{"matchLabels":{"a":"b"}}}]}})");
  const std::pair<const char*, const char*> steps[] = {
      {R"({"networkPolicy":{"allowedFrom":null}})", "spec.networkPolicy.allowedFrom"},
      {R"({"auth":null})", "spec.auth.addresses"},
      {R"({"requireCredentials":false})", "spec.requireCredentials"},
      {R"({"clientTls":{"clientAuth":"require"}})", "spec.clientTls.clientAuth"},
      {R"({"clientTls":null})", "spec.clientTls.required"},
      {R"({"clientTlsSecretName":null})", "spec.clientTlsSecretName"},
  };
  for (const auto& [patch, field] : steps) {
    change(patch);
    ASSERT_TRUE(holds_for(field)) << story();
    confirm_turn_off();
    ASSERT_TRUE(settles()) << story();
  }
}

TEST_F(Protections, the_Brokers_keep_their_Topics_until_an_empty_list_is_confirmed) {
  const auto file = [&] { return std::string(kube::text_at(*k8s.find("ConfigMap", "q-config"), {"data", "topics.toml"})); };
  install_with(R"({"topics":[{"name":"orders"},{"name":"mail"}]})");
  change(R"({"topics":[{"name":"orders"}]})");
  ASSERT_TRUE(settles()) << story();
  change(R"({"image":"rq:2","topics":null})");
  ASSERT_TRUE(holds_for("spec.topics")) << story();
  // An older operator has not recorded this protection.
  merge("StatefulSet", "q", fmt::format(R"({{"metadata":{{"annotations":{{"{}":null}}}}}})", kProtectionsAnnotation));
  ASSERT_TRUE(holds_for("spec.topics")) << story();
  EXPECT_TRUE(file().contains("orders"));
  confirm_turn_off();
  ASSERT_TRUE(settles()) << story();
  EXPECT_FALSE(file().contains("orders"));
  change(R"({"maxTopics":7})");
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Protections, deleting_the_configuration_is_no_way_around_the_confirmation) {
  install_with(R"({"auth":{"addresses":["auth:80"]}})");
  change(R"({"auth":null})");
  remove("ConfigMap", "q-config");
  EXPECT_TRUE(holds_for("spec.auth.addresses")) << story();
  EXPECT_EQ(k8s.find("ConfigMap", "q-config"), nullptr);
}

TEST_F(Protections, without_their_record_they_are_found_in_the_configuration) {
  install_with(kSecured);
  operators.at("op-1")->kill();
  merge("StatefulSet", "q", fmt::format(R"({{"metadata":{{"annotations":{{"{}":null}}}}}})", kProtectionsAnnotation));
  change(kReset);
  operators.at("op-1")->boot();
  ASSERT_TRUE(stalls("TurnOffNotConfirmed", 120)) << story();
  EXPECT_TRUE(holds_for("spec.clientTlsSecretName, spec.clientTls.required, spec.usersSecretName")) << story();
}

}  // namespace
}  // namespace rq::op
