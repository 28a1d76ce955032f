// The oracle of compaction's bound, read from the files alone. On a quiet Topic whose bootstrap window has passed, more than half
// of each segment is live, except in the newest two and in those that some Channel has not passed. The records of
// unique IDs stay for as long as all messages of their segment are live.
#pragma once

#include <string>

#include "sim/broker/damage.h"

namespace rq::sim {

// Describes a segment that breaks the bound, or returns an empty string.
std::string segment_above_its_bound(const DataFiles& files);

}  // namespace rq::sim
