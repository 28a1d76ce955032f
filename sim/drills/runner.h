// One seed of the drills. A drill brings about one situation that the manual describes, with sizes, times and settings that the
// seed draws. No other fault excuses anything, so the answers, their delays, the counters and the log are checked exactly.
#pragma once

#include "sim/kit/plan_text.h"
#include "sim/kit/run.h"

namespace rq::sim::drills {

struct Plan : WrittenPlan<Plan> {
  std::int64_t drill = 0;  // its place in the list, counted round; by default the seed
  static std::span<const Key> keys();
};

// Options with which every seed performs this drill, wherever it stands in the list.
RunOptions only(std::string_view drill);

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::drills
