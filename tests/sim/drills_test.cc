#include <gtest/gtest.h>

#include "sim/drills/runner.h"

namespace rq::sim::drills {

// In these seeds, a fast disk at level 3 starts a group of the journal for almost every FIN of many Channels.
TEST(Drills, BusyChannelsDoNotJoinEveryGroup) {
  const RunOptions options = only("many_channels_keep_their_pace");
  for (const std::uint64_t seed : {7, 8, 22}) EXPECT_EQ(run_seed(seed, options).failure, "") << "seed " << seed;
}

TEST(Drills, TheMetricsIncludeTheLastGroups) {
  const RunOptions options = only("a_group_has_a_limit");
  EXPECT_EQ(run_seed(1'198, options).failure, "");
}

// In this seed, the Broker refuses a client just as the others leave, and notices the free connections 2 ms later.
TEST(Drills, AReportMayEndRightAfterTheLastRefusal) {
  const RunOptions options = only("a_limit_on_connections_ends_with_them");
  EXPECT_EQ(run_seed(239'152'515'846'296, options).failure, "");
}

}  // namespace rq::sim::drills
