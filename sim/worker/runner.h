// The worker's simulation: `rustqueuectl consume` between real Brokers and a function that has every kind of trouble.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::worker {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::worker
