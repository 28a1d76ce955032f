// One seed: a Broker, producers, consumers and an administrator in one simulated world, through three phases.
//
//  safety    the plan's faults are on: kills, power losses, failing disks, cut networks
//  liveness  everything heals; within bounded virtual time every acknowledged message must have been finished, and the lookup
//            servers know the Broker's names. At feature level 3, compaction must first reach its bound (sim/broker/disk_bound.h)
//  audit     clean stop, opened twice without a difference, power loss, everything left is consumed, the ledger is judged
//
// Some plans then damage copies of the directory that the safety phase left (sim/broker/damage_trials.h).
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim
