// Commands that read or change the RustQueue object.
#include <functional>

#include "core/ctl/common/size.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

using Objects = Cluster;

// CTL-03
TEST_F(Objects, AnApiServerThatCannotBeReachedIsOneClearLine) {
  const std::string url = kube.server.text();
  api.process().kill();
  const Result refused = run("status");
  EXPECT_EQ(refused.status, 1);
  EXPECT_EQ(refused.err, "Error: the API server " + url + ": unreachable: connection refused\n");
  api.start();
  kube.server.https = true;
  const Result plain = run("status");
  EXPECT_EQ(plain.status, 1);
  EXPECT_NE(plain.err.find("the TLS handshake failed"), std::string::npos) << plain.err;
  EXPECT_EQ(lines_of(plain.err), 1u);
}

// CTL-05
TEST_F(Objects, StatusIsTheWholeObjectForScripts) {
  set_status("rustqueues", "rustqueue", R"({"phase":"Ready","readyBrokers":3,"desiredBrokers":3})");
  const Result found = run("status");
  EXPECT_EQ(found.status, 0);
  const kube::Json object = boost::json::parse(found.out);
  EXPECT_EQ(kube::text_at(object, {"spec", "image"}), "rustqueue:1");
  EXPECT_EQ(kube::text_at(object, {"status", "phase"}), "Ready");
  EXPECT_EQ(run("status -o json").out, found.out);
  const Result people = run_words({"status"}, true);
  EXPECT_NE(people.out.find("3 of 3 ready"), std::string::npos) << people.out;
}

// CTL-05
TEST_F(Objects, AMissingObjectIsNamedWithWhatThereIs) {
  const Result missing = run("status --name orders");
  EXPECT_EQ(missing.status, 1);
  EXPECT_EQ(missing.out, "");
  EXPECT_EQ(missing.err,
            "Error: there is no RustQueue \"orders\" in namespace \"default\"; elsewhere: -n default --name rustqueue\n");
}

// CTL-06
TEST_F(Objects, BrokersAreRowsInTheirOrder) {
  put_pod("rustqueue-10", "10.1.0.10", "node-10");
  put_pod("rustqueue-2", "10.1.0.2", "node-2");
  put("pods", "rustqueue-3",
      R"({"labels":{"app.kubernetes.io/name":"rustqueue","app.kubernetes.io/instance":"rustqueue","app.kubernetes.io/component":"broker"},
          "status":{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable"}]}})");
  put("pods", "stranger", R"({"status":{"podIP":"10.1.0.9"}})");
  const Result found = run("brokers");
  EXPECT_EQ(found.status, 0);
  EXPECT_EQ(found.out,
            "BROKER\tREADY\tNODE\tIP\tREVISION\n"
            "rustqueue-2\ttrue\tnode-2\t10.1.0.2\t-\n"
            "rustqueue-3\tfalse\t-\t-\t-\n"
            "rustqueue-10\ttrue\tnode-10\t10.1.0.10\t-\n");
  EXPECT_EQ(run("brokers -o table").out,
            "BROKER        READY  NODE     IP         REVISION  STATE\n"
            "rustqueue-2   true   node-2   10.1.0.2   -         Running\n"
            "rustqueue-3   false  -        -          -         Unschedulable\n"
            "rustqueue-10  true   node-10  10.1.0.10  -         Running\n");
  EXPECT_EQ(boost::json::parse(run("brokers -o json").out).as_array().size(), 3u);
}

// CTL-07
TEST_F(Objects, MaintenanceIsOneRequestInTheSpec) {
  EXPECT_EQ(run("maintenance b enable").status, 0);
  EXPECT_EQ(changes(), R"({"maintenance":{"broker":"b","enabled":true}})");
  const Result replaced = run("maintenance 2 enable");
  EXPECT_NE(replaced.err.find("this ends maintenance of b"), std::string::npos);
  EXPECT_EQ(boost::json::serialize(*kube::find(queue(), {"spec", "maintenance"})), R"({"broker":"rustqueue-2","enabled":true})");
  EXPECT_EQ(run("maintenance pod/rustqueue-2 Disable").status, 0);
  EXPECT_EQ(boost::json::serialize(*kube::find(queue(), {"spec", "maintenance"})), R"({"broker":"rustqueue-2","enabled":false})");
}

TEST_F(Objects, MaintenanceAsksNothingAndStillAcceptsYes) {
  const kube::Json declared = boost::json::parse(R"({"spec":{"topics":[{"name":"orders","keepFinishedSeconds":"24h"}]}})");
  ASSERT_EQ(api.store().merge(place("rustqueues", "rustqueue"), declared, {}).status, 200);
  const auto maintained = [&] { return std::string(kube::text_at(queue(), {"spec", "maintenance", "broker"})); };
  typed = "n\n";
  EXPECT_EQ(run("maintenance 1 enable").status, 0);
  EXPECT_EQ(typed, "n\n");
  EXPECT_EQ(maintained(), "rustqueue-1");
  EXPECT_EQ(run("maintenance 2 enable").status, 0);
  EXPECT_EQ(maintained(), "rustqueue-2");
}

TEST_F(Objects, ABrokerThatIsLeavingIsNotInMaintenance) {
  set_status("rustqueues", "rustqueue",
             R"({"desiredBrokers":2,"conditions":[{"type":"ScalingDown","status":"True","message":"rustqueue-2 is removed"}]})");
  EXPECT_NE(run("maintenance rustqueue-2 disable").err.find("by a scale-down, not by a maintenance"), std::string::npos);
}

TEST_F(Objects, MaintenanceOfTheWrongBrokerIsRefused) {
  set_status("rustqueues", "rustqueue", R"({"desiredBrokers":3})");
  EXPECT_EQ(run("maintenance 9 enable").err,
            "Error: there is no Broker rustqueue-9; the Brokers are rustqueue-0 to rustqueue-2\n");
  EXPECT_EQ(run("maintenance 0 enable").status, 0);
  EXPECT_EQ(run("maintenance 1 disable").err, "Error: rustqueue-1 is not in maintenance, but rustqueue-0 is\n");
  EXPECT_EQ(changes(), R"({"maintenance":{"broker":"rustqueue-0","enabled":true}})");
}

// CTL-08
TEST_F(Objects, StorageTakesTheSizeAndSaysWhereElseItStands) {
  const Result grown = run("storage 500Gi");
  EXPECT_EQ(grown.status, 0);
  EXPECT_EQ(kube::text_at(queue(), {"spec", "storageSize"}), "500Gi");
  EXPECT_NE(grown.err.find("queue.storageSize"), std::string::npos);
  EXPECT_NE(grown.err.find("reverts it to 100Gi"), std::string::npos);
  EXPECT_NE(grown.err.find("--force-conflicts"), std::string::npos);
  EXPECT_EQ(grown.err.find("warning"), std::string::npos);
  EXPECT_EQ(run_words({"storage", " 1.5 tib\n"}).status, 0);
  EXPECT_EQ(kube::text_at(queue(), {"spec", "storageSize"}), "1.5Ti");
  EXPECT_NE(run("storage 200Gi").err.find("warning: 200Gi is less than 1.5Ti"), std::string::npos);
  for (const char* wrong : {"0", "Gi", "5Xi", "500m", "-5Gi", "1.Gi", "1..5Gi", "5Gi5", ".5Gi", "0.5", "0.0001Ki", "5u"}) {
    const Result refused = run_words({"storage", "--", wrong});
    EXPECT_EQ(refused.status, 1) << wrong;
    EXPECT_EQ(refused.err, std::string("Error: \"") + wrong + "\" is not a size such as 500Gi\n");
  }
  EXPECT_EQ(kube::text_at(queue(), {"spec", "storageSize"}), "200Gi");
}

TEST(TypedSize, HasNoLimitOnItsDigits) {
  for (const char* size : {"1", "0.5K", "100Ei", "1.0000000001Gi", "10000000000000000000"}) EXPECT_EQ(read_size(size), size);
  EXPECT_EQ(read_size("5k"), "5K");
  EXPECT_EQ(size_in_bytes("1.5Ki"), 1'536.0);
  EXPECT_EQ(size_in_bytes("2G"), 2e9);
}

// CTL-09
TEST_F(Objects, RolloutsPauseGoOnAndGoForward) {
  EXPECT_EQ(run("rollout pause").status, 0);
  EXPECT_EQ(changes(), R"({"rollout":{"paused":true}})");
  EXPECT_EQ(run("rollout resume").status, 0);
  EXPECT_EQ(changes(), "{}");
  EXPECT_EQ(run("rollout rollback rustqueue:0").status, 0);
  EXPECT_EQ(changes(), R"({"rollout":{"rollbackToImage":"rustqueue:0"}})");
  EXPECT_EQ(run("rollout forward").status, 0);
  EXPECT_EQ(changes(), "{}");  // null removes a member
}

TEST_F(Objects, AScriptGetsTheSameConfirmationAsAPerson) {
  EXPECT_EQ(run("rollout resume").out, "resuming the rollout\n");
  EXPECT_EQ(run("rollout resume -o table").out, "resuming the rollout\n");
}

// CTL-10
TEST_F(Objects, EachRetryAndRestartHasItsOwnNonce) {
  const auto nonce = [&](const char* member) { return std::string(kube::text_at(queue(), {"spec", "rollout", member})); };
  EXPECT_EQ(run("rollout pause").status, 0);
  EXPECT_EQ(run("rollout retry").status, 0);
  const std::string first = nonce("retryNonce");
  EXPECT_EQ(first.size(), 19u);
  EXPECT_FALSE(kube::flag_at(queue(), {"spec", "rollout", "paused"}, true));
  EXPECT_EQ(run("rollout retry").status, 0);
  EXPECT_NE(nonce("retryNonce"), first);
  EXPECT_EQ(run("rollout restart").status, 0);
  EXPECT_EQ(nonce("restartNonce").size(), 19u);
}

// CTL-11
TEST_F(Objects, ABlankImageChangesNothing) {
  const std::string before = spec();
  const Result refused = run_words({"rollout", "rollback", " "});
  EXPECT_EQ(refused.status, 1);
  EXPECT_EQ(refused.err, "Error: the image to roll back to is blank\n");
  EXPECT_EQ(spec(), before);
}

// CTL-12
TEST_F(Objects, OnlyWhatWaitsForApprovalIsApproved) {
  const std::string before = spec();
  EXPECT_EQ(run("rollout approve").status, 1);
  set_status("rustqueues", "rustqueue", R"({"currentOperation":{"kind":"Rollout","phase":"Draining","revision":"abc"}})");
  const Result early = run("rollout approve");
  EXPECT_EQ(early.status, 1);
  EXPECT_EQ(early.err, "Error: no rollout is waiting for approval; the latest operation is Rollout: Draining\n");
  EXPECT_EQ(spec(), before);
  set_status("rustqueues", "rustqueue", R"({"currentOperation":{"phase":"AwaitingCanaryApproval"}})");
  EXPECT_EQ(run("rollout approve").status, 0);
  EXPECT_EQ(kube::text_at(queue(), {"spec", "rollout", "approvedRevision"}), "abc");
}

TEST_F(Objects, OfAChangeWithoutAnAnswerNobodyKnows) {
  const std::uint64_t before = api.requests();
  std::function<void()> look = [&] {
    if (api.requests() == before) return world.at(kMicrosecond, look);
    api.faults.lose_answer = 1024;  // from the second request on, which is the change
  };
  look();
  const Result changed = run("rollout pause");
  EXPECT_EQ(changed.status, 1);
  EXPECT_NE(changed.err.find("the change may have been applied"), std::string::npos) << changed.err;
  EXPECT_TRUE(kube::flag_at(queue(), {"spec", "rollout", "paused"}));
}

}  // namespace
}  // namespace rq::ctl::test
