// The condition Degraded, and what a silent Broker does to the phase and the operation.
#include "sim/cluster/held_fault.h"
#include "tests/operator/incident.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

class Degradation : public Incident {
 protected:
  void install_on_network(std::string_view more = "") {
    add_network_class();
    install(fmt::format(R"(,"storageClassName":"network","minBrokers":3,"maxBrokers":3{})", more));
  }
  bool degrades(std::string_view reason, std::int64_t seconds) {
    return world.run_until([&] { return condition("Degraded") == reason; }, seconds * kSecond);
  }
  Json operation() const { return k8s.find("RustQueue", "q")->at("status").at("currentOperation"); }
  // The phases of the next minutes, with a mark on those that are Degraded.
  std::set<std::string> phases_until_ready() {
    std::set<std::string> out;
    EXPECT_TRUE(world.run_until([&] { return status("phase") != "Ready"; }, 60 * kSecond));
    const auto note = [&] {
      out.insert(status("phase") + (condition("Degraded", "status") == "True" ? "!" : ""));
      return status("phase") == "Ready";
    };
    EXPECT_TRUE(world.run_until(note, 600 * kSecond)) << story();
    return out;
  }
};

TEST_F(Degradation, a_deleted_Node_costs_one_Broker_and_opens_no_operation) {
  install_on_network();
  const Json before = operation();
  const std::string node = node_of("q-0");
  k8s.lose_node(node, sim::Kubelet::Loss::power);
  ASSERT_TRUE(degrades("BrokerUnavailable", 30)) << story();
  world.run_for(60 * kSecond);
  EXPECT_EQ(condition("Degraded", "message"), "q-0 is not responding: its Node " + node + " is gone or not ready");
  k8s.remove_node(node);
  world.run_for(1'200 * kSecond);
  EXPECT_EQ(status("phase") + " " + condition("Degraded"), "Preflight BrokerUnavailable");
  EXPECT_TRUE(k8s.ready("q-1") && k8s.ready("q-2"));
  EXPECT_EQ(operation(), before);
  add_labelled_node("n4");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("Degraded", "status"), "False");
  EXPECT_EQ(operation(), before);
}

TEST_F(Degradation, an_evicted_Broker_and_a_lost_probe_open_no_operation) {
  install_on_network();
  const Json before = operation();
  cordon(node_of("q-1"), true);
  remove("Pod", "q-1");
  for (const auto& pod : k8s.store().all(sim::kind_named("Pod")))
    if (kube::name_of(*pod).starts_with("q-preflight-")) remove("Pod", kube::name_of(*pod));
  world.run_for(120 * kSecond);
  EXPECT_EQ(condition("Degraded"), "BrokerUnavailable");
  EXPECT_EQ(operation(), before);
}

TEST_F(Degradation, a_rollout_stays_Rolling_and_a_scale_up_is_no_harm) {
  install(R"(,"maxBrokers":2)");
  change(R"({"maxTopics":77})");
  EXPECT_EQ(phases_until_ready(), (std::set<std::string>{"Ready", "Rolling"}));
  for (const char* count : {R"({"maxBrokers":3})", R"({"maxBrokers":2})", R"({"maxBrokers":3})"}) {
    change(count);
    for (const std::string& phase : phases_until_ready()) EXPECT_FALSE(phase.ends_with('!')) << count << phase;
  }
}

TEST_F(Degradation, a_replaced_Broker_that_cannot_start_is_harm_and_its_rollout_times_out) {
  k8s.images().add("rq:useless", {.fault = sim::Image::Fault::no_use});
  install();
  change(R"({"image":"rq:useless"})");
  ASSERT_TRUE(degrades("BrokerUnavailable", 120)) << story();
  EXPECT_TRUE(story().starts_with("Rolling: q-2 is not responding")) << story();
  EXPECT_TRUE(reaches("RolloutFailed", 600)) << story();
}

TEST_F(Degradation, a_Broker_that_never_ran_is_not_down) {
  install();
  change(R"({"minBrokers":4})");
  ASSERT_TRUE(stalls("BrokerUnavailable", 300)) << story();
  EXPECT_EQ(condition("Degraded", "status"), "False");
}

TEST_F(Degradation, a_loss_is_reported_while_reconciliation_is_paused) {
  install();
  merge("RustQueue", "q", R"({"metadata":{"annotations":{"rustqueue.io/pause-reconciliation":"true"}}})");
  k8s.lose_node(node_of("q-0"), sim::Kubelet::Loss::power);
  EXPECT_TRUE(degrades("BrokerUnavailable", 30)) << story();
}

TEST_F(Degradation, a_certificate_without_the_names_counts_only_while_the_proxy_ends_TLS) {
  for (const char* name : {"of-brokers", "of-proxy"})
    put("Secret", fmt::format(R"({{"metadata":{{"name":"{0}"}},"stringData":{{"tls.crt":"c","tls.key":"{0}"}}}})", name));
  install(R"(,"clientTlsSecretName":"of-brokers")");
  auto& certificate = k8s.process("q-1")->process().tls.certificate = sim::cluster::good_certificate();
  certificate->has_names = false;
  EXPECT_FALSE(degrades("CertificateLacksName", 30));
  change(R"({"proxyTlsSecretName":"of-proxy"})");
  ASSERT_TRUE(degrades("CertificateLacksName", 30)) << story();
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(condition("Ready", "status") + condition("Stalled", "status"), "TrueFalse");
  EXPECT_EQ(boost::json::serialize(*k8s.find("DaemonSet", "q-proxy")).find("BROKER_CA_FILE"), std::string::npos);
}

TEST_F(Degradation, a_Broker_at_its_limit_of_connections_admits_nobody) {
  install(R"(,"maxBrokers":1,"brokerConfig":{"limits.max_connections":2})");
  std::vector<std::unique_ptr<sim::Client>> leaked(6);
  for (auto& client : leaked) client = connect("q-0");
  EXPECT_TRUE(degrades("AdmitsNobody", 20)) << story();
  EXPECT_EQ(status("phase"), "Ready");
}

TEST_F(Degradation, denied_credentials_are_no_harm) {
  put("Secret", R"({"metadata":{"name":"users"},"stringData":{"users.toml":"users = []"}})");
  install(R"(,"maxBrokers":1,"usersSecretName":"users")");
  for (int i = 0; i < 3; ++i) {
    const auto client = connect("q-0");
    client->send(std::string("AUTH\n\0\0\0\x01s", 10));
    EXPECT_TRUE(client->wait_closed());
  }
  EXPECT_FALSE(degrades("AdmitsNobody", 30));
  EXPECT_EQ(k8s.program<broker::Broker>("q-0")->access_state().refused_in_a_row, 3u);
}

class FullCluster : public Degradation {
 protected:
  void fill(bool full) {
    for (const char* claim : {"data-q-0", "data-q-1", "data-q-2"}) k8s.disk(claim)->claims_full = full;
  }
  void install_and_fill() {
    install(R"(,"rollout":{"timeoutSeconds":120})");
    before = operation();
    fill(true);
    world.run_for(30 * kSecond);
  }
  Json before;
};

TEST_F(FullCluster, is_Degraded_and_opens_no_rollout) {
  install_and_fill();
  world.run_for(300 * kSecond);
  EXPECT_EQ(status("phase") + " " + condition("Degraded"), "Preflight DiskPressure");
  for (const char* pod : {"q-0", "q-1", "q-2"}) EXPECT_NE(condition("Degraded", "message").find(pod), std::string::npos);
  EXPECT_EQ(condition("Stalled"), "BrokerUnavailable");
  EXPECT_FALSE(warnings("Preflight").empty());
  fill(false);
  // Degraded ends with the pressure, and the phase when the kubelets have noticed.
  EXPECT_EQ(phases_until_ready(), (std::set<std::string>{"Preflight!", "Preflight", "Ready"}));
  EXPECT_EQ(operation(), before);
}

TEST_F(FullCluster, opens_no_rollout_when_a_Broker_restarts) {
  install_and_fill();
  remove("Pod", "q-1");
  world.run_for(300 * kSecond);
  EXPECT_EQ(status("phase") + " " + condition("Degraded"), "Preflight DiskPressure");
  EXPECT_EQ(operation(), before);
}

TEST_F(FullCluster, grows_its_volumes_and_adds_a_Broker) {
  install_and_fill();
  add_labelled_node("n4");
  ASSERT_TRUE(world.run_until([&] { return k8s.ready("q-3"); }, 120 * kSecond)) << story();
  publish("q-3", "orders");
  change(R"({"storageSize":"200Gi"})");
  ASSERT_TRUE(reaches("StorageResizing", 30)) << story();
  ASSERT_TRUE(reaches("Preflight", 120)) << story();
  EXPECT_EQ(condition("StorageReady", "status"), "True");
  EXPECT_EQ(k8s.disk("data-q-0")->capacity, 200ULL << 30);
}

TEST_F(FullCluster, still_rolls_out_and_fails_in_its_time) {
  install_and_fill();
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(reaches("RolloutFailed", 300)) << story();
  EXPECT_EQ(image("q-2") + " " + image("q-1"), "rq:2 rq:1");
}

TEST_F(Degradation, a_full_Broker_counts_only_outside_its_maintenance) {
  install();
  change(R"({"maintenance":{"broker":"q-1"}})");
  ASSERT_TRUE(reaches("Maintenance", 30)) << story();
  k8s.disk("data-q-1")->claims_full = true;
  EXPECT_FALSE(degrades("DiskPressure", 60));
  change(R"({"maintenance":null})");
  ASSERT_TRUE(degrades("DiskPressure", 30)) << story();
  world.run_for(900 * kSecond);
  EXPECT_EQ(status("phase"), "Preflight");
}

TEST_F(Degradation, a_hung_disk_opens_no_rollout) {
  install();
  const Json before = operation();
  k8s.disk("data-q-0")->faults = {.stall = 1024, .stall_ns_max = 900 * kSecond};
  const auto producer = connect("q-0");
  producer->pub("t", "m");
  ASSERT_TRUE(degrades("StorageStalled", 15)) << story();
  world.run_for(800 * kSecond);
  EXPECT_EQ(status("phase") + " " + condition("Degraded"), "Preflight StorageStalled");
  k8s.disk("data-q-0")->faults.stall = 0;
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(operation(), before);
}

TEST(DegradedScene, a_Broker_that_rejects_the_token_is_not_down) {
  Scene scene;
  scene.settle();
  scene.answers.at("q-1").trouble = "it rejected the token (HTTP 401)";
  scene.answers.at("q-1").rejects_token = true;
  EXPECT_FALSE(scene.pass().down->at("q-1"));
  EXPECT_EQ(scene.condition("Degraded"), "False Preflight");
}

TEST(DegradedScene, a_maintenance_that_has_ended_beside_a_silent_Broker_does_not_count_for_the_next) {
  Scene scene;
  scene.settle();
  const Object request{{"broker", "q-0"}, {"enabled", true}};
  scene.set("maintenance", request);
  scene.settle();
  scene.make_unready(1, "NodeLost", false);
  scene.set("maintenance", nullptr);
  scene.pass();
  EXPECT_EQ(scene.operation("kind") + " " + scene.operation("phase"), "Rollout Completed");
  scene.set("maintenance", request);
  scene.pass();
  EXPECT_TRUE(scene.done.empty()) << scene.done.front();
}

}  // namespace
}  // namespace rq::op
