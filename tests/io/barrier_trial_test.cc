// storage.barrier = "auto" takes the method that it has measured to be faster.
#include "io/real/barrier_trial.h"

#include <gtest/gtest.h>

namespace rq::real {
namespace {

// Runs barriers for a while, and returns the percentage that used syncfs.
int syncfs_percent(BarrierTrial& trial, Instant& now, std::int64_t seconds, std::int64_t syncfs_ms, std::int64_t fdatasync_ms) {
  int all = 0, with_syncfs = 0;
  for (const Instant end = now + seconds * kSecond; now < end; ++all) {
    const bool syncfs = trial.use_syncfs(now);
    const Instant start = now;
    now = now + (all == 3 ? 500 : syncfs ? syncfs_ms : fdatasync_ms) * kMillisecond;  // One stall decides nothing.
    trial.took(syncfs, start, now);
    with_syncfs += syncfs ? 1 : 0;
  }
  return 100 * with_syncfs / all;
}

TEST(BarrierTrial, TheFasterMethodWinsAndAChangeIsNoticed) {
  BarrierTrial trial;
  Instant now{kSecond};
  EXPECT_GE(syncfs_percent(trial, now, 100, 2, 5), 99);
  syncfs_percent(trial, now, 61, 20, 5);
  EXPECT_LE(syncfs_percent(trial, now, 100, 20, 5), 1);
}

}  // namespace
}  // namespace rq::real
