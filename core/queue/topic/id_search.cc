#include "core/queue/topic/id_search.h"

#include <algorithm>

namespace rq::queue {

std::optional<Position> IdSearch::advance(storage::MessageLog& log) {
  if (high_ == 0) {
    high_ = log.next_position();
    hint_ = std::min(hint_, log.written());
  }
  while (low_ + 1 < high_) {
    Position middle = low_ + (high_ - low_) / 2;
    if (low_ <= hint_ && hint_ < high_) middle = std::max(hint_, low_ + 1);
    const Position probe = middle > log.deliverable() ? middle : log.next_present(std::max(middle, behind_hole_));
    MessageMeta message;
    const Lookup lookup = probe < high_ ? log.find(probe, message) : Lookup::absent;
    if (lookup == Lookup::loading) return std::nullopt;
    const bool hole = lookup == Lookup::absent && probe < high_ && probe <= log.deliverable() && log.next_present(probe) > probe;
    behind_hole_ = hole ? log.next_present(probe) : 0;
    if (hole) continue;
    if (lookup == Lookup::found && message.id <= id_ && message.timestamp_ns <= timestamp_ns_) {
      low_ = probe;
    } else {
      high_ = middle;
    }
  }
  return low_;
}

}  // namespace rq::queue
