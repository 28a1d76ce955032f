// Pods on nodes: real programs as containers, as kubelets run them.
#include "tests/kube/pods.h"

#include "core/discovery/discovery.h"
#include "core/proxy/proxy.h"

namespace rq::kube::test {
namespace {

TEST_F(Pods, BrokersOfAStatefulSetServeOnDisksOfTheirOwn) {
  run_brokers(3);
  ASSERT_TRUE(until_ready(3));
  for (const char* pod : {"q-0", "q-1", "q-2"}) {
    auto* broker = k8s_.program<broker::Broker>(pod);
    ASSERT_NE(broker, nullptr);
    EXPECT_TRUE(broker->serving());
    EXPECT_EQ(broker->config().node.broadcast_address, std::string(pod) + ".q-brokers.default.svc");
    EXPECT_TRUE(k8s_.disk(std::string("data-") + pod)->exists("/data/COMPATIBILITY"));
  }
  EXPECT_NE(node_of("q-0"), node_of("q-1"));
}

TEST_F(Pods, ADeletedPodAnswersUntilItsProgramHasEnded) {
  run_brokers(1);
  ASSERT_TRUE(until_ready(1));
  const std::string uid(uid_of(get("Pod", "q-0"))), disk = k8s_.disk("data-q-0")->content("/data/COMPATIBILITY");
  sim::ProgramProcess* first = k8s_.process("q-0");
  remove("Pod", "q-0");
  EXPECT_TRUE(first->running());
  EXPECT_EQ(uid_of(get("Pod", "q-0")), uid);
  ASSERT_TRUE(until([&] { return !first->running(); }, 45));
  EXPECT_EQ(first->ended.value_or(io::End{9, ""}).status, 0) << "it ended by itself";
  ASSERT_TRUE(until([&] { return k8s_.ready("q-0") && uid_of(get("Pod", "q-0")) != uid; }));
  EXPECT_NE(k8s_.process("q-0"), first);
  EXPECT_TRUE(k8s_.disk("data-q-0")->exists("/data/COMPATIBILITY")) << "the same volume";
}

TEST_F(Pods, APodThatIsDeletedWithoutGraceIsKilled) {
  run_brokers(1);
  ASSERT_TRUE(until_ready(1));
  sim::ProgramProcess* first = k8s_.process("q-0");
  remove("Pod", "q-0", R"({"gracePeriodSeconds":0})");
  EXPECT_EQ(get("Pod", "q-0"), Json());
  ASSERT_TRUE(until([&] { return !first->running(); }, 5));
  EXPECT_FALSE(first->ended.has_value());
  EXPECT_TRUE(until_ready(1));
}

// ---- images

constexpr const char* kProbe =
    R"({{"metadata":{{"name":"{}"}},"spec":{{"restartPolicy":"Never","containers":[{{"name":"probe","image":"{}",
    "imagePullPolicy":"{}","command":["rustqueued"],"args":["--capabilities-output","/dev/termination-log"]}}]}}}})";

TEST_F(Pods, AProbeLeavesWhatItsImageCanDo) {
  k8s_.images().add(
      "rustqueue:old",
      {.version = "9.9.9", .capabilities = json(R"({"maximum_writer_feature_level":1,"websocket_ttl_live_v1":null})")});
  apply("Pod", "p", fmt::format(kProbe, "p", "rustqueue:old", "IfNotPresent"));
  ASSERT_TRUE(until([&] { return text_at(get("Pod", "p"), {"status", "phase"}) == "Succeeded"; }));
  const Json pod = get("Pod", "p");
  const Json& container = list_at(pod, {"status", "containerStatuses"})[0];
  EXPECT_FALSE(text_at(container, {"imageID"}).empty());
  EXPECT_EQ(number_at(container, {"state", "terminated", "exitCode"}), 0);
  const Json said = json(text_at(container, {"state", "terminated", "message"}));
  EXPECT_EQ(text_at(said, {"binary_version"}), "9.9.9");
  EXPECT_EQ(number_at(said, {"data_format"}), 7);
  EXPECT_EQ(number_at(said, {"maximum_writer_feature_level"}), 1);
  EXPECT_EQ(find(said, {"websocket_ttl_live_v1"}), nullptr);
  pass(600);
  EXPECT_EQ(get("Pod", "p"), pod) << "it is never restarted";
}

TEST_F(Pods, AnImageThatNobodyHasIsAskedForAgainAndAgain) {
  apply("Pod", "p", fmt::format(kProbe, "p", "rustqueue:none", "IfNotPresent"));
  ASSERT_TRUE(until([&] { return waiting("p") == "ErrImagePull"; }));
  ASSERT_TRUE(until([&] { return waiting("p") == "ImagePullBackOff"; }));
  k8s_.images().add("rustqueue:none");
  EXPECT_TRUE(until([&] { return text_at(get("Pod", "p"), {"status", "phase"}) == "Succeeded"; }));
}

TEST_F(Pods, AnImageMayBeUnusableInOtherWays) {
  k8s_.images().add("rustqueue:broken", {.fault = sim::Image::Fault::crashes});
  apply("Pod", "name", fmt::format(kProbe, "name", "Rust Queue", "IfNotPresent"));
  apply("Pod", "never", fmt::format(kProbe, "never", "rustqueue:none", "Never"));
  apply("Pod", "fails", fmt::format(kProbe, "fails", "rustqueue:broken", "IfNotPresent"));
  EXPECT_TRUE(until([&] { return waiting("name") == "InvalidImageName"; }));
  EXPECT_TRUE(until([&] { return waiting("never") == "ErrImageNeverPull"; }));
  EXPECT_TRUE(until([&] { return text_at(get("Pod", "fails"), {"status", "phase"}) == "Failed"; }));
}

TEST_F(Pods, AProgramThatEndsAtOnceIsRestartedLessAndLessOften) {
  k8s_.images().add("rustqueue:broken", {.fault = sim::Image::Fault::crashes});
  run_brokers(1, "rustqueue:broken");
  ASSERT_TRUE(until([&] { return waiting("q-0") == "CrashLoopBackOff"; }));
  pass(600);
  const Json pod = get("Pod", "q-0");
  const auto restarts = number_at(list_at(pod, {"status", "containerStatuses"})[0], {"restartCount"}).value_or(0);
  EXPECT_GE(restarts, 5);
  EXPECT_LE(restarts, 8);
  EXPECT_FALSE(k8s_.ready("q-0"));
}

TEST_F(Pods, AProgramThatAnswersNobodyIsRestarted) {
  k8s_.images().add("rustqueue:mute", {.fault = sim::Image::Fault::hangs});
  run_brokers(1, "rustqueue:mute");
  EXPECT_TRUE(until(
      [&] {
        const Json pod = get("Pod", "q-0");
        const auto& list = list_at(pod, {"status", "containerStatuses"});
        return !list.empty() && number_at(list[0], {"restartCount"}).value_or(0) > 1;
      },
      300));
}

// ---- files

TEST_F(Pods, APodWaitsForWhatItMounts) {
  apply("StatefulSet", "q", brokers(1, "rustqueue:1"));
  pass(60);
  EXPECT_EQ(waiting("q-0"), "ContainerCreating");
  run_brokers(1);
  EXPECT_TRUE(until_ready(1));
}

TEST_F(Pods, ARunningPodGetsANewSecretAfterAWhile) {
  run_brokers(1);
  ASSERT_TRUE(until_ready(1));
  merge("Secret", "q-auth", R"({"data":{"admin-token":"bmV3"}})");
  const std::string path = "/run/secrets/rustqueue/admin-token";
  EXPECT_EQ(k8s_.disk("data-q-0")->content(path), "secret");
  EXPECT_TRUE(until([&] { return k8s_.disk("data-q-0")->content(path) == "new"; }, 70));
}

TEST_F(Pods, AWrongConfigurationIsSaidByTheProgram) {
  run_brokers(1);
  merge("ConfigMap", "q-config", R"({"data":{"rustqueue.toml":"[storage]\nnonsense = 1\n"}})");
  ASSERT_TRUE(until([&] { return waiting("q-0") == "CrashLoopBackOff"; }));
  const Json pod = get("Pod", "q-0");
  EXPECT_EQ(text_at(list_at(pod, {"status", "containerStatuses"})[0], {"lastState", "terminated", "message"}),
            "Error: /etc/rustqueue/rustqueue.toml: line 2: unknown key: storage.nonsense\n");
}

// ---- nodes

TEST_F(Pods, APodOnALostNodeStaysUntilThatIsBack) {
  run_brokers(3);
  ASSERT_TRUE(until_ready(3));
  const std::string node = node_of("q-1");
  const Json before = get("Pod", "q-1");
  for (const auto how : {sim::Kubelet::Loss::power, sim::Kubelet::Loss::frozen}) {
    k8s_.lose_node(node, how);
    pass(30);
    EXPECT_TRUE(k8s_.ready("q-1")) << "nobody has noticed";
    ASSERT_TRUE(until([&] { return !k8s_.ready("q-1"); }, 40));
    const Json lost = get("Pod", "q-1");
    EXPECT_FALSE(text_at(lost, {"status", "podIP"}).empty());
    pass(3'600);
    EXPECT_EQ(uid_of(get("Pod", "q-1")), uid_of(lost));
    EXPECT_TRUE(sim::is_going(get("Pod", "q-1"))) << "it is to go, and nobody there hears of it";
    EXPECT_EQ(status("StatefulSet", "q", "readyReplicas"), 2);
    k8s_.return_node(node);
    ASSERT_TRUE(until([&] { return k8s_.ready("q-1") && uid_of(get("Pod", "q-1")) != uid_of(lost); }));
    EXPECT_EQ(node_of("q-1"), node) << "its volume is there";
    ASSERT_TRUE(until_ready(3));
  }
}

TEST_F(Pods, AShortLossOfANodeRestartsItsPods) {
  run_brokers(1);
  ASSERT_TRUE(until_ready(1));
  const Json before = get("Pod", "q-0");
  k8s_.lose_node(node_of("q-0"), sim::Kubelet::Loss::power);
  pass(60);
  k8s_.return_node(node_of("q-0"));
  ASSERT_TRUE(until_ready(1));
  const Json after = get("Pod", "q-0");
  EXPECT_EQ(uid_of(after), uid_of(before));
  EXPECT_EQ(number_at(list_at(after, {"status", "containerStatuses"})[0], {"restartCount"}), 1);
}

// ---- the other programs

TEST_F(Pods, DiscoveryAndProxyFindTheBrokersByTheirNames) {
  run_brokers(2);
  apply("Role", "reader", R"({"rules":[{"apiGroups":["discovery.k8s.io"],"resources":["endpointslices"],"verbs":["list"]}]})");
  apply("RoleBinding", "reader", R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"reader"},
                                     "subjects":[{"kind":"ServiceAccount","name":"default"}]})");
  const auto front = [&](std::string_view name, std::string_view port, std::string_view env) {
    apply("Service", name,
          fmt::format(R"({{"spec":{{"selector":{{"app":"{0}"}},"ports":[{{"name":"http","port":{1}}}]}}}})", name, port));
    apply("Deployment", name,
          fmt::format(R"({{"spec":{{"replicas":2,"selector":{{"matchLabels":{{"app":"{0}"}}}},
        "template":{{"metadata":{{"labels":{{"app":"{0}"}}}},"spec":{{"containers":[{{"name":"c","image":"rustqueue:1",
          "command":["rustqueue-{0}"],"env":[{2}],"readinessProbe":{{"periodSeconds":2,"httpGet":{{"path":"/v1/health","port":{1}}}}}}}]}}}}}}}})",
                      name, port, env));
  };
  front("discovery", "4161", R"({"name":"RUSTQUEUE_BROKER_SERVICE","value":"q-brokers"})");
  front("proxy", "4151", R"({"name":"RUSTQUEUE_DISCOVERY_URLS","value":"http://discovery:4161"})");
  for (const char* name : {"proxy", "discovery"})
    ASSERT_TRUE(until([&] { return status("Deployment", name, "readyReplicas") == 2; })) << name;
  for (const sim::Object& pod : k8s_.store().all(sim::kind_named("Pod"))) {
    if (sim::label_of(*pod, "app") != "proxy") continue;
    auto* proxy = k8s_.program<proxy::Proxy>(name_of(*pod));
    ASSERT_NE(proxy, nullptr);
    EXPECT_TRUE(until([&] { return proxy->inventory().publishers().size() == 2; }, 10));
  }
}

}  // namespace
}  // namespace rq::kube::test
