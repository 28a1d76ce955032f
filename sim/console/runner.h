// One seed of a Console that changes Topics and Channels: people, clients and accidents around one queue in one simulated world.
//
//  safety    the plan's faults are on; Journal, Names and Stock look at everything
//  liveness  everything heals: within bounded virtual time each operation has ended, and objects and Brokers say the same
//
//  MR1 No program ends by itself, and the API server accepts the objects of the run.
//  MR2 Once everything has healed, each operation ends, and the objects and the Brokers agree.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::desk {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::desk
