// The loop over seeds, for every simulation. It prints each finding with the command that replays it, and then a summary.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/table/simulations.h"

namespace rq::sim {

// Everything beside the seed that decides a run. All three plans must be valid, and they apply in this order.
struct Recipe {
  std::string plant, plant_plan;    // a planted bug, and the plan that exposes it
  std::optional<std::string> plan;  // With it, the seed draws no plan.
  std::string set;
};

struct Series {
  static constexpr std::uint64_t kRepeatEvery = 16;  // The multiples of this run twice, and must give the same trace hash.

  Recipe recipe;
  std::uint64_t first = 1;
  // Without either limit, the first seed runs alone, twice, and is reported in full.
  std::optional<std::uint64_t> last;
  std::int64_t seconds = 0;  // of CPU time, so that a busy machine runs as many seeds as an idle one
  bool trace = false, hashes = false, figures = false, probes = false, keep_going = false, minimise = false;
  bool report_timing = false;  // A broken timing rule is printed, and only a safety rule fails the seed.
  std::function<bool(std::uint64_t seed, const RunResult& run)> export_directories;  // optional; false fails the seed
};

// True when no seed has a finding.
bool run_series(const Runner& runner, const Series& series);

}  // namespace rq::sim
