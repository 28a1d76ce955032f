// What every simulation does with a world at the end of a seed.
//
//  TB1 No program takes far more turns than its starts, the time and the work of the clients explain.
#pragma once

#include <string>

#include "io/sim/world.h"
#include "sim/kit/run.h"

namespace rq::sim {

// The breach of that rule so far, or nothing. A run that asks in between is spared the rest of a program's busy loop.
std::string excess_of_turns(World& world);

// Adds the world's hash, events and time to `result`, and judges the turns. If the seed has failed, the report gets the time, the
// faults and the warnings.
void conclude(World& world, RunResult& result);

}  // namespace rq::sim
