// While a Broker's Pod is away, the scheduler may give its Node to a Broker that has no volume yet. Two local volumes then lie on
// one Node, where only one Broker may run. No operator can mend that; an administrator moves one of them.
#pragma once

#include "sim/kube/nodes/kubernetes.h"

namespace rq::sim::ops {

int part_volumes(Kubernetes& k8s);  // moves them, with their data, to Nodes that have none; returns how many

}  // namespace rq::sim::ops
