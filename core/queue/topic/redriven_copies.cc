#include "core/queue/topic/redriven_copies.h"

#include <algorithm>

namespace rq::queue {

void RedrivenCopies::add(storage::Range positions) {
  positions_.insert(positions);
  if (positions_.range_count() > kRangesMax) positions_.erase_through(positions_.front().last);
}

std::uint64_t RedrivenCopies::count_between(Position after, Position last) const {
  std::uint64_t count = 0;
  positions_.for_each_range([&](const storage::Range& range) {
    if (range.last > after && range.first <= last && after < last)
      count += std::min(range.last, last) - std::max(range.first - 1, after);
  });
  return count;
}

void RedrivenCopies::finish_in(storage::ChannelImage& image) const {
  image.ack_floor = positions_.next_clear(image.ack_floor + 1) - 1;
  image.acknowledged = positions_;
  image.acknowledged.erase_through(image.ack_floor);
}

}  // namespace rq::queue
