// The gaps that a Topic's delayed messages will leave if each is finished when it is due. A message that is due later than its
// successor ends a gap from the successor's time until its own. So equal delays leave none, jitter leaves few at any moment, and
// a random order leaves one for every four messages. A sample of these periods stands for all of them.
//
//  I1 The sample has at most kPeriodsMax periods. One that was taken with a chance of 1 in n counts n times.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class DueOrder {
 public:
  static constexpr std::size_t kPeriodsMax = 4'096;

  // The delayed message that was added last, of a series in ascending positions.
  struct Series {
    Position position = 0;
    WallTime due{};
  };

  // It samples at most one period in `weight_min`, which is a power of two.
  explicit DueOrder(std::int64_t weight_min) : weight_min_(weight_min), weight_(weight_min) {}

  // The positions that the series has skipped are due already.
  void add(Series& series, storage::Range positions, WallTime due, WallTime now);
  void forget(Position through, WallTime now);

  std::uint64_t gaps_at(WallTime time, Position after) const;
  WallTime peak(WallTime now) const;  // the first time from now on with the most gaps

 private:
  struct Edge {
    WallTime at, period_end;
    Position position = 0;
    std::int64_t change = 0;
  };
  bool samples(Position position) const;
  void thin_out();

  const std::int64_t weight_min_;
  std::int64_t weight_;
  std::vector<Edge> edges_;  // two for each period, by time
};

}  // namespace rq::queue
