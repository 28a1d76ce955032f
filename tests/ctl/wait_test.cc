// Waiting for the operator, whose part the test plays: it writes the status.
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class Waits : public Cluster {
 protected:
  // `status` with the generation that the object has then.
  void later(std::int64_t seconds, const std::string& status) {
    world.at(seconds * kSecond, [this, status] {
      const std::string generation = std::to_string(kube::number_at(queue(), {"metadata", "generation"}).value_or(0));
      set_status("rustqueues", "rustqueue", R"({"observedGeneration":)" + generation + "," + status + "}");
    });
  }
  static std::string phase(const std::string& name, const std::string& message = "") {
    return R"("phase":")" + name + R"(","message":")" + message + R"(","readyBrokers":2,"desiredBrokers":3)";
  }
  static std::string ready() {
    return R"("phase":"Ready","message":"","readyBrokers":3,"desiredBrokers":3,"conditions":[{"type":"Ready","status":"True"}])";
  }
};

TEST_F(Waits, ARestartIsFollowedToItsEnd) {
  set_status("rustqueues", "rustqueue", "{\"observedGeneration\":1," + ready() + "}");  // of before
  later(3, phase("Rolling", "draining rustqueue-2"));
  later(60, phase("Rolling", "draining rustqueue-1"));
  later(200, ready());
  const Result done = run("rollout restart --wait");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_EQ(done.out,
            "requested a rolling restart of all Brokers\n"
            "waiting for the operator to observe the change\n"
            "Rolling, 2 of 3 Brokers ready: draining rustqueue-2\n"
            "Rolling, 2 of 3 Brokers ready: draining rustqueue-1\n"
            "Ready, 3 of 3 Brokers ready\n"
            "done\n");
}

TEST_F(Waits, ARestartEndsBesideAScaleDownWhichOnlyTheStatusWaitsFor) {
  const auto draining = [](const std::string& reason) {
    return phase("Draining") + R"(,"conditions":[{"type":"ScalingDown","status":"True","reason":")" + reason + "\"}]";
  };
  later(3, draining("BesideOtherWork"));
  later(60, draining("OnlyOperation"));
  const Instant began = world.now();
  EXPECT_EQ(run("rollout restart --wait").status, 0);
  EXPECT_GE(world.now() - began, 60 * kSecond);
  EXPECT_EQ(run("rollout status --for rollout --timeout 10s").status, 0);
  EXPECT_EQ(run("rollout status --for nothing").status, 2);
  const Result status = run("rollout status --timeout 10s");
  EXPECT_EQ(status.status, 1);
  EXPECT_NE(status.out.find("the other Brokers are up to date"), std::string::npos) << status.out << status.err;
}

TEST_F(Waits, TheStatusFailsIfARolloutHasLeftABrokerOpen) {
  later(1, phase("Draining") + R"(,"conditions":[{"type":"ScalingDown","status":"True","reason":"OnlyOperation"},
                                                 {"type":"Stalled","status":"True","reason":"BrokerOpen"}])");
  world.run_for(2 * kSecond);
  const Result status = run("rollout status --for rollout --timeout 5m");
  EXPECT_EQ(status.status, 1);
  EXPECT_NE(status.err.find("manual action is needed"), std::string::npos) << status.err;
}

class SecretWaits : public Waits {
 protected:
  // Ready, about the Secret as it is now.
  std::string observed(const std::string& more = "") {
    const kube::Json secret = api.store().get(place("secrets", "users")).body;
    return phase("Ready") + R"(,"conditions":[{"type":"Ready","status":"True"},)" + more +
           R"({"type":"SecretsObserved","status":"True","message":"users=)" + std::string(kube::version_of(secret)) + "\"}]";
  }
  void SetUp() override {
    put_secret("users", {{"users.toml", "old"}});
    later(0, observed());
    world.run_for(kSecond);
    put_secret("users", {{"users.toml", "new"}});
  }
};

TEST_F(SecretWaits, TheStatusWaitsForAChangedSecretAndForItsUsers) {
  later(5, observed(R"({"type":"UsersApplied","status":"False","message":"rustqueue-1 has another users file"},)"));
  later(60, observed(R"({"type":"UsersApplied","status":"True"},)"));
  const Result done = run("rollout status");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_EQ(done.out,
            "waiting for the operator to observe the change of Secret users\n"
            "waiting for the users file: rustqueue-1 has another users file\n"
            "Ready, 2 of 3 Brokers ready\n"
            "done\n");
}

TEST_F(SecretWaits, WhoMayNotReadTheSecretGoesByTheStatus) {
  put("roles", "reader", R"({"rules":[{"apiGroups":["*"],"resources":["rustqueues"],"verbs":["get"]}]})");
  put("rolebindings", "reader",
      R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"reader"},
          "subjects":[{"kind":"User","name":"jane"}]})");
  kube.headers.add("Impersonate-User", "jane");
  const Result done = run("rollout status --timeout 10s");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_EQ(done.out + done.err, "Ready, 2 of 3 Brokers ready\ndone\n");
}

TEST_F(SecretWaits, ACertificateWithoutTheNamesFailsTheStatus) {
  later(5, observed(R"({"type":"Degraded","status":"True","reason":"CertificateLacksName","message":"add the name"},)"));
  EXPECT_EQ(run("rollout status").err, "Error: manual action is needed: Ready, 2 of 3 Brokers ready; add the name\n");
}

// The chart has just changed the operator's Deployment, and the old operator refuses the new spec.
class OperatorUpgrades : public Waits {
 protected:
  static constexpr const char* kOldPodLeft = R"("replicas":3,"updatedReplicas":2,"availableReplicas":1)";
  static constexpr const char* kNoPodReady = R"("replicas":1,"updatedReplicas":1,"availableReplicas":0)";
  static constexpr const char* kReplaced = R"("replicas":2,"updatedReplicas":2,"availableReplicas":1)";

  void put_operator(const std::string& name) {
    put("deployments", "operator",
        R"({"labels":{"app.kubernetes.io/component":"operator","app.kubernetes.io/name":")" + name + R"("},
            "spec":{"selector":{"matchLabels":{"a":"b"}},
                    "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"o","image":"i"}]}}}})");
  }
  void operator_at(std::int64_t seconds, const std::string& counts, const std::string& progressing = "True") {
    world.at(seconds * kSecond, [=, this] {
      set_status(
          "deployments", "operator",
          R"({"observedGeneration":1,)" + counts + R"(,"conditions":[{"type":"Progressing","status":")" + progressing + "\"}]}");
    });
  }
  // How long `rollout status` takes to ask for manual action.
  std::int64_t seconds_to_fail() {
    const Instant began = world.now();
    const Result result = run("rollout status --timeout 30m");
    EXPECT_NE(result.err.find("manual action is needed: "), std::string::npos) << result.out << result.err;
    return (world.now() - began) / kSecond;
  }
};

TEST_F(OperatorUpgrades, WhatTheOldOperatorRefusesIsNoFailure) {
  put_operator("rustqueue");
  later(0, phase("ReconcileError", "unknown key"));
  operator_at(40, kOldPodLeft);
  later(60, phase("PreflightBlocked", "unknown level"));
  operator_at(100, kNoPodReady);
  operator_at(160, kReplaced);
  later(180, phase("Rolling"));
  later(200, ready());
  const Result done = run("rollout status");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_NE(done.out.find("waiting for the new operator; the previous one reports ReconcileError"), std::string::npos)
      << done.out;
}

TEST_F(OperatorUpgrades, WhatTheNewOneRefusesTooIsAFailure) {
  put_operator("rustqueue");
  later(0, phase("ReconcileError", "unknown key"));
  operator_at(0, kOldPodLeft);
  operator_at(100, kReplaced);
  EXPECT_NEAR(seconds_to_fail(), 160, 3);
}

TEST_F(OperatorUpgrades, ANewOperatorThatNeverStartsIsAFailure) {
  put_operator("rustqueue");
  later(0, phase("ReconcileError", "unknown key"));
  operator_at(0, kOldPodLeft);
  operator_at(600, kOldPodLeft, "False");
  EXPECT_NEAR(seconds_to_fail(), 660, 3);
}

TEST_F(OperatorUpgrades, AnotherProductsOperatorDelaysNoFailure) {
  put_operator("postgres");
  later(0, phase("RolloutFailed"));
  EXPECT_LE(seconds_to_fail(), 2);
}

TEST_F(OperatorUpgrades, WhoMayNotListDeploymentsGoesByTheStatus) {
  put_operator("rustqueue");
  later(0, phase("RolloutFailed"));
  put("roles", "reader", R"({"rules":[{"apiGroups":["*"],"resources":["rustqueues"],"verbs":["get"]}]})");
  put("rolebindings", "reader",
      R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"reader"},
          "subjects":[{"kind":"User","name":"jane"}]})");
  kube.headers.add("Impersonate-User", "jane");
  EXPECT_LE(seconds_to_fail(), 2);
}

TEST_F(Waits, TheStatusFailsForABrokerThatStaysSilentOutsideARollout) {
  later(1, phase("Preflight", "rustqueue-1 is not responding") + R"(,"conditions":[{"type":"Stalled","status":"True"}])");
  const Result status = run("rollout status --timeout 20m");
  EXPECT_NE(status.err.find("manual action is needed"), std::string::npos) << status.err;
  EXPECT_GE(world.now().ns, 900 * kSecond) << "A Node gets rollout.timeoutSeconds to come.";
}

TEST_F(Waits, AFailedRolloutIsAFailure) {
  later(5, phase("RolloutFailed", "the deadline passed"));
  const Result failed = run("rollout retry --wait 10m");
  EXPECT_EQ(failed.status, 1);
  EXPECT_EQ(failed.err, "Error: manual action is needed: RolloutFailed, 2 of 3 Brokers ready: the deadline passed\n");
}

TEST_F(Waits, TimeRunsOutAndTheOperationGoesOn) {
  later(1, phase("Rolling"));
  const Result late = run("rollout status --timeout=90s");
  EXPECT_EQ(late.status, 1);
  EXPECT_EQ(late.err, "Error: not done after 1m30s; the operation continues, and `rollout status` shows its progress\n");
  const Result once = run("rollout status --watch=false");
  EXPECT_EQ(once.status, 0);
  EXPECT_EQ(once.out, "Rolling, 2 of 3 Brokers ready\n");
}

TEST_F(Waits, MaintenanceIsDoneWhenTheBrokerIsEmpty) {
  later(2, phase("Maintenance") + R"(,"currentOperation":{"kind":"Maintenance","target":"rustqueue-1","phase":"Draining"})");
  later(90, phase("Maintenance") + R"(,"currentOperation":{"kind":"Maintenance","target":"rustqueue-1","phase":"Completed"})");
  const Result done = run("maintenance 1 enable --wait");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_GE(world.now().ns, 90 * kSecond);
  later(2, ready());
  EXPECT_EQ(run("maintenance 1 disable --wait").status, 0);
}

TEST_F(Waits, ABrokerThatIsNotReadyMayComeBack) {
  later(2, phase("MaintenanceBlocked", "rustqueue-0 is not ready"));
  later(20, phase("Maintenance") + R"(,"currentOperation":{"kind":"Maintenance","target":"rustqueue-1","phase":"Completed"})");
  EXPECT_EQ(run("maintenance 1 enable --wait").status, 0);
  later(2, phase("MaintenanceBlocked", "rustqueue-0 is not ready"));
  EXPECT_EQ(run("maintenance 2 enable --wait").status, 1);
}

TEST_F(Waits, StorageIsDoneWhenEachVolumeHasItsSize) {
  set_status("rustqueues", "rustqueue", R"({"conditions":[{"type":"StorageReady","status":"True","observedGeneration":1}]})");
  later(1, phase("StorageResizing") + R"(,"desiredStorageSize":"200Gi")");
  later(50, phase("Ready") +
                R"(,"desiredStorageSize":"200Gi","conditions":[{"type":"StorageReady","status":"True","observedGeneration":2}])");
  const Result done = run("storage 200Gi --wait -o json");
  EXPECT_EQ(done.status, 0) << done.err;
  EXPECT_EQ(kube::text_at(boost::json::parse(done.out), {"status", "desiredStorageSize"}), "200Gi");
  later(1, phase("StorageBlocked", "volumes never shrink"));
  EXPECT_EQ(run("storage 100Gi --wait").status, 1);
}

TEST_F(Waits, AnApiServerThatRestartsEndsNoWaiting) {
  later(1, phase("Rolling"));
  world.at(5 * kSecond, [this] { api.process().kill(); });
  world.at(25 * kSecond, [this] { api.start(); });
  later(60, ready());
  const Result done = run("rollout status");
  EXPECT_EQ(done.status, 0);
  EXPECT_EQ(lines_of(done.err), 1u) << done.err;
}

}  // namespace
}  // namespace rq::ctl::test
