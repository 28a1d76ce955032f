// Which dead messages may move although the budget for moves is used up: those whose copies free about as much as they take.
// Without this, one refused message would keep a whole finished log.
//
//  I1 Only whole segments count, and only if nothing but dead messages keeps them, in any Channel.
//  I2 A Topic gets no further such move until it has given back what it no longer needs. So it borrows about one segment.
#pragma once

#include <cstdint>

#include "core/queue/topic/topic.h"

namespace rq::queue {

struct FreeingMoves {
  Position through = 0;
  std::uint64_t body_bytes_max = 0;

  static FreeingMoves of(ChannelLane& lane);
  bool include(const MessageMeta& message) const { return message.position <= through && message.body_bytes <= body_bytes_max; }
};

}  // namespace rq::queue
