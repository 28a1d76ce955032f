// One seed of the simulation of original IDs. An application knows each job only by the ID of its publish, and cancels, finds,
// purges and redrives by it, while other requests move, reject, redrive and rewind, and the Broker crashes. book.h has the rules.
#pragma once

#include "sim/kit/run.h"

namespace rq::sim::originals {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::originals
