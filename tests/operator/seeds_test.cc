// Seeds of a RustQueue on Kubernetes.
#include <gtest/gtest.h>

#include "sim/operator/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim::ops {
namespace {

TEST(OperatorSeeds, every_regression_stays_fixed) { expect_regressions_fixed("sim/operator/regressions", &ops::run_seed); }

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

}  // namespace
}  // namespace rq::sim::ops
