// Seeds of a RustQueue on Kubernetes, and the bugs planted in its operator.
#include <gtest/gtest.h>

#include "sim/operator/plants.h"
#include "sim/operator/runner.h"

namespace rq::sim::ops {
namespace {

const cluster::Options kLevel1{{}, "journal=0"};  // for seeds whose story was found there

TEST(OperatorSeeds, OP102_whatever_happens_no_message_is_lost_and_the_cluster_comes_to_rest) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const cluster::Result result = run_seed(seed);
    ASSERT_EQ(result.failure, "") << "rustqueue-sim --operator --seed " << seed << "\nplan: " << result.plan;
  }
}

// The configuration is deleted while a new storage level is asked for and not yet allowed.
TEST(OperatorSeeds, a_restored_configuration_asks_for_nothing_new) {
  EXPECT_EQ(run_seed(700144, {{}, "blunder_ms=0 overtaken=0"}).failure, "");
}

// Two Brokers get their volumes on one Node.
TEST(OperatorSeeds, a_cluster_goes_on_when_a_volume_was_moved) { EXPECT_EQ(ops::run_seed(84, kLevel1).failure, ""); }

TEST(OperatorSeeds, a_seed_has_dense_traffic_and_reports_its_availability) {
  const cluster::Result result = run_seed(1, {{}, "producers=2 http_producers=1 publishes=200 spec_ms=0 blunder_ms=0"});
  EXPECT_EQ(result.failure, "");
  EXPECT_GT(result.acknowledgements, 1'000u);
  EXPECT_TRUE(result.figures.counts.contains("publish errors"));
  EXPECT_TRUE(result.figures.peaks.contains("delivery gap (ms)"));
}

TEST(OperatorSeeds, a_Topic_that_was_filled_through_the_proxy_is_managed_on_every_owner) {
  for (const std::uint64_t seed : {6000, 6001}) EXPECT_EQ(run_seed(seed, {{}, "console=2"}).failure, "") << seed;
}

// The API server's cache still lacks a Broker's new Pod, and a scale-down has lowered the number of Brokers that are expected.
TEST(OperatorSeeds, a_stale_list_of_Pods_does_not_make_an_operation_skip_an_owner) {
  EXPECT_EQ(ops::run_seed(12028, kLevel1).failure, "");
}

// One Broker waits for the Node that a scale-down will free, and two others have disk pressure from a value that was corrected.
TEST(OperatorSeeds, a_scale_down_does_not_wait_for_a_repair_that_waits_for_it) {
  EXPECT_EQ(ops::run_seed(20137, kLevel1).failure, "");
}

// The leaving Broker restarts with disk pressure, and the Console cannot send it the fences before it has been replaced.
TEST(OperatorSeeds, disk_pressure_does_not_hide_that_a_Broker_delivers_nothing) {
  EXPECT_EQ(ops::run_seed(20244, kLevel1).failure, "");
}

// The only Broker's container restarts while the ConfigMap has a reserve that exceeds the volume, and a token changes afterwards.
TEST(OperatorSeeds, an_outdated_Broker_can_be_misconfigured_too) { EXPECT_EQ(ops::run_seed(21061, kLevel1).failure, ""); }

TEST(OperatorSeeds, a_scale_down_removes_a_budget_that_has_lost_its_label) {
  EXPECT_EQ(ops::run_seed(21389, kLevel1).failure, "");
}

// Two Brokers cannot start with a bad image, and a third has the corrected one but no Node.
TEST(OperatorSeeds, a_Broker_without_a_Node_does_not_hold_up_a_repair) { EXPECT_EQ(ops::run_seed(21708, kLevel1).failure, ""); }

// A restarted Broker that awaits its fences rejects the first of two pipelined publishes.
TEST(OperatorSeeds, a_rejection_leaves_no_later_publish_in_doubt) { EXPECT_EQ(ops::run_seed(20158, kLevel1).failure, ""); }

// A hand-over gives a Broker its first Channel of a Topic. The one that a consumer creates later is not owed the older messages.
TEST(OperatorSeeds, a_Channel_that_was_handed_over_can_be_the_first) { EXPECT_EQ(ops::run_seed(32661, kLevel1).failure, ""); }

// One Broker is lost for good, and a third joins when the producers have stopped.
TEST(OperatorSeeds, a_Broker_that_joins_late_has_no_Topic) { EXPECT_EQ(ops::run_seed(6585561317404, kLevel1).failure, ""); }

// A Topic is resumed while a surge upgrade has left four Brokers on three Nodes.
TEST(OperatorSeeds, the_ledger_follows_more_Brokers_than_Nodes) { EXPECT_EQ(ops::run_seed(40706, kLevel1).failure, ""); }

TEST(OperatorSeeds, a_walk_ends_at_rest_and_finds_a_planted_bug) {
  EXPECT_EQ(run_seed(1, {{}, "walk=500 nodes=3"}).failure, "");
  EXPECT_NE(run_seed(1, {{"replace_two"}, "walk=10000 nodes=3"}).failure, "");
}

TEST(OperatorSeeds, the_same_seed_is_the_same_run) {
  const cluster::Result one = run_seed(7), other = run_seed(7);
  EXPECT_EQ(one.trace_hash, other.trace_hash);
  EXPECT_EQ(one.events, other.events);
}

class OperatorPlants : public testing::TestWithParam<std::size_t> {};

TEST_P(OperatorPlants, is_caught) {
  const Plant& plant = plants()[GetParam()];
  for (std::uint64_t attempt = 0; attempt < plant.seeds_max; ++attempt) {
    const std::uint64_t seed = plant.seed_of_attempt(attempt);
    if (run_seed(seed, {{plant.name}, plant.plan}).failure.empty()) continue;
    EXPECT_EQ(run_seed(seed, {{}, plant.plan}).failure, "") << "the finding is not the planted bug's: seed " << seed;
    return;
  }
  ADD_FAILURE() << plant.name << " is not caught within " << plant.seeds_max << " seeds";
}

INSTANTIATE_TEST_SUITE_P(All, OperatorPlants, testing::Range(std::size_t{0}, plants().size()),
                         [](const auto& param) { return plants()[param.param].name; });

}  // namespace
}  // namespace rq::sim::ops
