// Frees space on a short volume in one order: what collection and compaction may remove anyway, and then history. The oldest
// history of all Topics goes first, and only where that frees something. The bootstrap window goes last, and only with
// queue.bootstrap_window_yields.
//
// Compaction needs a sealed segment, so an active one that it could halve is sealed. Under steady traffic the end of that
// segment is always within the window. It is therefore sealed ahead of time, once the window has passed its middle.
#pragma once

#include <cstdint>

#include "core/queue/jobs/compaction.h"

namespace rq::queue {

// Goes on until `bytes` are on their way out, or nothing is left. Returns how many are.
std::uint64_t release_space(Shared& shared, const TopicTable& topics, Compaction& compaction, std::uint64_t bytes, Now now);

// Under disk pressure, the Channels that only an unverified discovery has named give up their oldest messages. False if none can.
bool shorten_unverified_channels(const TopicTable& topics);

// Publishes have been refused for `refused_ns`. True if more space can be released once the bootstrap window has passed the last
// of them. It is false from then on, whatever has been written since.
bool window_delays_release(const Shared& shared, const TopicTable& topics, Compaction& compaction, std::int64_t refused_ns,
                           Now now);

}  // namespace rq::queue
