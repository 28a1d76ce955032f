// One seed of a cluster: Brokers, discoveries and proxies, producers that know the proxies and consumers that know the
// discoveries, in one simulated world.
//
//  safety    the plan's faults are on, and Watch looks at everybody; or one part is sick, and Bystanders judges
//  aftermath the plan's faults end, and one more begins and stays; Availability judges this time as it judges all others
//  liveness  everything heals; within bounded virtual time every acknowledged message has reached every Channel
//
//  CR1 A Broker ends only after a fault of its disk or a request to stop.
//  CR2 Each client gets well-formed responses, and each response belongs to the request that the client takes it for.
//  CR3 Once everything has healed, every Broker serves, every request and command ends, and the proxies' budgets return to zero.
//  CR4 The registry token never reaches a Broker of another queue.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::cluster {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::cluster
