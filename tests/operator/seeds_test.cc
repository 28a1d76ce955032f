// Seeds of a RustQueue on Kubernetes, and the bugs planted in its operator.
#include <gtest/gtest.h>

#include "sim/operator/plants.h"
#include "sim/operator/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim::ops {
namespace {

TEST(OperatorSeeds, every_regression_stays_fixed) { expect_regressions_fixed("sim/operator/regressions", &ops::run_seed); }

TEST(OperatorSeeds, OP102_whatever_happens_no_message_is_lost_and_the_cluster_comes_to_rest) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const RunResult result = run_seed(seed);
    ASSERT_EQ(result.failure, "") << "rustqueue-sim --operator --seed " << seed << "\nplan: " << result.plan;
  }
}

TEST(OperatorSeeds, a_seed_has_dense_traffic_and_reports_its_availability) {
  const RunResult result = run_seed(1, {{}, "producers=2 http_producers=1 publishes=200 spec_ms=0 blunder_ms=0"});
  EXPECT_EQ(result.failure, "");
  EXPECT_GT(result.acknowledgements, 1'000u);
  EXPECT_TRUE(result.figures.counts.contains("publish errors"));
  EXPECT_TRUE(result.figures.peaks.contains("delivery gap (ms)"));
}

TEST(OperatorSeeds, a_Topic_that_was_filled_through_the_proxy_is_managed_on_every_owner) {
  for (const std::uint64_t seed : {6000, 6001}) EXPECT_EQ(run_seed(seed, {{}, "console=2"}).failure, "") << seed;
}

TEST(OperatorSeeds, a_walk_ends_at_rest_and_finds_a_planted_bug) {
  EXPECT_EQ(run_seed(1, {{}, "walk=500 nodes=3"}).failure, "");
  EXPECT_NE(run_seed(1, {{"replace_two"}, "walk=10000 nodes=3"}).failure, "");
}

TEST(OperatorSeeds, the_same_seed_is_the_same_run) {
  const RunResult one = run_seed(7), other = run_seed(7);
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
