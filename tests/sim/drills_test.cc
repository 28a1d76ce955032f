#include <gtest/gtest.h>

#include "sim/drills/runner.h"

namespace rq::sim::drills {

TEST(Drills, PassAndRepeatThemselves) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const RunResult run = run_seed(seed);
    EXPECT_EQ(run.failure, "") << "seed " << seed;
    EXPECT_EQ(run.trace_hash, run_seed(seed).trace_hash) << "seed " << seed;
  }
}

}  // namespace rq::sim::drills
