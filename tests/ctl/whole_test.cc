// rustqueuectl, the operator and real Brokers in a simulated Kubernetes.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/ctl/ctl.h"
#include "core/operator/operator.h"
#include "services/rustqueuectl/command_line.h"
#include "sim/kit/client.h"
#include "sim/kit/program_process.h"
#include "sim/kube/nodes/kubernetes.h"

namespace rq::ctl::test {
namespace {

class WholeCluster : public testing::Test {
 protected:
  WholeCluster() {
    k8s.add_class("local-path");
    for (const char* image : {"rq:1", "rq:2"}) k8s.images().add(image);
    for (const char* node : {"n1", "n2", "n3"}) k8s.add_node(node, {{"rustqueue.io/eligible", "true"}});
    op::Options options{.address = ":8080", .kube = k8s.config(), .identity = "operator", .token_seed = "seed"};
    programs.push_back(std::make_unique<sim::ProgramProcess>(
        world, "operator", world.make_disk("operator"),
        [options](io::Host& host, io::Turn&) { return std::make_unique<op::Operator>(host, options); }));
    programs.back()->boot();
    const kube::Json object = boost::json::parse(
        R"({"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{"name":"q"},
            "spec":{"image":"rq:1","storageClassName":"local-path"}})");
    EXPECT_EQ(k8s.store().create({&sim::kind_named("RustQueue"), "default", ""}, object, {.now = k8s.now().wall}).status, 201);
  }

  int run(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"--name", "q"});
    const auto line = service::parse_ctl_line("rustqueuectl", arguments, false);
    const std::string name = "ctl-" + std::to_string(programs.size());
    programs.push_back(std::make_unique<sim::ProgramProcess>(world, name, world.make_disk(name), [&](io::Host& host, io::Turn&) {
      return std::make_unique<Ctl>(host, k8s.config(), std::get<service::CtlLine>(line).command);
    }));
    sim::ProgramProcess& process = *programs.back();
    said.clear();
    process.after_turn = [&](Now) {
      said += static_cast<Ctl&>(process.program()).terminal().take_output();
      said += static_cast<Ctl&>(process.program()).terminal().take_errors();
    };
    process.boot();
    world.run_until([&] { return process.ended.has_value(); }, 3'600 * kSecond);
    if (!process.ended) return -1;
    said += process.ended->reason;
    return process.ended->status;
  }
  bool says(std::string_view words) const { return said.find(words) != std::string::npos; }
  void change(const std::string& spec) {
    const kube::Json patch = boost::json::parse(R"({"spec":)" + spec + "}");
    EXPECT_EQ(k8s.store().merge({&sim::kind_named("RustQueue"), "default", "q"}, patch, {.now = k8s.now().wall}).status, 200);
  }
  std::string image_of(const char* pod) const {
    return std::string(kube::text_at(kube::list_at(*k8s.find("Pod", pod), {"spec", "containers"}).at(0), {"image"}));
  }

  sim::World world{3, {}};
  sim::Kubernetes k8s{world};
  std::vector<std::unique_ptr<sim::ProgramProcess>> programs;
  std::string said;
};

TEST_F(WholeCluster, CommandsWaitForWhatTheOperatorDoes) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  EXPECT_EQ(run({"stats"}), 0) << said;

  const std::string uid(kube::uid_of(*k8s.find("Pod", "q-0")));
  EXPECT_EQ(run({"rollout", "restart", "--wait"}), 0) << said;
  EXPECT_NE(kube::uid_of(*k8s.find("Pod", "q-0")), uid);

  EXPECT_EQ(run({"rollout", "rollback", "rq:2", "--wait"}), 0) << said;
  EXPECT_EQ(image_of("q-2"), "rq:2");
  EXPECT_EQ(run({"rollout", "forward", "--wait"}), 0) << said;
  EXPECT_EQ(image_of("q-2"), "rq:1");

  EXPECT_EQ(run({"maintenance", "1", "enable", "--wait"}), 0) << said;
  EXPECT_TRUE(world.run_until([&] { return !k8s.ready("q-1"); }, 10 * kSecond));  // by its probe
  EXPECT_EQ(run({"maintenance", "1", "disable", "--wait"}), 0) << said;
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  EXPECT_TRUE(k8s.ready("q-1"));

  EXPECT_EQ(run({"storage", "200Gi", "--wait"}), 0) << said;
  EXPECT_EQ(kube::text_at(*k8s.find("PersistentVolumeClaim", "data-q-1"), {"status", "capacity", "storage"}), "200Gi");
  EXPECT_EQ(run({"storage", "100Gi", "--wait"}), 1) << said;
  EXPECT_EQ(run({"storage", "200Gi", "--wait"}), 0) << said;

  EXPECT_EQ(run({"rollout", "rollback", "rq:missing", "--wait"}), 1) << said;
  EXPECT_EQ(run({"scrub"}), 0) << said;
}

TEST_F(WholeCluster, DoctorNamesAVolumeThatHasLostItsBroker) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  for (const auto& [kind, member] : {std::pair("RustQueue", "maxBrokers"), std::pair("StatefulSet", "replicas")})
    k8s.store().merge({&sim::kind_named(kind), "default", "q"}, boost::json::object{{"spec", {{member, 2}}}},
                      {.now = k8s.now().wall});
  world.run_for(60 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_NE(said.find("no Broker reads data-q-2"), std::string::npos) << said;
}

TEST_F(WholeCluster, DoctorNamesAFailedRolloutAfterItsCauseHasGone) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  k8s.disk("data-q-0")->faults = {.stall = 1024, .stall_ns_max = 200 * kSecond};
  sim::Client producer(world, world.make_disk("producer"), "producer");
  ASSERT_TRUE(producer.connect(std::string(kube::text_at(*k8s.find("Pod", "q-0"), {"status", "podIP"})) + ":4150"));
  producer.pub("t", "m");
  world.run_for(10 * kSecond);
  k8s.disk("data-q-0")->faults.stall = 0;
  change(R"({"maxTopics":77,"rollout":{"timeoutSeconds":60}})");
  world.run_for(300 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_TRUE(says("cluster_not_ready") && says("RolloutFailed: not done within 60 s") && !says("storage_stalled")) << said;
  EXPECT_EQ(said.find("not done within"), said.rfind("not done within")) << said;
  change(R"({"rollout":{"timeoutSeconds":600}})");
  ASSERT_EQ(run({"rollout", "retry", "--wait"}), 0) << said;
  run({"doctor"});
  EXPECT_FALSE(says("cluster_not_ready")) << said;
}

TEST_F(WholeCluster, DoctorNamesAReconcileErrorAndAnImageThatCannotBePulled) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  change(R"({"storageClassName":"misspelt"})");
  world.run_for(20 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_TRUE(says("ReconcileError: ") && says("misspelt")) << said;
  change(R"({"storageClassName":null,"image":"rq:missing"})");
  world.run_for(180 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_TRUE(says("PreflightBlocked: ") && says("rq:missing")) << said;
}

TEST_F(WholeCluster, DoctorRepeatsTheOperatorOnlyWhereItSeesNoCauseItself) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  k8s.disk("data-q-0")->claims_full = true;
  world.run_for(180 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_TRUE(says("disk_pressure") && !says("cluster_not_ready")) << said;
  world.partition("operator", k8s.process("q-1")->process().name());
  world.run_for(60 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1) << said;
  EXPECT_TRUE(says("BrokerUnavailable: q-1")) << said;
}

TEST_F(WholeCluster, DoctorHasNoFindingFromTheOperatorDuringARollout) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  change(R"({"image":"rq:2"})");
  for (int i = 0; i < 30; ++i) {
    run({"doctor", "--interval", "1s"});
    EXPECT_FALSE(says("cluster_not_ready")) << said;
    world.run_for(kSecond);
  }
  EXPECT_EQ(image_of("q-0"), "rq:2");
}

TEST_F(WholeCluster, DoctorReadsThePodsOfTheProxy) {
  ASSERT_EQ(run({"rollout", "status"}), 0) << said;
  world.run_for(30 * kSecond);
  EXPECT_EQ(run({"doctor"}), 0) << said;
  std::vector<std::string> proxies, discoveries;
  for (const auto& pod : k8s.store().all(sim::kind_named("Pod"))) {
    const std::string name(kube::name_of(*pod));
    if (name.starts_with("q-proxy")) proxies.push_back(name);
    if (name.starts_with("q-discovery")) discoveries.push_back(name);
  }
  for (const std::string& discovery : discoveries)
    world.partition(k8s.process(proxies.at(0))->process().name(), k8s.process(discovery)->process().name());
  world.run_for(20 * kSecond);
  EXPECT_EQ(run({"doctor"}), 1);
  EXPECT_NE(said.find("discovery gives no list to " + proxies[0] + ";"), std::string::npos) << said;
}

}  // namespace
}  // namespace rq::ctl::test
