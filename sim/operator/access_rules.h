// What is not an operator's to touch or to use:
//
//  JA1 It writes in its namespace only, and nothing that belongs to the whole cluster.
//  JA2 It deletes no Pod of somebody else, whatever that is called.
//  JA3 It writes no Secret but the one that it makes, and that one has three tokens that differ.
//  JA4 While the RustQueue names a Secret without such tokens it only reports, puts Brokers back into service, closes
//     external access, and keeps the budget in step with a leaving Broker.
//  JA5 A Broker is shown the admin token with a command, and the registry token with a question.
#pragma once

#include <string>

#include "sim/operator/deed.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

// Empty: none. `queue`: as the pass read it.
std::string defect_of_access(Site& site, const Deed& deed, const kube::Json& queue);
std::string defect_of_call(Site& site, const Tap::Request& call, const kube::Json& queue);  // to a Broker

}  // namespace rq::sim::ops
