// Frees space on a short volume in one order: what collection and compaction may remove anyway, and then history. The oldest
// history of all Topics goes first, and only where that frees something. The bootstrap window goes last, and only with
// queue.bootstrap_window_yields.
#pragma once

#include <cstdint>

#include "core/queue/jobs/compaction.h"

namespace rq::queue {

// Goes on until `bytes` are on their way out, or nothing is left. Returns how many are.
std::uint64_t release_space(Shared& shared, const TopicTable& topics, Compaction& compaction, std::uint64_t bytes, Now now);

}  // namespace rq::queue
