// Which of a Channel's finished messages no consumer has finished: they were emptied, purged, dropped or have expired.
//
//  I1 A discarded position is in `positions`, or at most `doubtful_through`. So nothing is forgotten in favour of "it has run".
//  I2 There are at most kRangesMax ranges. The oldest ones give way by raising `doubtful_through`.
#pragma once

#include <cstdint>

#include "core/storage/format/position_set.h"

namespace rq::storage {

// A WAL's `finish` has this in place of the id if it discards its message. No release reads that id.
inline constexpr MessageId kDiscardedId = UINT64_MAX;

struct Discards {
  static constexpr std::uint64_t kRangesMax = 1'024;

  PositionSet positions{};
  Position doubtful_through = 0;

  void add(Range range);
  // Drops what it says about unfinished positions, which are those above the floor that are not in `finished`.
  void keep_finished(Position floor, const PositionSet& finished);
  bool operator==(const Discards&) const = default;
};

}  // namespace rq::storage
