// The bound of --rate on the runs that a worker starts. Pure.
//
//  I1 No period of the rate holds more starts than the rate allows, wherever it begins.
//  I2 The starts are spread evenly, a little below the rate. A start that comes late, because its message had to be fetched, is
//     made up for within kCatchUpNs.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/time.h"
#include "core/ctl/common/command.h"

namespace rq::ctl {

class RateLimit {
 public:
  explicit RateLimit(Rate rate);

  bool limits() const { return rate_.runs > 0; }
  std::uint64_t allowance(Instant now) const;  // the runs that may start now
  Instant grows_at(Instant now) const;         // when the allowance may next rise

  void start(Instant now);

 private:
  static constexpr std::int64_t kCatchUpNs = 100 * kMillisecond;
  // Requests take different times to arrive, so the period is longer here. The even pace is slower still, or a burst would
  // repeat in every period.
  static constexpr std::int64_t kPeriodMarginNs = 25 * kMillisecond, kPaceMarginNs = 40 * kMillisecond;

  std::uint64_t paced(Instant now) const;

  const Rate rate_;
  const std::int64_t interval_ns_;
  Instant due_at_{};             // the next start at the even pace
  std::deque<Instant> counted_;  // until when each recent start counts
};

}  // namespace rq::ctl
