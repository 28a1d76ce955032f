// One seed of the liveness simulation: a healthy Broker whose clients get in each other's way, judged by the liveness oracle.
//
//  traffic  clients publish, defer, requeue, time out and reconnect, beside stalled consumers, floods and refused dead letters
//  calm     publishing ends and consumers finish what they get, while the stalled ones still hold on
//  drain    the stalled consumers are replaced by working ones, until nothing is due in the near future
//
// Disk, network and process do not fail here, and io::buggify() slows nothing down, because no bound would hold.
// sim/broker/runner.h has those faults.
//
//  BL1 (timing) A due message and a ready consumer meet within a bound.
//  BL2 The Broker keeps running. It sends a client that reads no error and no unknown message, and does not close it.
//  BL3 No message starves, and in the end every due message is finished.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/kit/run.h"

namespace rq::sim::liveness {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::liveness
