// Seeds of the simulated cluster.
#include <gtest/gtest.h>

#include "sim/cluster/runner.h"
#include "tests/sim/probe_scenarios.h"
#include "tests/support/regressions.h"

namespace rq::sim::cluster {
namespace {

void run_seeds(std::uint64_t count) {
  for (std::uint64_t seed = 1; seed <= count; ++seed) {
    const RunResult result = run_seed(seed);
    ASSERT_EQ(result.failure, "") << "rustqueue-sim --cluster --seed " << seed << "\nplan: " << result.plan;
  }
}

TEST(Cluster, SeedsHaveNoFinding) { run_seeds(100); }

TEST(Cluster, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/cluster/regressions", &cluster::run_seed); }

TEST(Cluster, BrokersThatComeBackElsewhereAreFoundThere) {
  for (const std::string moves : {"moves=1", "moves=2"}) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
      ASSERT_EQ(run_seed(seed, {{}, moves + " kill_ms=8000 drain_ms=10000"}).failure, "") << seed << " " << moves;
  }
}

// G-32: an acknowledged message is stored, and only a publish in doubt can be stored twice.
TEST(Cluster, KodoThroughGatewaysLosesAndDuplicatesNothing) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = run_seed(seed, {{}, "kodo=1 kill_ms=3000 drain_ms=5000 nsq_producers=0"});
    ASSERT_EQ(result.failure, "") << seed;
    EXPECT_GT(result.acknowledgements, 0u) << seed;
  }
}

TEST(Cluster, TheSameSeedIsTheSameRun) {
  const RunResult one = run_seed(7), other = run_seed(7);
  EXPECT_EQ(one.trace_hash, other.trace_hash);
  EXPECT_EQ(one.events, other.events);
}

}  // namespace
}  // namespace rq::sim::cluster

void rq::sim::scenarios::cluster_seeds() {
  cluster::run_seeds(60);
  // Brokers stop without a drain beforehand, so that publishes cross their close.
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const char* plan = "orderly=1 brokers=3 notice_ms=0 drained_ms=0 net_us=20000 publishes=600 gap_ms=30";
    ASSERT_EQ(cluster::run_seed(seed, {{}, plan}).failure, "") << seed;
  }
}
