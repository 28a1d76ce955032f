// The oracle of the diagnosis: `doctor` names each lasting trouble, and blames nothing else.
#pragma once

#include <span>
#include <string>

#include "sim/bystanders/on_call.h"

namespace rq::sim::bystanders {

// Each returns its first objection, or nothing.
std::string judge_causes(const Plan& plan, const Record& record, std::span<const Finding> findings);
std::string judge_silence(std::span<const Finding> findings);

// A loss is reported for an hour, and a long history keeps its volume nearly full.
bool outlasts_trouble(const Plan& plan, const Finding& finding);

}  // namespace rq::sim::bystanders
