// The bound of --rate on the runs that a worker starts. Pure.
//
//  I1 No period of the rate holds more starts than the rate allows, wherever it begins.
//  I2 The starts are spread evenly, a little below the rate. A start that comes late, because its message had to be fetched, is
//     made up for within kCatchUpNs.
//  I3 A start that is reserved for a message on its way is not spare, so that no retry makes this message wait.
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
  std::int64_t interval_ns() const { return interval_ns_; }  // between two starts; 0 without a limit
  std::uint64_t allowance(Instant now) const;                // the runs that may start now
  std::uint64_t spare(Instant now) const;
  Instant grows_at(Instant now) const;  // when the allowance may next rise

  void reserve(std::uint64_t starts) { reserved_ = starts; }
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
  std::uint64_t reserved_ = 0;
};

}  // namespace rq::ctl
