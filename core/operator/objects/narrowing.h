// Source ranges for a pass that cannot write the spec as a whole.
//
//  I1 What it returns admits nobody whom the live object refuses, and differs from that object in nothing else.
#pragma once

#include <optional>

#include "core/operator/objects/blueprint.h"

namespace rq::op {

// The networks that both lists admit, where an empty list admits all. Nothing: that is all of `live` or none of it, or a range
// is invalid.
std::optional<Array> narrower_ranges(const Array& live, const Array& wanted);

// What to apply in place of a live Service or NetworkPolicy; nothing: it stays.
std::optional<Object> narrowed_service(const Blueprint& from, const kube::Json& live, const Array& wanted);
std::optional<Object> narrowed_policy(const Blueprint& from, const kube::Json& live, const Array& wanted);

}  // namespace rq::op
