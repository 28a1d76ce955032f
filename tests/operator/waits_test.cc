// Every wait has a cause that the status names, and an end.
#include "core/operator/objects/validation.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

TEST_F(Incident, a_reserve_that_no_new_volume_could_keep_is_refused) {
  start_operator("op-1");
  create(R"({"image":"rq:1","storageSize":"8Gi"})");
  ASSERT_TRUE(stalls("InvalidSpec", 30)) << story();
  EXPECT_TRUE(says("spec.minFreeBytes", 1));
  change(R"({"minFreeBytes":858993459})");
  EXPECT_TRUE(settles()) << story();
}

// All Brokers have the same fault, so none of them has the others ready.
class Ailing : public Incident, public testing::WithParamInterface<int> {
 protected:
  void expect_cure(std::string_view fault, std::string_view reason, std::string_view cure) {
    install(fmt::format(R"(,"storageSize":"8Gi","minFreeBytes":1,"maxBrokers":{})", GetParam()));
    change(fault);
    world.run_for(5 * kSecond);
    for (int i = 0; i < GetParam(); ++i) remove("Pod", fmt::format("q-{}", i));
    ASSERT_TRUE(says(reason)) << story();
    ASSERT_TRUE(stalls("BrokerUnavailable", 200)) << story();
    EXPECT_NE(warnings("BrokerUnavailable").at(0).find(reason), std::string::npos);
    change(cure);
    EXPECT_TRUE(settles()) << story();
  }
};

TEST_P(Ailing, disk_pressure_is_named_and_a_lower_reserve_takes_effect) {
  expect_cure(R"({"minFreeBytes":10737418240})", "disk pressure", R"({"minFreeBytes":2})");
}

TEST_P(Ailing, a_missing_Console_is_named_and_turning_management_off_takes_effect) {
  expect_cure(R"({"consoleManagementEnabled":true})", "waiting for the Console", R"({"consoleManagementEnabled":false})");
}

INSTANTIATE_TEST_SUITE_P(Brokers, Ailing, testing::Values(1, 3));

TEST_F(Incident, a_slow_message_holds_a_Broker_only_for_the_limit_and_its_client_is_named) {
  install(R"(,"rollout":{"quiesceTimeoutSeconds":20})");
  const auto consumer = connect("q-2");
  consumer->identify(R"({"client_id":"slowpoke","msg_timeout":600000})");
  consumer->sub("orders", "billing");
  consumer->rdy(1);
  publish("q-2", "orders");
  ASSERT_TRUE(consumer->message());
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(says("1 of orders/billing at client slowpoke")) << story();
  world.run_for(15 * kSecond);
  EXPECT_FALSE(pod_of(*k8s.find("Pod", "q-2")).terminating);
  ASSERT_TRUE(says("replacing q-2", 7)) << story();
  ASSERT_TRUE(settles()) << story();
  const auto told = warnings("InFlightInterrupted");
  ASSERT_EQ(told.size(), 1U);
  EXPECT_NE(told[0].find("slowpoke"), std::string::npos);
  const auto next = connect("q-2");
  next->sub("orders", "billing");
  next->rdy(1);
  EXPECT_TRUE(next->message());
}

TEST_F(Incident, a_backlog_that_nobody_reads_is_named_and_stalls_a_drain) {
  install();
  publish("q-1", "orders");
  change(R"({"maintenance":{"broker":"q-1"}})");
  ASSERT_TRUE(says("orders: 1 (no Channel)")) << story();
  EXPECT_TRUE(stalls("BacklogNotConsumed", 130)) << story();
}

TEST_F(Incident, maintenance_holds_until_it_is_lifted) {
  install();
  change(R"({"maintenance":{"broker":"q-1"}})");
  ASSERT_TRUE(says("q-1 is drained and out of service")) << story();
  const auto serves = [&] { return !k8s.program<broker::Broker>("q-1")->draining(); };
  remove("Pod", "q-0");
  EXPECT_FALSE(world.run_until(serves, 60 * kSecond)) << story();
  change(R"({"image":"rq:nowhere"})");
  EXPECT_FALSE(world.run_until(serves, 60 * kSecond)) << story();
  change(R"({"image":"rq:1","maxTopics":10000,"minBrokers":9,"maxBrokers":1})");
  EXPECT_FALSE(world.run_until(serves, 60 * kSecond)) << story();
  change(R"({"minBrokers":1,"maxBrokers":3})");

  // Its Node is serviced for longer than a rollout may take.
  const std::string node = node_of("q-1");
  cordon(node, true);
  remove("Pod", "q-1");
  world.run_for(700 * kSecond);
  EXPECT_EQ(status("phase"), "Maintenance") << story();
  EXPECT_EQ(condition("Stalled", "status"), "False");
  cordon(node, false);
  ASSERT_TRUE(says("q-1 is drained and out of service")) << story();
  change(R"({"maintenance":null})");
  EXPECT_TRUE(settles()) << story();
}

TEST_F(Incident, an_outage_longer_than_the_timeout_needs_no_retry) {
  install(R"(,"rollout":{"timeoutSeconds":60})");
  const std::string node = node_of("q-1");
  k8s.lose_node(node, sim::Kubelet::Loss::power);
  ASSERT_TRUE(stalls("BrokerUnavailable", 200)) << story();
  k8s.return_node(node);
  EXPECT_TRUE(settles()) << story();
  EXPECT_TRUE(warnings("RolloutFailed").empty());
}

class Expansion : public Incident, public testing::WithParamInterface<const char*> {};

TEST_P(Expansion, that_failed_is_explained_and_can_be_corrected) {
  merge("StorageClass", "local-path", R"({"parameters":{"largest":"1Ti"}})");
  install(R"(,"maxBrokers":2)");
  change(R"({"storageSize":"100Ti"})");
  ASSERT_TRUE(stalls("StorageBlocked", 60)) << story();
  EXPECT_TRUE(says("the largest volume is 1Ti", 1)) << story();
  change(fmt::format(R"({{"storageSize":"{}","image":"rq:2"}})", GetParam()));
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(k8s.find("PersistentVolumeClaim", "data-q-0")->at("status").at("capacity").at("storage"), GetParam());
  expect_no_writes();
}

INSTANTIATE_TEST_SUITE_P(To, Expansion, testing::Values("200Gi", "100Gi"));

TEST(Names, that_no_Service_or_Pod_could_have_are_refused) {
  EXPECT_EQ(defect_of_name(std::string(52, 'a')), "");
  for (const std::string& name : {std::string(53, 'a'), std::string("a.b"), std::string("1st")})
    EXPECT_NE(defect_of_name(name), "");
}

TEST_F(Incident, a_rollout_waits_for_a_stalled_disk_and_the_condition_names_its_Broker) {
  install();
  const auto uids = [&] { return uid("Pod", "q-0") + uid("Pod", "q-1") + uid("Pod", "q-2"); };
  const std::string before = uids();
  k8s.disk("data-q-0")->faults = {.stall = 1024, .stall_ns_max = 200 * kSecond};
  const auto producer = connect("q-0");
  producer->pub("t", "m");
  world.run_for(4 * kSecond);
  change(R"({"maxTopics":77})");  // while its Pod is still ready
  EXPECT_FALSE(stalls("StorageStalled", 115));
  ASSERT_TRUE(stalls("StorageStalled", 30)) << story();
  EXPECT_NE(condition("Stalled", "message").find("q-0"), std::string::npos);
  EXPECT_EQ(uids(), before);
  k8s.disk("data-q-0")->faults.stall = 0;
  ASSERT_TRUE(settles(600)) << story();
  EXPECT_NE(uids(), before);
}

}  // namespace
}  // namespace rq::op
