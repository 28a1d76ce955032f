// The loop over seeds, on a runner whose findings the test decides. tests/sim/program_test.py runs it on the real ones.
#include "sim/table/series.h"

#include <gtest/gtest.h>

#include <vector>

#include "sim/cluster/plan.h"
#include "sim/kit/rules.h"
#include "sim/table/minimise.h"

namespace rq::sim {
namespace {

class SeriesTest : public testing::Test {
 protected:
  using Seeds = std::vector<std::uint64_t>;

  // Seed 32 is not deterministic, and any seed fails with `kill_ms`. The kind of that failure depends on `cut_ms`.
  static RunResult scripted(std::uint64_t seed, const RunOptions& options) {
    ran.push_back(seed);
    RunResult out;
    cluster::Plan plan;
    plan.apply(options.overrides, out.failure);
    out.plan = plan.text();
    out.trace_hash = seed == 32 ? ran.size() : seed;
    if (plan.kill_ms > 0) out.failure = plan.cut_ms > 0 ? std::to_string(plan.brokers) + " Brokers lose a message" : "a stall";
    return out;
  }

  bool passes(std::uint64_t first, std::optional<std::uint64_t> last) {
    Runner runner{};
    for (const Simulation& each : simulations())
      if (each.name == "cluster") runner = each.runner;
    runner.run = run;
    series.first = first;
    series.last = last;
    ran.clear();
    testing::internal::CaptureStdout();
    const bool good = run_series(runner, series);
    printed = testing::internal::GetCapturedStdout();
    return good;
  }
  bool says(const char* text) const { return printed.find(text) != std::string::npos; }

  static inline Seeds ran;
  decltype(Runner::run) run = &scripted;
  Series series;
  std::string printed;
};

TEST_F(SeriesTest, ASingleSeedAndEverySixteenthRunTwice) {
  EXPECT_TRUE(passes(15, 17));
  EXPECT_EQ(ran, (Seeds{15, 16, 16, 17}));
  EXPECT_TRUE(passes(7, std::nullopt));
  EXPECT_EQ(ran, (Seeds{7, 7}));
}

TEST_F(SeriesTest, ASecondRunWithAnotherHashEndsTheSeries) {
  EXPECT_FALSE(passes(31, 33));
  EXPECT_EQ(ran, (Seeds{31, 32, 32}));
  EXPECT_TRUE(says("seed 32: FAILED: not deterministic") && says("replay: rustqueue-sim --cluster --seed 32\n")) << printed;
}

TEST_F(SeriesTest, ASeriesThatKeepsGoingStillFails) {
  series.keep_going = true;
  EXPECT_FALSE(passes(32, 33));
  EXPECT_EQ(ran, (Seeds{32, 32, 33}));
}

TEST_F(SeriesTest, ARangeEndsAtTheLargestSeed) {
  EXPECT_TRUE(passes(UINT64_MAX, UINT64_MAX));
  EXPECT_EQ(ran, Seeds{UINT64_MAX});
}

TEST_F(SeriesTest, AMinimisedCommandKeepsTheKindOfFailureAndUndoesThePlantsNeedlessKeys) {
  series.minimise = true;
  series.recipe = {"bug", "brokers=5 kill_ms=1", std::nullopt, "topics=9 cut_ms=2"};
  EXPECT_FALSE(passes(1, 1));
  EXPECT_TRUE(says("minimised: rustqueue-sim --cluster --seed 1 --plant bug --plan \"brokers=3 cut_ms=2\"\n")) << printed;
}

// Seed 2 is late. Seed 4 is late too, and loses a message afterwards.
RunResult late_seeds(std::uint64_t seed, const RunOptions&) {
  if (seed % 2 == 0 && !is_waived("V1: late")) return {.failure = "V1: late", .plan = ""};
  return {.failure = seed == 4 ? "A1: lost" : "", .plan = ""};
}

TEST_F(SeriesTest, ATimingRuleFailsASeedUnlessItIsOnlyReported) {
  run = &late_seeds;
  EXPECT_FALSE(passes(1, 3));
  EXPECT_TRUE(says("seed 2: FAILED: V1: late") && says("2 seeds")) << printed;
  series.report_timing = true;
  EXPECT_TRUE(passes(1, 3));
  EXPECT_TRUE(says("seed 2: TIMING: V1: late") && says("3 seeds") && !says("FAILED")) << printed;
}

TEST_F(SeriesTest, ASeedWithABrokenTimingRuleStillGetsItsSafetyChecks) {
  run = &late_seeds;
  series.report_timing = true;
  EXPECT_FALSE(passes(4, 4));
  EXPECT_TRUE(says("seed 4: TIMING: V1: late") && says("seed 4: FAILED: A1: lost")) << printed;
}

TEST(FailureKind, KeepsTheRuleAndDropsTheDetails) {
  EXPECT_EQ(failure_kind("ledger: L4 message 7 is lost: t0"), "ledger: L4");
  EXPECT_EQ(failure_kind("audit: the states differ"), "audit");
  EXPECT_EQ(failure_kind("D2: queue-1 delivers while it is frozen"), "D2");
  EXPECT_EQ(failure_kind("it deletes claim data-1 (after 20 ms; Ready: yes)"), "it deletes claim #");
}

}  // namespace
}  // namespace rq::sim
