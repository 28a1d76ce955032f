// One seed of the retention simulation: one user combines everything that keeps or removes messages, one action at a time, and
// ledger/stock.h counts exactly. Faults in the middle of an action are in sim/broker.
//
//  S10 The Broker keeps running, and answers each command as the manual says.
#pragma once

#include "sim/kit/run.h"

namespace rq::sim::retention {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::retention
