// How fast reads may take bytes from the device. A volume with a limit of bandwidth queues all requests together, so a consumer
// that catches up at full speed would make every commit wait behind its reads. Only this layer can tell a read from the device
// from one that the page cache answers, and the duration of an fsync from that of a turn.
//
//  I1 Reads are limited only while there are commits, and these have become slower beside the reads.
//  I2 The limit is at least half of the rate that the reads have reached, so a backlog always drains.
//  I3 If commits stay slow at that limit, the reads are not the cause. That duration then counts as usual.
#pragma once

#include <cstdint>
#include <mutex>
#include <vector>

#include "core/base/time.h"

namespace rq::real {

// Any thread may call it.
class ReadPace {
 public:
  static constexpr std::int64_t kMemoryNs = kSecond;  // A limit ends so long after the last commit.

  void note_commit(Instant began, Instant ended);
  // A read has taken these bytes from the device. Its thread goes on at the returned time.
  Instant note_read(std::uint64_t bytes, Instant now);

 private:
  void end_period(Instant now);

  std::mutex mutex_;
  Instant last_commit_{}, period_began_{};
  std::vector<std::int64_t> commits_ns_;  // of this period, as are the bytes
  std::uint64_t bytes_ = 0;
  std::int64_t usual_ns_ = kMillisecond;
  double limit_ = 0, peak_ = 0;  // in bytes per second; 0 without a limit
  std::int64_t in_vain_ns_ = 0;  // Commits have been slow at the lowest limit for so long.
  Instant paid_until_{};
};

}  // namespace rq::real
