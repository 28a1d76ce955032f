// The Broker's seeds with particular plans, its regressions, and its plans as text. The stage `sim` runs the plain seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "core/base/probe.h"
#include "core/base/time.h"
#include "sim/broker/runner.h"
#include "sim/broker/swarm.h"
#include "tests/support/regressions.h"

namespace rq::sim {
namespace {

// Runs seeds first..last-1 with these parts of the plan and looks at each result.
void each_is_clean(std::uint64_t first, std::uint64_t last, const std::string& overrides,
                   const std::function<void(const RunResult&)>& look) {
  for (std::uint64_t seed = first; seed < last; ++seed) {
    RunOptions options;
    options.overrides = overrides;
    const RunResult result = run_seed(seed, options);
    EXPECT_EQ(result.failure, "") << "replay: rustqueue-sim --seed " << seed << " --set \"" << overrides << "\"\n"
                                  << result.plan << "\n"
                                  << result.report;
    look(result);
  }
}

// Good clients over TLS and compression, beside others that break off, send garbage and bombs, or never read.
TEST(Seeds, ClientsThatMisbehaveHarmNoGoodOne) {
  std::uint64_t misdeeds = 0, acknowledged = 0;
  each_is_clean(200, 215, "layers=1024 rude=3", [&](const RunResult& result) {
    misdeeds += result.figures.counts.at("misbehaving connections");
    acknowledged += result.acknowledgements;
  });
  EXPECT_GT(misdeeds, 50u);
  EXPECT_GT(acknowledged, 300u);
}

TEST(Seeds, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/broker/regressions", &sim::run_seed); }

TEST(Seeds, LargePlansCarryThousandsOfMessages) {
  std::uint64_t acknowledged = 0;
  each_is_clean(1, 11, "busy=1", [&](const RunResult& result) { acknowledged += result.acknowledgements; });
  EXPECT_GT(acknowledged, 10'000u);
  each_is_clean(4, 6, "life=1", [&](const RunResult& result) {
    EXPECT_GT(result.acknowledgements, 1'000u);
    EXPECT_GT(result.virtual_ns, 3'600 * kSecond);
  });
}

TEST(Seeds, EveryDrawnConfigurationPassesTheProductsValidation) {
  for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
    const Swarm swarm = Swarm::draw(Random(seed));
    const auto refused = broker::validate(swarm.config());
    ASSERT_FALSE(refused.has_value()) << "seed " << seed << ": " << *refused << "\n" << swarm.text();
  }
}

TEST(Seeds, LiveFeedsReadAmongEverythingElse) {
  std::uint64_t messages = 0;
  each_is_clean(300, 310, "feeds=2 policy_gap_ms=400",
                [&](const RunResult& result) { messages += result.figures.counts.at("feed messages"); });
  EXPECT_GT(messages, 0u);
}

// Two lookup servers, one of which never answers well.
TEST(Seeds, ABrokenLookupServerHarmsNobody) {
  std::uint64_t learned = 0;
  each_is_clean(400, 412, "lookups=2 lookup_broken=1 lookup_gap_ms=1500 lookup_lies=100",
                [&](const RunResult& result) { learned += result.figures.counts.at("Channels learned"); });
  EXPECT_GT(learned, 0u);
}

TEST(Seeds, HalfOfTheSeedsAtLevel3Compact) {
  const auto compactions = [] {
    std::uint64_t hits = 0;
    for (const Probe* probe = probe_list(); probe != nullptr; probe = probe->next)
      if (std::string_view(probe->name).starts_with("compaction:")) hits += probe->hits;
    return hits;
  };
  std::uint64_t before = compactions(), compacting = 0;
  each_is_clean(500, 560, "journal=1 bulk_ms=0 rehearsals=0 chain_ms=0",  // Those plans store too few messages.
                [&](const RunResult&) { compacting += std::exchange(before, compactions()) != compactions() ? 1 : 0; });
  EXPECT_GE(compacting, 30u);
}

TEST(Seeds, APlanSurvivesAsText) {
  const Swarm drawn = Swarm::draw(Random(7));
  Swarm read;
  std::string error;
  ASSERT_TRUE(read.apply(drawn.text(), error)) << error;
  EXPECT_EQ(read.text(), drawn.text());
  EXPECT_FALSE(read.apply("no_such_key=1", error));
  EXPECT_FALSE(read.apply("rdy=x", error));
  EXPECT_FALSE(read.apply("rdy", error));
}

TEST(Seeds, OverridingOneKeyLeavesTheOthers) {
  Swarm drawn = Swarm::draw(Random(7));
  const Swarm again = Swarm::draw(Random(7));
  drawn.kill_ms = again.kill_ms;
  EXPECT_EQ(drawn.text(), again.text());
}

}  // namespace
}  // namespace rq::sim
