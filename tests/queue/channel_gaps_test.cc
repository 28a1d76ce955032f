// A Channel with gaps: when first deliveries pause and go on (R23), and where released messages queue (R22).
#include <gtest/gtest.h>

#include "core/base/random.h"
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
    EXPECT_EQ(early, 26u);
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
    EXPECT_EQ(requeue_all(second), 86u);  // a third of what the first has left below the ceiling
    EXPECT_TRUE(second.channel->blocked_by_ack_window(second.view));
    EXPECT_LT(second.channel->next_deadline(second.now), second.now.mono + kSecond);
    for (int gap = 0; gap < 100; ++gap) {
      healthy.publish(1, kHourMs);
      healthy.publish(20);
    }
    EXPECT_EQ(finish_all(healthy), 2'000u);
  }
  EXPECT_GT(requeue_all(second), 780u);
  second.pass(kHourMs * kMillisecond);
  healthy.pass(kHourMs * kMillisecond);
  EXPECT_EQ(finish_all(second) + finish_all(healthy), 2'100u);
  EXPECT_EQ(budget.bytes_used, 0u);
}

TEST(ChannelGaps, WhatSmallHoldersTakeOfAShortBudgetDoesNotPauseTheLargest) {
  GapBudget budget{.bytes_max = 1'024 * GapLimit::kReturnedBytes};
  GapLimit largest(GapLimit::kCheckpointBytes, &budget), second(GapLimit::kCheckpointBytes, &budget),
      third(GapLimit::kCheckpointBytes, &budget);
  largest.charge({.returned = 896});
  second.charge({.returned = 86});
  third.charge({.returned = 57});
  // Only their free shares of four messages count.
  EXPECT_FALSE(largest.over_budget({.returned = 1'015}, GapLimit::Place::inside));
  EXPECT_TRUE(largest.over_budget({.returned = 1'016}, GapLimit::Place::inside));
  EXPECT_FALSE(largest.over_budget({.returned = 887}, GapLimit::Place::ahead));
  EXPECT_TRUE(largest.over_budget({.returned = 888}, GapLimit::Place::ahead));
  second.charge({});
  third.charge({});
  EXPECT_EQ(budget.bytes_borrowed, 0u);
}

TEST(ChannelGaps, ManyFailingChannelsStayBelowTheCeilingAndLeaveRoomForASmallerOne) {
  GapBudget budget{.bytes_max = 4'096 * GapLimit::kReturnedBytes};
  ChannelSettings settings;
  settings.gap_budget = &budget;
  std::vector<std::unique_ptr<ChannelBench<>>> failing(10);
  for (auto& bench : failing) bench = std::make_unique<ChannelBench<>>(settings);
  for (int round = 0; round < 100; ++round)
    for (auto& bench : failing) {
      bench->publish(10);
      requeue_all(*bench);
    }
  ChannelBench<> smaller(settings);
  smaller.publish(200);
  EXPECT_EQ(requeue_all(smaller), 200u);
  EXPECT_LE(budget.bytes_used, budget.bytes_max / 8 * 9);
}

TEST(ChannelGaps, RangesCountWithTheDigitsOfTheHighestPosition) {
  const GapLimit limit(GapLimit::kCheckpointBytes, nullptr);
  const auto admits = [&](std::uint64_t ranges, Position highest) {
    return limit.room({.ranges = ranges, .highest = highest}, GapLimit::Place::inside) > 0;
  };
  EXPECT_TRUE(admits(2'300'000, 999'999'999'999));
  EXPECT_FALSE(admits(2'300'000, 1'000'000'000'000));
  EXPECT_TRUE(admits(GapLimit::kCheckpointBytes / storage::kCheckpointRangeBytes - 2, UINT64_MAX));
  EXPECT_FALSE(admits(GapLimit::kCheckpointBytes / storage::kCheckpointRangeBytes, UINT64_MAX));
}

// Publishes and deliveries alternate, and the consumer leaves most runs half looked at.
TEST(ChannelGaps, RemindersOfADayWithAMinuteOfJitterTakeAboutAByteEach) {
  constexpr std::uint64_t kPerDay = 17'280;
  ChannelBench<> bench;
  Random random(1);
  for (std::uint64_t i = 0; i < 2 * kPerDay; ++i) {
    bench.publish(1, 24 * kHourMs + static_cast<std::int64_t>(random.below(60'000)));
    bench.pass(5 * kSecond);
    for (int left = 2; left > 0 && bench.reserve() != 0; --left) bench.finish(bench.last.message.position);
  }
  EXPECT_GT(bench.channel->ack_floor(), kPerDay - 30);
  EXPECT_LT(GapLimit::memory_bytes(bench.channel->gap_load()), kPerDay);
}

TEST(ChannelGaps, DueMessagesAreWokenOneSliceInEachTurn) {
  constexpr std::uint64_t kDue = 5 * Channel::kWakeSlice + 100;
  for (const bool requeued : {false, true}) {
    ChannelSettings settings;
    settings.deferred_run = 1;
    ChannelBench<> bench(settings);
    bench.publish(kDue, requeued ? 0 : kHourMs);
    requeue_all(bench);
    bench.pass(kHourMs * kMillisecond);
    for (std::uint64_t turn = 1; turn <= 5; ++turn) {
      EXPECT_EQ(bench.channel->offerable(bench.view, bench.now) / Channel::kWakeSlice, turn);
      EXPECT_EQ(bench.channel->next_deadline(bench.now), bench.now.mono);
      bench.pass(0);
    }
    EXPECT_EQ(bench.channel->next_deadline(bench.now), Instant::never());
    EXPECT_EQ(finish_all(bench), kDue);
  }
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
