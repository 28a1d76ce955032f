// When the volume is short of space, finished messages that are kept for a rewind go first, and the oldest of all Topics first.
#pragma once

#include <cstdint>

#include "core/queue/jobs/compaction.h"

namespace rq::queue {

// Gives up history until `bytes` of segments are on their way out, or none is left. Returns how many are.
std::uint64_t release_history(Shared& shared, const TopicTable& topics, Compaction& compaction, std::uint64_t bytes, Now now);

}  // namespace rq::queue
