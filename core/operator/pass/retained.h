// The PVCs of removed Brokers, and whether they are known to be empty. A mark on the PVC says so, and outlives the RustQueue.
//
//  I1 The mark is set after its Broker is removed, and cleared before another one is added. A pass that ends in between
//     leaves a needless warning, and never a wrong mark.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

Step mark_emptied(const Observation& seen, const Claim& claim, bool emptied);
// Clears the marks of the first `brokers`. Beyond them, it sets those that only the status knows of.
std::vector<Step> correct_marks(const Observation& seen, std::int64_t brokers);

std::string doubt_about(const Observation& seen, const std::vector<std::string>& orphans);  // for people; empty: all are empty
Condition orphans_condition(const Observation& seen, const std::vector<std::string>& orphans);

}  // namespace rq::op
