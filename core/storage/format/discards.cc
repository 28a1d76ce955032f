#include "core/storage/format/discards.h"

#include <algorithm>
#include <utility>

namespace rq::storage {

void Discards::add(Range range) {
  positions.insert(range);
  if (positions.range_count() <= kRangesMax) return;
  const Position oldest = positions.front().last;
  doubtful_through = std::max(doubtful_through, oldest);
  positions.erase_through(oldest);
}

void Discards::keep_finished(Position floor, const PositionSet& finished) {
  doubtful_through = std::min(doubtful_through, std::max(floor, finished.highest()));
  std::exchange(positions, {}).for_each_range([&](const Range& range) {
    if (range.first <= floor) add({range.first, std::min(range.last, floor)});
    if (range.last <= floor) return;
    for (auto first = finished.next_set(std::max(range.first, floor + 1)); first && *first <= range.last;) {
      const Position end = finished.next_clear(*first);
      add({*first, std::min(end - 1, range.last)});
      first = finished.next_set(end);
    }
  });
}

}  // namespace rq::storage
