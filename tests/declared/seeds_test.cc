// Seeds of the retention simulation.
#include <gtest/gtest.h>

#include "sim/retention/runner.h"

namespace rq::sim::retention {
namespace {

TEST(RetentionSeeds, HaveNoFindingAndRepeatExactly) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    ASSERT_EQ(run_seed(seed).failure, "") << "rustqueue-sim --retention --seed " << seed;
  EXPECT_EQ(run_seed(7).trace_hash, run_seed(7).trace_hash);
}

}  // namespace
}  // namespace rq::sim::retention
