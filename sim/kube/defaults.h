// What the API server adds to an object that leaves it out. Only what somebody here reads: a real server adds more.
#pragma once

#include "core/operator/schema/schema.h"
#include "sim/kube/kinds.h"

namespace rq::sim {

const op::CustomKind* custom_kind(const Kind& kind);  // null: it is no custom resource

// Also takes away what the definition of a custom resource does not know. Doing it twice is doing it once.
void set_defaults(const Kind& kind, kube::Json& object);

}  // namespace rq::sim
