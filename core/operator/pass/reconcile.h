// One pass over a cluster, as a function: what is there in, what is to be done out. Whoever runs it does the steps in their
// order, then writes the status, and looks again after again_ns.
//
//  I1 It reads nothing and remembers nothing: the same observation gives the same plan, and after its steps an empty one.
//  I2 At most one Broker is out of service on the operator's account, and it is gone only after it said that it is done.
//  I3 Whatever stops the pass early puts every Broker back into service, except one in maintenance, and keeps discovery and
//     proxy in order. Configuration and Brokers are written only when the image, the Brokers and their volumes allow it.
//  I4 It writes and deletes no object that belongs to somebody else.
//  I5 A pass that fails still removes external access that is turned off, and narrows its ranges. It opens nothing.
#pragma once

#include <expected>
#include <string>

#include "core/operator/objects/names.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

Plan reconcile(const Observation& seen);

// When a step or a look-up of the pass failed.
Plan after_failure(const Observation& seen, const std::string& why);

// With which the operator speaks to Brokers.
struct Tokens {
  std::string admin, registry;
};
std::expected<Tokens, std::string> read_tokens(const kube::Json& secret);

}  // namespace rq::op
