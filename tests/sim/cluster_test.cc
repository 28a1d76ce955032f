// Seeds of the simulated cluster.
#include <gtest/gtest.h>

#include "sim/cluster/runner.h"
#include "tests/sim/probe_scenarios.h"
#include "tests/support/regressions.h"

namespace rq::sim::cluster {
namespace {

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

}  // namespace
}  // namespace rq::sim::cluster

void rq::sim::scenarios::cluster_seeds() {
  // Brokers stop without a drain beforehand, so that publishes cross their close.
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const char* plan = "orderly=1 brokers=3 notice_ms=0 drained_ms=0 net_us=20000 publishes=600 gap_ms=30";
    ASSERT_EQ(cluster::run_seed(seed, {{}, plan}).failure, "") << seed;
  }
  // Partitions and resets cut the proxy's handshakes with its Brokers.
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const char* plan = "https=2 brokers=3 http_producers=2 cut_ms=4000 reset=30";
    ASSERT_EQ(cluster::run_seed(seed, {.plants = {}, .overrides = plan, .plain = true}).failure, "") << seed;
  }
}
