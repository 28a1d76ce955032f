// Deferred messages that a Channel's cursor has stepped over, as runs of neighbouring positions with the earliest due time of
// each (R24). When that time comes the run is ripe: the Channel looks at its positions again, delivers those that are due and
// puts the others back. So the cursor never goes back, and a message that comes due costs at most one run of look-ups.
//
//  I1 Every position that was added and not taken since is in exactly one run, and is not due before that run.
//  I2 A run spans at most `run_max` positions, and no two runs overlap.
//  I3 A finished position divides a run only at the bounds of its block of kBlockPositions. So the number of runs hardly depends
//     on the order in which messages come due, and a run with holes needs few look-ups.
#pragma once

#include <algorithm>
#include <bit>
#include <boost/container/deque.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/hash.h"
#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class DeferredScan {
 public:
  using Due = MessageView::Due;

  static constexpr std::uint64_t kBlockPositions = 16;

  explicit DeferredScan(std::uint64_t run_max);

  std::uint64_t run_count() const { return waiting_.size() + ripe_.size() + rests_.size() + (open_ ? 1 : 0); }

  // The cursor stepped over `position`, which is above all that are here.
  void add(Position position, const Due& due);
  // Makes the runs ripe that are due, in at most `most` steps on the heap. Returns how many steps it has taken.
  std::size_t ripen(Now now, std::size_t most);
  void take_ripe();
  void put_back(const Due& due);  // The lowest ripe position is not due yet.
  std::uint64_t ripe_count() const { return ripe_positions_; }
  // The lowest position of all ripe runs; it stays until taken. It need not be due itself.
  std::optional<Position> lowest_ripe() const { return ripe_.empty() ? std::nullopt : std::optional(ripe_.front().first); }
  // Roughly the lowest ones, so that their index entries can be read side by side.
  template <class F>
  void for_next_ripe_runs(F&& f) const {
    for (std::size_t i = 0; i < std::min<std::size_t>(ripe_.size(), 15); ++i) f(storage::Range{ripe_[i].first, ripe_[i].last()});
  }
  void erase_through(Position through);

  // The next instant after `now` at which a run ripens; wall deadlines are mapped through `now`. Never, while a run is due that
  // ripen() has not seen: the Channel is then waiting for a consumer, not for time.
  Instant next_deadline(Now now) const;
  // Every position that will be looked at again (R20). Costs as much as there are runs.
  std::vector<storage::Range> remembered() const;
  void digest(Hasher& hasher) const;

 private:
  struct Positions {
    Position first = 0;
    std::uint64_t bits = 1;  // Bit n stands for first + n. The lowest is set, unless none is.
    Position last() const { return first + std::bit_width(bits) - 1; }
    std::uint64_t count() const { return static_cast<std::uint64_t>(std::popcount(bits)); }
    void erase_through(Position through);
    bool operator>(const Positions& other) const { return first > other.first; }
  };
  struct Run {
    Positions positions;
    Due due;
  };
  // What was put back of a ripe run that is not used up yet.
  struct Rest {
    Run run;
    Position ripe_last = 0;
  };
  // Orders runs by the steady time at which they are due, given the offset between the two clocks.
  struct Later {
    std::int64_t wall_offset_ns;
    bool operator()(const Run& a, const Run& b) const;
  };
  void extend(Run& run, Position position, const Due& due);
  void wait(const Run& run);
  void follow_wall_clock(Now now);

  std::uint64_t run_max_;
  std::optional<Run> open_;  // the last one added to; it may still grow
  std::vector<Rest> rests_;  // A lower run that ripens interrupts a higher one, so the lowest is at the end.
  // Unlike arrays, these grow and shrink without spare capacity or a copy.
  boost::container::deque<Run> waiting_;     // a heap by `later_`: the earliest in front
  boost::container::deque<Positions> ripe_;  // a heap: the lowest in front
  std::uint64_t ripe_positions_ = 0;
  std::ptrdiff_t ordered_ = 0;  // So many of `waiting_` form the heap. After a step of the wall clock, ripen() builds it anew.
  Later later_{0};
  Position lowest_ = ~Position{0};  // no run begins below it
};

// The steady instant at which `due` is reached if the wall clock runs on from `now`.
Instant instant_of(const MessageView::Due& due, Now now);

}  // namespace rq::queue
