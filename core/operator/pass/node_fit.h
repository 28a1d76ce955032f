// The scheduler's rules for one Node, as far as the operator needs them to tell whether a Broker can run there.
#pragma once

#include "core/kube/json.h"

namespace rq::op {

// The key of a taint that keeps new Pods off the Node and that none of `tolerations` covers; empty: there is none. A cordon
// counts as the taint node.kubernetes.io/unschedulable.
std::string_view repelling_taint(const kube::Json& node, const boost::json::array& tolerations);

// Whether the node affinity of a PersistentVolume admits the Node.
bool volume_fits(const kube::Json& volume, const kube::Json& node);
// No other Node can use it, so its data goes with this one.
bool volume_is_on(const kube::Json& volume, const kube::Json& node);

}  // namespace rq::op
