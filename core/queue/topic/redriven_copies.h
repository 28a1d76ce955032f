// The positions of a Topic's log that a redrive has written for one Channel. A Channel that had no state of its own at that time,
// because it was provisional or is created later, treats them as finished. In a dead-letter Topic they are the
// letters that were redriven ahead of older ones.
//
// They are kept in memory only. Forgetting one, in a restart or beyond kRangesMax, costs a duplicate and loses nothing.
#pragma once

#include <cstdint>

#include "core/queue/channel/view.h"
#include "core/storage/image.h"
#include "core/storage/position_set.h"

namespace rq::queue {

class RedrivenCopies {
 public:
  static constexpr std::uint64_t kRangesMax = 4'096;

  void add(storage::Range positions);
  void forget_through(Position through) { positions_.erase_through(through); }

  const storage::PositionSet& positions() const { return positions_; }
  std::uint64_t count_between(Position after, Position last) const;
  // Finishes them in the image of a new Channel.
  void finish_in(storage::ChannelImage& image) const;

 private:
  storage::PositionSet positions_;
};

}  // namespace rq::queue
