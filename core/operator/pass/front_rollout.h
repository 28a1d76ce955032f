// Whether discovery and the proxy get the Pods that the spec asks for. Kubernetes replaces them and keeps the old ones while the
// new ones do not start, so nothing else would show that a change has not arrived.
//
//  I1 A rollout that makes progress is no trouble, and neither is one lost replica while others serve on the desired template.
#pragma once

#include <string>

#include "core/operator/objects/observation.h"

namespace rq::op {

std::string front_trouble(const Observation& seen);  // for people; empty: neither is stuck

}  // namespace rq::op
