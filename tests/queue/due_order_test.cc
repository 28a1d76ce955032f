#include "core/queue/channel/due_order.h"

#include <gtest/gtest.h>

#include "core/base/random.h"

namespace rq::queue::test {
namespace {

// A million reminders, whose due times are `step_ns` apart and have so much jitter.
DueOrder order_of_a_million(std::int64_t step_ns, std::uint64_t jitter_ns) {
  DueOrder order(1);
  DueOrder::Series series;
  Random random(1);
  WallTime due{kSecond};
  for (Position position = 1; position <= 1'000'000; ++position, due.ns += step_ns)
    order.add(series, {position, position}, {due.ns + static_cast<std::int64_t>(random.below(jitter_ns))}, {});
  return order;
}

TEST(DueOrder, ARandomOrderLeavesAGapForEveryFourMessagesAtHalfTime) {
  DueOrder order = order_of_a_million(0, 1'000 * kSecond);
  const WallTime peak = order.peak({});
  EXPECT_NEAR(peak.ms(), 500'000, 100'000);
  EXPECT_NEAR(order.gaps_at(peak, 0), 250'000, 20'000);
  EXPECT_NEAR(order.gaps_at(peak, 500'000), 125'000, 15'000);
  order.forget(1'000'000, {});
  EXPECT_EQ(order.gaps_at(peak, 0), 0u);
}

TEST(DueOrder, AMinuteOfJitterInADayLeavesFewAndEqualDelaysNone) {
  const DueOrder jittered = order_of_a_million(86 * kMillisecond, 60 * kSecond), equal = order_of_a_million(0, 1);
  EXPECT_LT(jittered.gaps_at(jittered.peak({}), 0), 3'000u);
  EXPECT_EQ(equal.gaps_at(equal.peak({}), 0), 0u);
}

}  // namespace
}  // namespace rq::queue::test
