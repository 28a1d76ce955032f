// What the Console says about HTTP workers. The drills of sim/drills/worker_findings.cc judge the findings themselves.
#include "tests/console/incidents.h"

namespace rq::console {
namespace {

class Leasing : public Incidents {
 protected:
  Leasing() {
    ack_window = 10'000;
    pulling = true;
  }
  int receive(int lease_ms) {
    return ask("b1:4151", "POST", fmt::format("/v1/receive?topic=orders&channel=billing&wait=0&lease={}", lease_ms)).status;
  }
  void run_a_job(int seconds) {
    publish(0, "orders", 1);
    const std::string receipt = ask("b1:4151", "POST", "/v1/receive?topic=orders&channel=billing").header("x-rustqueue-receipt");
    pass(seconds);
    post(1, "/v1/finish?topic=orders&channel=billing&receipt=" + receipt);
  }
  kube::Json topic() { return kube::list_at(snapshot(), {"topics"}).at(0); }
};

TEST_F(Leasing, OneExpiredLeaseIsNoFaultButASecondIs) {
  publish(0, "orders", 1);
  ASSERT_EQ(receive(20'000), 200);
  pass(21);
  ASSERT_EQ(receive(20'000), 200);
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(why(), "first_jobs");
  pass(11);
  EXPECT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl peek orders billing --state in-flight\n");
  EXPECT_EQ(why(), "leases_expire");
}

TEST_F(Leasing, AHeldLeaseCountsOnlyBehindABacklogAndAfterTwelveMinutes) {
  publish(0, "orders", 1);
  ASSERT_EQ(receive(900'000), 200);
  pass(730);
  EXPECT_EQ(findings(), "");
  publish(0, "orders", 1);
  pass(60);
  EXPECT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_EQ(why(), "worker_hung");
}

TEST_F(Leasing, AJobIsSlowAndThenHungByWhatTheOthersHaveTaken) {
  run_a_job(20);
  publish(0, "orders", 1);
  ASSERT_EQ(receive(900'000), 200);
  pass(38);
  EXPECT_EQ(why(), "flowing");
  EXPECT_EQ(kube::number_at(kube::list_at(topic(), {"channels"}).at(0), {"job_ms"}).value_or(0) / 1'000, 20);
  pass(5);
  EXPECT_EQ(why(), "worker_slow");
  pass(600);
  EXPECT_EQ(findings(), "");
  pass(110);
  EXPECT_EQ(why(), "worker_hung");
  ASSERT_EQ(findings(), "consumers_hung orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_TRUE(found[0].detail.contains("its jobs usually take 20 s")) << found[0].detail;
}

TEST_F(Leasing, TooFewWorkersWithLongJobsGetTheAdviceToAddMore) {
  each_second = [&] { publish(0, "orders", 1); };
  for (int job = 0; job < 5; ++job) run_a_job(20);
  ASSERT_EQ(receive(60'000), 200);
  pass(8);
  EXPECT_EQ(why(), "clients_busy");
  ASSERT_EQ(findings(), "backlog_growing orders/billing: rustqueuectl topics orders\n");
  EXPECT_TRUE(found[0].detail.contains("add consumers (its jobs usually take 20 s")) << found[0].detail;
}

TEST_F(Leasing, AHungWorkerIsNotBlamedOnItsAddress) {
  publish(0, "orders", 1);
  pass(50);
  ASSERT_EQ(receive(900'000), 200);
  publish(1, "orders", 5);
  pass(240);
  EXPECT_EQ(why(), "first_jobs");
}

TEST_F(Leasing, APoolThatIsBusyWithAnotherTopicIsNamedAndNoDeletionIsAdvised) {
  post(1, "/topic/create?topic=videos");
  post(1, "/channel/create?topic=videos&channel=billing");
  post(1, "/pub?topic=videos", "long");
  ASSERT_EQ(ask("b1:4151", "POST", "/v1/receive?topic=videos&channel=billing&wait=0&lease=900000").status, 200);
  publish(0, "orders", 1);
  pass(130);
  EXPECT_EQ(findings(), "no_consumer orders/billing: rustqueuectl clients videos billing\n");
}

TEST_F(Leasing, AWorkerThatHasStoppedIsNotCalledBusy) {
  ASSERT_EQ(receive(60'000), 204);
  publish(0, "orders", 1);
  pass(5);
  EXPECT_EQ(why(), "workers_idle");
}

TEST_F(Leasing, AKilledWorkerIsNotCalledBusyWhenItsLeaseExpires) {
  publish(0, "orders", 2);
  ASSERT_EQ(receive(10'000), 200);
  pass(5);
  for (int second = 0; second < 10; ++second) {
    EXPECT_NE(why(), "clients_busy") << second;
    pass(1);
  }
  EXPECT_EQ(why(), "workers_idle");
}

TEST_F(Leasing, ADelayedJobHasNoAgeUntilItIsDue) {
  post(1, "/pub?topic=orders&defer=100000", "later");
  pass(90);
  EXPECT_FALSE(kube::number_at(topic(), {"oldest_waiting_at_ms"}));
  pass(40);
  const kube::Json seen = topic();
  for (const kube::Json& row : {seen, kube::list_at(seen, {"channels"}).at(0)})
    EXPECT_GE(kube::number_at(row, {"oldest_waiting_at_ms"}), kube::number_at(row, {"oldest_unfinished_at_ms"}).value() + 99'000);
}

}  // namespace
}  // namespace rq::console
