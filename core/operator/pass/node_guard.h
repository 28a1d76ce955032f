// Karpenter takes a Pod with a local volume for movable, and deletes its Node to save money. An annotation on the Pod forbids
// that.
//
//  I1 It is added to the running Pod, so no Broker restarts for it. A value that the user has set stays.
//  I2 Only Brokers on Karpenter's Nodes get it, and only where the volume is on that Node.
#pragma once

#include <optional>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

std::vector<Step> guard_nodes(const Observation& seen);

// Drift can override the annotation of a Pod, but not that of its Node, which the operator may not write. This condition names
// the Nodes that lack it. Nothing for a cluster that has never had such a Node.
std::optional<Condition> nodes_protected(const Observation& seen);

}  // namespace rq::op
