// The Kodo migration in the joint simulation. A seed covers more than 20 simulated minutes.
#include <gtest/gtest.h>

#include "sim/operator/runner.h"

namespace rq::sim::ops {
namespace {

// sim/operator/kodo_workload.h has the rule about direct publishes. One of the two publishers is never restarted and loses a
// refresh.
TEST(KodoSeeds, K_60_Kodo_moves_to_the_Gateways_within_the_grace_and_no_message_is_lost) {
  RunResult result = run_seed(1, {{}, "kodo=1 kodo_accidents=0 kodo_early_ms=100000 kodo_crash_ms=100000"});
  ASSERT_EQ(result.failure, "") << "plan: " << result.plan;
  for (const char* figure : {"Kodo attempts at a Broker", "Kodo attempts at a Gateway", "Kodo restarts", "Kodo steps too early",
                             "Kodo polls of the counters"})
    EXPECT_GT(result.figures.counts[figure], 0) << figure;
}

}  // namespace
}  // namespace rq::sim::ops
