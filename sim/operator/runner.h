// One seed of a RustQueue on Kubernetes: operators, Brokers, discovery, proxies and clients in one simulated cluster.
//
//  safety    users and accidents as the plan has them, and Witness looks at every request
//  liveness  everything heals, and the object can be fulfilled: within bounded virtual time the cluster is as it says, every
//            acknowledged message has reached its Channel, operators see what is there, and nothing is written any more
#pragma once

#include <cstdint>

#include "sim/cluster/runner.h"

namespace rq::sim::ops {

cluster::Result run_seed(std::uint64_t seed, const cluster::Options& options = {});

}  // namespace rq::sim::ops
