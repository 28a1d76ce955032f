// What the letters of several failing Topics may do to a volume, before anybody redrives them. Each answer is an objection, or
// empty. Without eviction, the floor for moves is at three quarters of the free space at which disk pressure begins.
#pragma once

#include <span>
#include <string>

#include "sim/bystanders/on_call.h"

namespace rq::sim::bystanders {

struct FreeSpace {
  Number least = kNever, last = 0;  // in bytes, during the trouble and at its end
};

// The letters borrow at most one segment beyond the floor, and give it back. Only a restart can begin a second one.
std::string judge_borrowed_space(const Plan& plan, const FreeSpace& free);
// If a segment fits beyond the floor, each Topic gets its turn, and no message stays refused.
std::string judge_turns(const Plan& plan, std::span<const Finding> findings);

}  // namespace rq::sim::bystanders
