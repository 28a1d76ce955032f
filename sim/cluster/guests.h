// Clients that visit a proxy once everything has healed, with any mix of good, bad and unfinished commands.
//
//  G1 A conversation with the proxy gets the same responses as with a Broker, and ends in the same way. So does an HTTP request.
//  G2 No Broker keeps a connection for a guest who has left.
//  G3 After SIGTERM, the proxy answers what it has taken, and exits with 0 within its grace period.
#pragma once

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

void send_guests(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
