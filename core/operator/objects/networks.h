// The networks that a spec names, such as 203.0.113.0/24.
#pragma once

#include <string>

#include "core/kube/json.h"
#include "core/operator/schema/spec.h"

namespace rq::op {

// The family and the fixed bits of a CIDR, so a network begins with each one that contains it. Empty: it is invalid.
std::string prefix_of(const kube::Json& range);

// Turns 203.0.113.7/25 into 203.0.113.0/25. Kubernetes took the first for the second, and refuses it from 1.36 on.
void clear_host_bits(Spec& spec);

}  // namespace rq::op
