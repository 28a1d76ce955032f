// One seed of a Console that changes Topics and Channels: people, clients and accidents around one queue in one simulated world.
//
//  safety    the plan's faults are on; Journal, Names and Stock look at everything
//  liveness  everything heals: within bounded virtual time each operation has ended, and objects and Brokers say the same
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::desk {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::desk
