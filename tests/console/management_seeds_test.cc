// Seeds of people who change Topics and Channels by the Console.
#include <gtest/gtest.h>

#include "sim/console/runner.h"

namespace rq::sim::desk {
namespace {

TEST(ManagementSeeds, ADeleteReachesABrokerThatWasCreatingTheTopicWhenItsFenceArrived) {
  EXPECT_EQ(run_seed(106788853055504).failure, "");
}

}  // namespace
}  // namespace rq::sim::desk
