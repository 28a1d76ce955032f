// Reads the inputs of the Kodo cutover from what a pass has observed.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/cutover.h"
#include "core/operator/objects/observation.h"

namespace rq::op {

// `desired` is the number of Brokers that the pass aims at.
CutoverInputs cutover_inputs(const Observation& seen, const Blueprint& blueprint, std::int64_t desired);

// Whether the RustQueue with this uid is the object's controller.
bool is_controlled_by(const Json& object, std::string_view uid);

}  // namespace rq::op
