// Finds out whether one syncfs or an fdatasync of each file is faster on this disk, under this load. syncfs saves journal
// commits, but it also writes metadata in place, which costs more than it saves where the number of writes is limited.
//
// A trial runs kSamples barriers with each method, one method after the other, since a barrier also pays for what the one before
// it left behind. The lower median wins until the next trial.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "core/base/time.h"

namespace rq::real {

class BarrierTrial {
 public:
  static constexpr std::size_t kSamples = 15;
  static constexpr std::int64_t kRepeatNs = 60 * kSecond;

  bool use_syncfs(Instant now) const { return now < next_trial_ ? syncfs_won_ : samples_[1].size() < kSamples; }

  void took(bool syncfs, Instant start, Instant end) {
    std::vector<std::int64_t>& samples = samples_[syncfs ? 1 : 0];
    if (start < next_trial_ || samples.size() == kSamples) return;
    samples.push_back(end - start);
    if (samples_[0].size() < kSamples || samples_[1].size() < kSamples) return;
    for (std::vector<std::int64_t>& each : samples_) std::ranges::sort(each);
    syncfs_won_ = samples_[1][kSamples / 2] <= samples_[0][kSamples / 2];
    samples_ = {};
    next_trial_ = end + kRepeatNs;
  }

 private:
  std::array<std::vector<std::int64_t>, 2> samples_;  // of fdatasync, and of syncfs
  Instant next_trial_{};
  bool syncfs_won_ = true;
};

}  // namespace rq::real
