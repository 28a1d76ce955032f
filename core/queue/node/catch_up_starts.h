// When a Channel with a backlog may begin to deliver to its first consumer. After a restart, the consumers of all Channels come
// back at the same moment. Their first reads and FINs find cold files, and together they would fill the device's queue ahead of
// every commit.
//
//  I1 No Channel waits unless more than kBurst begin together, and something was published in the last second.
//  I2 No Channel waits longer than kWaitMaxNs. A larger crowd is spread over that time more densely.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/time.h"

namespace rq::queue {

class CatchUpStarts {
 public:
  static constexpr std::int64_t kBurst = 16;
  static constexpr std::int64_t kSpacingNs = 6 * kMillisecond;
  static constexpr std::int64_t kWaitMaxNs = 4 * kSecond;

  void note_publish(Instant now) { spaced_until_ = now + kSecond; }
  // The start of the next Channel, which may lie in the past.
  Instant take(Instant now) {
    if (now >= spaced_until_) return now;
    last_ = std::max(last_, Instant{now.ns - kBurst * kSpacingNs}) + kSpacingNs;
    if (last_ > now + kWaitMaxNs) last_ = now;
    return last_;
  }

 private:
  Instant spaced_until_{}, last_{};
};

}  // namespace rq::queue
