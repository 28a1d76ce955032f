// The end of a seed whose workers have all been killed, whatever they were doing.
//
//  PU4 Once the workers have gone, no Broker keeps a lease or a watcher, and no proxy a receive.
#pragma once

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

void expect_no_trace_of_workers(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
