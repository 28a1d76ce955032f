// How long the jobs of a Channel's HTTP workers take, over all its owners, and what that says about a job that is still running.
//
//  I1 A job is slow only in comparison with jobs that have been finished.
//  I2 A rare long job looks like a handler that hangs. So no job counts as hung before kGracesUntilHung grace periods, or within
//     the longest lease that its Topic declares.
#pragma once

#include <cstdint>
#include <optional>

#include "core/wire/topic_stats.h"

namespace rq::wire {

enum class Pace : std::uint8_t { usual, slow, hung };

class JobTimes {
 public:
  static constexpr std::uint64_t kGracesUntilHung = 12;
  static constexpr std::uint64_t kSlowSecondsMin = 3;

  void add(const ChannelCounts& share);

  bool known() const { return jobs_ > 0; }
  std::optional<std::uint64_t> usual_ms() const { return known() ? std::optional(weighted_ms_ / jobs_) : std::nullopt; }
  std::optional<std::uint64_t> longest_ms() const { return known() ? std::optional(longest_ms_) : std::nullopt; }
  Pace pace_of(std::uint64_t held_seconds, std::uint64_t grace_seconds) const;

 private:
  std::uint64_t jobs_ = 0, weighted_ms_ = 0;  // Each owner's median counts once for each of its jobs.
  std::uint64_t longest_ms_ = 0, max_lease_seconds_ = 0;
};

}  // namespace rq::wire
