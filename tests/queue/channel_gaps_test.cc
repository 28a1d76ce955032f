// A Channel with gaps: when first deliveries pause and go on (R23), and where released messages queue (R22).
#include <gtest/gtest.h>

#include "core/storage/format/checkpoint.h"
#include "tests/queue/channel_bench.h"

namespace rq::queue::test {
namespace {

constexpr std::int64_t kHourMs = 3'600'000;

ChannelSettings with_room_for(std::uint64_t messages) {
  ChannelSettings settings;
  settings.checkpoint_bytes = messages * storage::kCheckpointMessageBytes;
  return settings;
}

// Requeues whatever it gets, for an hour. Returns how many.
std::uint64_t requeue_all(ChannelBench<>& bench) {
  std::uint64_t count = 0;
  for (Position position = 0; (position = bench.reserve()) != 0; ++count) bench.requeue(position, kHourMs);
  bench.channel->charge_gaps();
  return count;
}

std::uint64_t finish_all(ChannelBench<>& bench) {
  std::uint64_t count = 0;
  for (Position position = 0; (position = bench.reserve()) != 0; ++count) bench.finish(position);
  bench.channel->charge_gaps();
  return count;
}

TEST(ChannelGaps, FirstDeliveriesPauseAtTheCheckpointLimitAndRedeliveriesDoNot) {
  ChannelBench<> bench(with_room_for(100));
  bench.publish(300);
  EXPECT_EQ(requeue_all(bench), 98u);  // a fiftieth is headroom for messages inside gaps
  EXPECT_TRUE(bench.channel->blocked_by_ack_window(bench.view));
  bench.crash();
  EXPECT_EQ(bench.reserve(), 0u);
  bench.pass(kHourMs * kMillisecond);
  EXPECT_EQ(requeue_all(bench), 98u);
  bench.pass(kHourMs * kMillisecond);
  EXPECT_EQ(finish_all(bench), 300u);
  EXPECT_FALSE(bench.channel->blocked_by_ack_window(bench.view));
}

TEST(ChannelGaps, ABatchStopsAtTheLimitToo) {
  ChannelBench<> bench(with_room_for(10));
  bench.publish(64);
  std::vector<Reservation> batch(64);
  EXPECT_EQ(bench.channel->reserve_batch(bench.view, bench.now, kA, kTimeout, UINT64_MAX, batch), 9u);
}

// Deferred messages that come due in this order split one gap into many, until no message has room beside the ranges.
TEST(ChannelGaps, APauseEndsEvenIfRangesAloneFillTheCheckpoint) {
  for (const bool restart : {false, true}) {
    ChannelBench<> bench(with_room_for(10));
    for (int i = 0; i < 100; ++i) bench.publish(1, i % 2 == 0 ? kHourMs : 1'000);
    EXPECT_EQ(bench.reserve(), 0u);
    bench.pass(kSecond);
    const std::uint64_t early = finish_all(bench);
    EXPECT_EQ(early, 16u);
    EXPECT_TRUE(bench.channel->blocked_by_ack_window(bench.view));
    if (restart) bench.crash();
    EXPECT_EQ(bench.reserve(), 0u);
    bench.pass(kHourMs * kMillisecond);
    EXPECT_EQ(early + finish_all(bench), 100u);
  }
}

TEST(ChannelGaps, TheNodeBudgetPausesTheChannelsThatUseItAndNoOther) {
  GapBudget budget{.bytes_max = 1'024 * GapLimit::kReturnedBytes};
  ChannelSettings settings;
  settings.gap_budget = &budget;
  ChannelBench<> second(settings), healthy(settings);
  {
    ChannelBench<> first(settings);
    first.publish(2'000);
    EXPECT_EQ(requeue_all(first), 896u);  // an eighth is headroom
    second.publish(2'000);
    EXPECT_EQ(requeue_all(second), 5u);  // just beyond its free share
    EXPECT_TRUE(second.channel->blocked_by_ack_window(second.view));
    EXPECT_LT(second.channel->next_deadline(second.now), second.now.mono + kSecond);
    healthy.publish(1, kHourMs);
    healthy.publish(2'000);
    EXPECT_EQ(finish_all(healthy), 2'000u);
  }
  EXPECT_GT(requeue_all(second), 800u);
  second.pass(kHourMs * kMillisecond);
  healthy.pass(kHourMs * kMillisecond);
  EXPECT_EQ(finish_all(second) + finish_all(healthy), 2'001u);
  EXPECT_EQ(budget.bytes_used, 0u);
}

TEST(ChannelOrder, AnOutageUsesOneAttemptOfEveryMessageBeforeASecondOne) {
  ChannelBench<> bench;
  bench.publish(300);
  for (int attempt = 1; attempt <= 3; ++attempt) {
    for (Position position = 1; position <= 300; ++position) {
      ASSERT_EQ(bench.reserve(), position);
      ASSERT_EQ(bench.last.attempts, attempt);
      if (position % 100 == 0) bench.pass(kTimeout);
    }
  }
}

TEST(ChannelOrder, AReleasedMessageWaitsForTenThousandFreshOnesAndARequeuedOneForNone) {
  ChannelBench<> bench;
  bench.publish(10'010);
  ASSERT_EQ(bench.reserve(kB), 1u);
  ASSERT_EQ(bench.reserve(), 2u);
  bench.channel->release_all(kB);
  bench.requeue(2, 0);
  const std::vector<Position> order = bench.reserve_all();
  ASSERT_EQ(order.size(), 10'010u);
  EXPECT_EQ(order[0], 2u);
  EXPECT_EQ(order[10'000], 10'002u);
  EXPECT_EQ(order[10'001], 1u);
}

}  // namespace
}  // namespace rq::queue::test
