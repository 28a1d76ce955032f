// The tally of deferred messages against a list of their due times.
#include "core/queue/channel/deferred_tally.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/random.h"

namespace rq::queue {
namespace {

Now at_ms(std::int64_t ms) { return {Instant{ms * kMillisecond}, WallTime{ms * kMillisecond}}; }

struct Tallied {
  Tallied(std::size_t messages, std::uint64_t different_times, std::int64_t step_ms) {
    Random random(messages);
    for (Position position = 1; position <= messages; ++position) {
      due_ms.push_back(step_ms * static_cast<std::int64_t>(1 + random.below(different_times)));
      tally.add({position, position}, {at_ms(due_ms.back()).wall}, at_ms(0));
    }
  }
  std::uint64_t listed(storage::Range range, std::int64_t ms) const {
    std::uint64_t count = 0;
    for (Position position = range.first; position <= range.last; ++position) count += due_ms[position - 1] > ms ? 1 : 0;
    return count;
  }
  std::uint64_t counted(Position after, std::int64_t ms) const {
    const DeferredTally::Count count = tally.count_after(after, at_ms(ms));
    if (!count.uncounted) return count.messages;
    EXPECT_LT(count.uncounted->last - count.uncounted->first, DeferredTally::kBlockPositions);
    return count.messages + listed(*count.uncounted, ms);
  }
  DeferredTally tally;
  std::vector<std::int64_t> due_ms;
};

TEST(DeferredTally, FewDifferentDueTimesAreCountedExactlyAfterAnyPosition) {
  Tallied t(150'000, 128, 10);
  for (const std::int64_t ms : {0, 9, 10, 645, 1'279, 1'280}) {
    t.tally.forget_due(at_ms(ms));
    for (const Position after : {0, 1, 65'534, 65'535, 65'536, 100'000, 149'999, 150'000})
      EXPECT_EQ(t.counted(after, ms), t.listed({after + 1, 150'000}, ms)) << ms << " ms, after " << after;
  }
  EXPECT_TRUE(t.tally.empty());
}

TEST(DeferredTally, ManyAreWithinAPercentAndExactBeforeTheFirstAndAfterTheLast) {
  const Tallied t(150'000, 3'600'000, 1);
  EXPECT_EQ(t.counted(0, 0), 150'000u);
  for (std::int64_t ms = 0; ms < 3'600'000; ms += 170'000)
    EXPECT_NEAR(static_cast<double>(t.counted(0, ms)), static_cast<double>(t.listed({1, 150'000}, ms)), 1'500) << ms;
  EXPECT_EQ(t.counted(0, 3'600'000), 0u);
}

TEST(DeferredTally, TheSteadyClockEndsADelayWhenTheWallClockWasSetBack) {
  DeferredTally tally;
  tally.add({65'530, 65'540}, {at_ms(100).wall, at_ms(100).mono}, at_ms(0));
  EXPECT_EQ(tally.count_after(0, {at_ms(99).mono, at_ms(0).wall}).messages, 11u);
  EXPECT_EQ(tally.count_after(0, {at_ms(100).mono, at_ms(0).wall}).messages, 0u);
}

}  // namespace
}  // namespace rq::queue
