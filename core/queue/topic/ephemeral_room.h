// The bound of a Channel in memory. Only messages that would have to wait for a consumer take room: those in flight and delayed
// ones do not, and the free RDY of a ready consumer is room too. A deferred publish finds at least the default room, so that a
// queue length of 1 does not rule out delays.
#pragma once

#include <cstdint>

#include "core/queue/topic/publisher.h"

namespace rq::queue {

// How many of the first messages of a publish the Channel takes. The messages get the positions from `first` on.
std::uint64_t ephemeral_room(const Shared& shared, ChannelLane& lane, const Publish& request, Position first, Now now);

}  // namespace rq::queue
