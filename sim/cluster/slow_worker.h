// A healthy cluster has a backlog on every Broker, and a single worker pulls jobs that take minutes. Most Brokers then have no
// consumer for most of the time.
//
//  PU3 `doctor` finds no fault with that Channel.
#pragma once

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

void try_slow_worker(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
