#include "core/wire/job_times.h"

#include <algorithm>

namespace rq::wire {

void JobTimes::add(const ChannelCounts& share) {
  const std::uint64_t jobs = std::min<std::uint64_t>(share.timed_jobs, UINT16_MAX);  // The figures come from outside.
  jobs_ += jobs;
  weighted_ms_ += jobs * std::min<std::uint64_t>(share.job_ms, UINT32_MAX);
  longest_ms_ = std::max(longest_ms_, share.longest_job_ms);
  max_lease_seconds_ = std::max(max_lease_seconds_, share.max_lease_seconds);
}

Pace JobTimes::pace_of(std::uint64_t held_seconds, std::uint64_t grace_seconds) const {
  const std::uint64_t twice_the_longest_seconds = longest_ms_ / 500;
  if (held_seconds < kSlowSecondsMin || held_seconds <= twice_the_longest_seconds) return Pace::usual;
  if (held_seconds / kGracesUntilHung >= std::max<std::uint64_t>(grace_seconds, 1) && held_seconds >= max_lease_seconds_)
    return Pace::hung;
  return known() ? Pace::slow : Pace::usual;
}

}  // namespace rq::wire
