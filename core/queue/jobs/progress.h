// The figures that tell consumers which hang, die, fail on every message or lack RDY credit from those that work.
#pragma once

#include "core/queue/topic/channel_lane.h"

namespace rq::queue {

// `requeued` is how many of the Channel's messages wait for the end of a REQ's delay.
void measure_progress(const Shared& shared, const ChannelLane& lane, std::uint64_t requeued, ChannelStats& row, Now now);

}  // namespace rq::queue
