// When the scrub may read again. The scrub shares its rate with the commits that are slow, so it uses the whole rate on a disk
// with bandwidth to spare and leaves a saturated disk to the publishers.
//
//  I1 The scrub never reads faster than the rate.
//  I2 While slow commits write less than the rate, the scrub gets the rest.
//  I3 However much they write, they delay a read by at most 1 s for each MiB of the one before, so every pass ends.
//  I4 They delay nothing once kMemoryNs have passed without one.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/time.h"

namespace rq::queue {

class ScrubPace {
 public:
  static constexpr std::uint64_t kFloorBytesPerSecond = 1 << 20;
  static constexpr std::int64_t kMemoryNs = 2 * kSecond;

  explicit ScrubPace(std::uint64_t bytes_per_second) : rate_(bytes_per_second) {}

  void note_read(std::uint64_t bytes, Instant now) {
    if (bytes == 0) return;
    own_ = std::max(own_, now) + duration(bytes, rate_);
    shared_ = std::max(shared_, now) + duration(bytes, rate_);
    latest_ = own_ + duration(bytes, kFloorBytesPerSecond);
  }
  void note_slow_commits(std::uint64_t bytes, Instant now) {
    if (bytes == 0) return;
    shared_ = std::min(std::max(shared_, now) + duration(bytes, rate_), now + kMemoryNs);
    yielded_ = true;
  }
  void pause_until(Instant until) { own_ = std::max(own_, until); }

  Instant ready_at() const { return std::max(own_, std::min(shared_, latest_)); }
  bool yielded() const { return yielded_; }  // to any commit so far

 private:
  // The limit on the bytes keeps the product within 64 bits, and the result is then still far from the end of time.
  static std::int64_t duration(std::uint64_t bytes, std::uint64_t rate) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(bytes, 1ull << 31) * kSecond / rate);
  }

  std::uint64_t rate_;
  Instant own_{};     // The scrub's reads are paid for at this time.
  Instant shared_{};  // Its reads and the slow commits are paid for at this time.
  Instant latest_{};
  bool yielded_ = false;
};

}  // namespace rq::queue
