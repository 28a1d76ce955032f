// One seed of the gap simulation: a week of reminders beside a Topic with a few gaps, and perhaps a Channel with all the rest.
//
//  GP1 (timing) A healthy Channel gets every accepted message in the round in which it is due.
//  GP2 A delay is refused only if the gaps of the accepted ones come near the budget, now or later. Beside a Channel
//      that has used up the budget, they must come near the share of small Topics.
//  GP3 `doctor` names the Channel that has used up the budget, and does not blame the small one.
//  GP4 The Broker runs, answers each request as the manual says, and leaves nothing behind.
//  GP5 No message comes before it is due, and in the end every accepted one has come.
#pragma once

#include "sim/kit/run.h"

namespace rq::sim::gaps {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::gaps
