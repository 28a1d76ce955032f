// A sample of a Topic's delayed messages by due time, which tells for how long overdue ones have waited. Their positions do not
// tell that, because delays come due in any order. Time is cut into periods, and the highest position that is due in a period
// stands for it: of the messages that are due, a Channel delivers that one last.
//
//  I1 Each entry is a real message with its own due time, so the sample never overstates a wait.
//  I2 There are at most kEntriesMax entries. Periods last about four seconds, and double when that is too short.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class DueSample {
 public:
  static constexpr std::size_t kEntriesMax = 4'096;

  void add(Position position, WallTime due);
  std::size_t size() const { return entries_.size(); }

  // The earliest due time of a message for which `waits(position)` holds, or `limit` if that is earlier.
  template <class F>
  WallTime first_due(WallTime limit, F waits) const {
    for (auto entry = entries_.begin(); entry != entries_.end() && entry->due < limit; ++entry)
      if (waits(entry->position)) return entry->due;
    return limit;
  }

  // Drops the earliest entries, up to the first for which `needed(position)` holds.
  template <class F>
  void forget_until(F needed) {
    entries_.erase(entries_.begin(), std::ranges::find_if(entries_, needed, &Entry::position));
    if (entries_.size() < kEntriesMax / 4) period_bits_ = kPeriodBitsMin;
    if (entries_.size() < entries_.capacity() / 4) entries_.shrink_to_fit();
  }

 private:
  static constexpr int kPeriodBitsMin = 32;

  struct Entry {
    Position position = 0;
    WallTime due;
  };
  void put(const Entry& entry);

  int period_bits_ = kPeriodBitsMin;  // A period lasts 2^n nanoseconds.
  std::vector<Entry> entries_;        // by due time, one for each period
};

}  // namespace rq::queue
