// The fields and conditions of a RustQueue as settings of sim/kit/drawn.h.
#pragma once

#include <string>
#include <vector>

#include "core/kube/json.h"

namespace rq::sim::ops {

std::vector<std::string> fields_and_conditions();

void note_fields(const kube::Json& queue);  // those that differ from their defaults
void note_conditions(const kube::Json& queue);

}  // namespace rq::sim::ops
