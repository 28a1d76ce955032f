// Seeds of the retention simulation, and the bugs that are planted for it.
#include <gtest/gtest.h>

#include "sim/retention/runner.h"

namespace rq::sim::retention {
namespace {

TEST(RetentionSeeds, HaveNoFindingAndRepeatExactly) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    ASSERT_EQ(run_seed(seed).failure, "") << "rustqueue-sim --retention --seed " << seed;
  EXPECT_EQ(run_seed(7).trace_hash, run_seed(7).trace_hash);
}

TEST(RetentionSeeds, CatchEveryPlantedBug) {
  for (const Plant& plant : plants()) {
    std::uint64_t seed = 0;
    std::string caught;
    while (caught.empty() && seed < plant.seeds_max) caught = run_seed(++seed, {{plant.name}, plant.plan}).failure;
    EXPECT_TRUE(caught.starts_with("S")) << plant.name << ": " << caught;
    EXPECT_EQ(run_seed(seed, {{}, plant.plan}).failure, "") << plant.name << " is not the cause in seed " << seed;
  }
}

}  // namespace
}  // namespace rq::sim::retention
