// Producers give up on their publishes while every Broker is down, and the Brokers return before the proxy would give up.
//
//  Q1 No Broker gets a publish whose caller had closed its connection before that Broker returned.
#pragma once

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

void send_quitters(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
