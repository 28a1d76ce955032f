// One seed in which jobs keep failing, and people retry and discard them through the Console.
//
//  safety    the Console and the Brokers crash, stall and lose power; LetterBook and LetterPerson judge what happens
//  liveness  everything heals, paging must show what the Brokers have, and "retry all" must let every remaining job finish
//
//  FJ5 Once everything has healed, every request gets its response, and a retry of all leaves no dead letter.
#pragma once

#include "io/sim/world.h"
#include "sim/console/plan.h"
#include "sim/kit/run.h"

namespace rq::sim::desk {

RunResult run_letters(World& world, const Plan& plan);

}  // namespace rq::sim::desk
