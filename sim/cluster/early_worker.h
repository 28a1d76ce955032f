// A worker asks the proxy for a Topic that nobody has published to.
//
//  PU10 After its 204, a Broker has its Channel, so the first publish is kept for it however long it stays away.
//  PU11 No receive creates a Topic that is fenced, or one for which its client has no grant.
#pragma once

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

void try_early_worker(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
