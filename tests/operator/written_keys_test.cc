// spec.brokerConfig, from the object to the running Brokers.
#include "core/config/config_keys.h"
#include "core/operator/pass/broker_config.h"
#include "sim/plants/planted.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

class WrittenKeys : public Incident {
 protected:
  std::string value_on(const char* pod, std::string_view key) {
    const auto* running = k8s.program<broker::Broker>(pod);
    return running == nullptr ? "" : broker::config_value_text(running->config(), key);
  }
  std::string uids() const { return uid("Pod", "q-0") + uid("Pod", "q-1") + uid("Pod", "q-2"); }
  void set_keys(std::string_view keys) { change(fmt::format(R"({{"brokerConfig":{{{}}}}})", keys)); }

  // Changes a key while the operator and a Broker crash. Returns whether each Broker had it when the condition said so.
  bool condition_is_truthful() {
    install();
    set_keys(R"("queue.max_defer_ms":"3d")");
    const auto applied = [&] { return condition("BrokerConfigApplied") == "InForce"; };
    for (int crash = 1; crash <= 3 && !world.run_until(applied, kSecond * 4 * crash); ++crash) {
      operators.at("op-1")->kill();
      operators.at("op-1")->boot();
      k8s.crash(fmt::format("q-{}", crash - 1));
    }
    EXPECT_TRUE(world.run_until(applied, 600 * kSecond)) << story();
    for (const char* pod : {"q-0", "q-1", "q-2"})
      if (value_on(pod, "queue.max_defer_ms") != "259200000") return false;
    return true;
  }

  sim::Planted bugs;
};

TEST_F(WrittenKeys, a_key_is_in_force_when_the_condition_says_so) { EXPECT_TRUE(condition_is_truthful()); }

TEST_F(WrittenKeys, a_condition_that_follows_the_spec_is_caught) {
  bugs.set({"trust_the_written_keys"});
  EXPECT_FALSE(condition_is_truthful());
}

TEST_F(WrittenKeys, every_key_that_the_operator_does_not_own_reaches_the_Broker) {
  Object keys{{"log_format", "json"},
              {"storage.barrier", "fdatasync"},
              {"queue.dead_letter_suffix", ".dead"},
              {"metrics.statsd_address", "127.0.0.1:8125"},
              {"metrics.statsd_prefix", ""},
              {"metrics.latency_quantiles", "0.5"},
              {"network.nsqlookupd_tcp_addresses", "127.0.0.1:4160"}};
  broker::Config defaults;
  for (const broker::ConfigKey& key : broker::config_table()) {
    const broker::ConfigSlot slot = key.slot(defaults);
    std::string other;
    if (const auto* number = std::get_if<std::uint64_t*>(&slot)) other = std::to_string(**number + 1);
    if (const auto* flag = std::get_if<bool*>(&slot)) other = **flag ? "false" : "true";
    Spec spec = read_spec(boost::json::parse(R"({"spec":{"image":"rq:1"}})"));
    spec.broker_config[to_json(key.name)] = to_json(other);
    if (read_broker_config(spec, 1).defect.find("belongs to the operator") == std::string::npos)
      keys.emplace(to_json(key.name), to_json(other));
  }
  EXPECT_GE(keys.size(), 55u);
  keys.erase("storage.journal_bytes");  // Simulated Pods have their own.
  install(R"(,"brokerConfig":)" + boost::json::serialize(keys));
  for (const auto& member : keys) {
    const std::string actual = value_on("q-1", from_json(member.key())), wanted(kube::text_at(member.value(), {}));
    EXPECT_TRUE(actual == wanted || actual == "[\"" + wanted + "\"]") << member.key() << " is " << actual;
  }
  EXPECT_EQ(kube::number_at(*k8s.find("Pod", "q-1"), {"spec", "terminationGracePeriodSeconds"}), 46);
  expect_no_writes();
}

TEST_F(WrittenKeys, a_wrong_key_is_named_before_any_Pod_is_touched) {
  install(R"(,"podTemplate":{"broker":{"env":[{"name":"RUSTQUEUE_IO_THREADS","value":"0"}]}})");
  EXPECT_EQ(condition("BrokerConfigApplied"), "");
  const std::string before = uids();
  const std::pair<const char*, const char*> cases[] = {
      {"queue.max_defer", "1"},           {"queue.max_defer_ms", "soon"},
      {"limits.max_connections", "0"},    {"queue.message_timeout_ms", "1h"},
      {"queue.max_topics", "5"},          {"limits.auth_timeout_ms", "5"},
      {"storage.feature_level", "3"},     {"node.hostname", "a"},
      {"security.tls.required", "false"}, {"websocket.enabled", "true"},
      {"network.tcp_address", ":1"},      {"network.advertised_tcp_port", "1"},
      {"storage.nsqd_data_path", "/a"},   {"queue.topics_file", "/a"},
      {"network.io_threads", "1"},        {"metrics.statsd_prefix", "$(POD_NAME)"},
      {"queue.max_defer_ms", "6M"}};
  for (const auto& [key, value] : cases) {
    set_keys(fmt::format(R"("{}":"{}")", key, value));
    EXPECT_TRUE(says(key)) << story();
    EXPECT_EQ(condition("Stalled"), "InvalidSpec") << key;
    EXPECT_EQ(condition("BrokerConfigApplied"), "Invalid") << key;
    change(R"({"brokerConfig":null})");
    ASSERT_TRUE(settles()) << story();
  }
  EXPECT_EQ(uids(), before);
}

TEST_F(WrittenKeys, a_setting_that_a_program_would_refuse_holds_the_rollout) {
  install();
  const std::string before = uids();
  const auto with_variable = [](const char* component, const char* name, const char* rest) {
    return fmt::format(R"({{"podTemplate":{{"{}":{{"env":[{{"name":"RUSTQUEUE_{}",{}}}]}}}}}})", component, name, rest);
  };
  const std::pair<std::string, const char*> cases[] = {
      {with_variable("broker", "MAX_DEFER_MS", R"("value":"1")"),
       "spec.podTemplate.broker.env: unknown variable RUSTQUEUE_MAX_DEFER_MS; did you mean RUSTQUEUE_QUEUE_MAX_DEFER_MS?"},
      {with_variable("broker", "ADMIN_TOKEN", R"("valueFrom":{"secretKeyRef":{"name":"q-auth","key":"admin-token"}})"),
       "unknown variable RUSTQUEUE_ADMIN_TOKEN"},
      {with_variable("broker", "MESSAGE_RETENTION_SECONDS", R"("value":"6M")"), "months or minutes"},
      {with_variable("broker", "SECURITY_CONSOLE_ERRORS", R"("value":"true")"), "security.console_errors has no effect"},
      {with_variable("broker", "IO_THREADS", R"("value":"many")"), "must be an integer"},
      {with_variable("broker", "IO_THREADS", R"("value":"999")"), "network.io_threads must be at most"},
      {with_variable("proxy", "PROXY_MAX_CONNECTION", R"("value":"1")"), "spec.podTemplate.proxy.env: unknown variable"},
      {with_variable("gateway", "PROXY_SHUTDOWN_GRACE_SECONDS", R"("value":"1M")"), "spec.podTemplate.gateway.env: "},
      {with_variable("discovery", "REGISTRY_TOKEN", R"("value":"x")"), "spec.podTemplate.discovery.env: unknown variable"},
      {R"({"topics":[{"name":"orders","ttlSeconds":"1M"}]})", R"(spec.topics[0] "orders": ttlSeconds: "1M" could mean)"},
  };
  for (const auto& [patch, words] : cases) {
    change(patch);
    EXPECT_TRUE(says(words)) << story();
    EXPECT_EQ(condition("Stalled"), "InvalidSpec") << patch;
    EXPECT_TRUE(condition("Stalled", "message").contains(words)) << patch;
    world.run_for(30 * kSecond);
    change(R"({"podTemplate":null,"topics":null})");
    ASSERT_TRUE(settles()) << story();
  }
  EXPECT_EQ(uids(), before);
}

TEST(ExtraVariables, what_only_the_kubelet_knows_and_what_others_read_holds_nothing) {
  const Json queue = boost::json::parse(R"({"spec":{"image":"rq:1","podTemplate":{"broker":{"env":[
      {"name":"RUSTQUEUE_QUEUE_MESSAGE_TIMEOUT_MS","value":"2h"},
      {"name":"RUSTQUEUE_QUEUE_MAX_MESSAGE_TIMEOUT_MS","valueFrom":{"configMapKeyRef":{"name":"tuning","key":"timeout"}}},
      {"name":"RUSTQUEUE_URL","value":"http://q"},{"name":"RUSTQUEUE_VERSION","value":"1"},{"name":"TZ","value":"UTC"}]}}}})");
  EXPECT_EQ(defect_of_extra_variables(read_spec(queue), 1), "");
}

TEST_F(WrittenKeys, another_spelling_restarts_nothing_and_a_removal_restores_the_default) {
  install(R"(,"brokerConfig":{"queue.max_defer_ms":360000})");
  const std::string before = uids();
  set_keys(R"("queue.max_defer_ms":"6m")");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(uids(), before);
  change(R"({"brokerConfig":null})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(value_on("q-0", "queue.max_defer_ms"), "3600000");
}

TEST_F(WrittenKeys, reach_the_Brokers_as_variables_with_plain_numbers) {
  const Json queue = boost::json::parse(R"({"spec":{"image":"rq:1","brokerConfig":{"queue.message_retention_seconds":"1h"}}})");
  const BrokerConfig config = read_broker_config(read_spec(queue), 1);
  EXPECT_EQ(boost::json::serialize(config.variables), R"([{"name":"RUSTQUEUE_MESSAGE_RETENTION_SECONDS","value":"3600"}])");
}

}  // namespace
}  // namespace rq::op
