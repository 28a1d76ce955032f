// One seed of the joint simulation: operators, Brokers, discovery, proxies and the Console as Pods of one simulated Kubernetes,
// with producers, consumers and users.
//
//  safety  users and faults act as the plan says, while the ledger, the Witness and the parts (part.h) judge
//  settle  the faults end, a person follows the manual (runbook.h), and the cluster comes to match its spec
//  drain   every acknowledged message is delivered
//  rest    the clients leave, the operators' caches are current, and nothing is written any more
//
//  JX1 Once the faults have ended and a person follows the manual, the cluster comes to match its spec, and every request ends.
//  JX2 At rest the operators' caches are current, and they write nothing.
//  JX3 Clients and rustqueuectl get well-formed responses, and no valid request is called invalid.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::ops {

RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::ops
