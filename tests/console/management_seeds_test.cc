// Seeds of people who change Topics and Channels by the Console, and the bugs planted in that.
#include <gtest/gtest.h>

#include "sim/console/plants.h"
#include "sim/console/runner.h"

namespace rq::sim::desk {
namespace {

TEST(ManagementSeeds, WhateverDiesEachChangeIsMadeOnceOrSaysWhyNot) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const RunResult result = run_seed(seed);
    ASSERT_EQ(result.failure, "") << "rustqueue-sim --console --seed " << seed << "\nplan: " << result.plan;
  }
}

TEST(ManagementSeeds, ADeleteReachesABrokerThatWasCreatingTheTopicWhenItsFenceArrived) {
  EXPECT_EQ(run_seed(106788853055504).failure, "");
}

TEST(ManagementSeeds, TheSameSeedIsTheSameRun) {
  const RunResult one = run_seed(7), other = run_seed(7);
  EXPECT_EQ(one.trace_hash, other.trace_hash);
  EXPECT_EQ(one.events, other.events);
}

class ManagementPlants : public testing::TestWithParam<std::size_t> {};

TEST_P(ManagementPlants, IsCaught) {
  const Plant& plant = plants()[GetParam()];
  for (std::uint64_t attempt = 0; attempt < plant.seeds_max; ++attempt)
    if (!run_seed(plant.seed_of_attempt(attempt), {{plant.name}, plant.plan}).failure.empty()) return;
  ADD_FAILURE() << plant.name << " is not caught within " << plant.seeds_max << " seeds";
}

INSTANTIATE_TEST_SUITE_P(All, ManagementPlants, testing::Range(std::size_t{0}, plants().size()),
                         [](const auto& param) { return plants()[param.param].name; });

}  // namespace
}  // namespace rq::sim::desk
