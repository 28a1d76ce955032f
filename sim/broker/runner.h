// One seed: a Broker, producers, consumers and an administrator in one simulated world, through three phases.
//
//  safety    the plan's faults are on: kills, power losses, failing disks, cut networks
//  liveness  everything heals; within bounded virtual time every acknowledged message must have been finished, and the lookup
//            servers know the Broker's names. At feature level 3, compaction must first reach its bound (sim/broker/disk_bound.h)
//  audit     clean stop, opened twice without a difference, power loss, everything left is consumed, the ledger is judged
//
// Some plans then damage copies of the directory that the safety phase left (sim/broker/damage_trials.h).
//
//  BR1 The Broker accepts the plan's configuration, and ends only after a fault or a request to stop.
//  BR2 Each client gets only the responses that the protocol and its earlier requests allow.
//  BR3 The event loop does not ask for one turn after another without an event.
//  BR4 Once the faults have ended, the Broker serves, obeys commands, delivers every acknowledged message, and stops when asked.
//  BR5 Lookup servers come to hold exactly the Broker's names, and a new Topic gets exactly the durable Channels that they know.
//  BR6 After a clean stop, every opening finds the same state, also after a power loss.
//  BR7 A quiesced Broker neither publishes nor delivers, and its journal is empty.
//  BR8 A full volume or Topic accepts no publish. An eviction needs a full volume, and compaction keeps the bound on disk use.
//  BR9 A power loss at any moment keeps every acknowledged message and every final FIN.
//  BR10 Once the workers have stopped pulling, the Broker comes to hold no lease and no watcher.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim
