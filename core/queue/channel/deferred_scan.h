// Deferred messages that a Channel's cursor has stepped over, as runs of neighbouring positions with the earliest due time of
// each (R24). When that time comes the run is ripe: the Channel looks at its positions again, delivers those that are due and
// adds the others anew. So the cursor never goes back, and a message that comes due costs at most one run of look-ups.
//
//  I1 Every position that was added and not taken since is in exactly one run, and is not due before that run.
//  I2 A run has at most `run_max` positions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/base/hash.h"
#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class DeferredScan {
 public:
  using Due = MessageView::Due;

  explicit DeferredScan(std::uint64_t run_max) : run_max_(run_max) {}

  std::uint64_t run_count() const { return waiting_.size() + ripe_.size() + (open_ ? 1 : 0); }

  // The cursor stepped over `position`, which is not here yet.
  void add(Position position, const Due& due);
  // The lowest position of all ripe runs; it stays until taken. It need not be due itself.
  std::optional<Position> ripe(Now now);
  void take_ripe();
  std::uint64_t ripe_count(Now now) { return ripe(now) ? ripe_positions_ : 0; }
  // What ripe() gave last, unless it was taken since.
  std::optional<Position> lowest_ripe() const { return ripe_.empty() ? std::nullopt : std::optional(ripe_.front().first); }
  // Roughly the lowest ones, so that their index entries can be read side by side.
  std::span<const storage::Range> next_ripe_runs() const { return {ripe_.data(), std::min<std::size_t>(ripe_.size(), 15)}; }
  void erase_through(Position through);

  // The next instant after `now` at which a run ripens; wall deadlines are mapped through `now`. Never, while a run is due that
  // ripe() has not seen: the Channel is then waiting for a consumer, not for time.
  Instant next_deadline(Now now) const;
  // Every position that will be looked at again (R20). Costs as much as there are runs.
  std::vector<storage::Range> remembered() const;
  void digest(Hasher& hasher) const;

 private:
  struct Run {
    storage::Range positions;
    Due due;
  };
  // Orders runs by the steady time at which they are due, given the offset between the two clocks.
  struct Later {
    std::int64_t wall_offset_ns;
    bool operator()(const Run& a, const Run& b) const;
  };
  void close_open_run();
  void follow_wall_clock(Now now);
  void give_memory_back();

  std::uint64_t run_max_;
  std::optional<Run> open_;           // the last one added to; it may still grow
  std::vector<Run> waiting_;          // a heap by `later_`: the earliest in front
  std::vector<storage::Range> ripe_;  // a heap: the lowest in front
  std::uint64_t ripe_positions_ = 0;
  Later later_{0};
  Position lowest_ = ~Position{0};  // no run begins below it
};

// The steady instant at which `due` is reached if the wall clock runs on from `now`.
Instant instant_of(const MessageView::Due& due, Now now);

}  // namespace rq::queue
