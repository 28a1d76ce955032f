// Seeds of people who change Topics and Channels by the Console.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace rq::sim::desk
