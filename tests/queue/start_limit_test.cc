#include "core/queue/topic/start_limit.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <vector>

namespace rq::queue {
namespace {

constexpr Instant instant_ms(std::int64_t ms) { return {ms * kMillisecond}; }

StartLimit limit_of(Rate rate, std::uint64_t max_running = 0) {
  StartLimit limit;
  limit.set(rate, max_running);
  return limit;
}

std::uint64_t start_all(StartLimit& limit, Instant now) {
  const std::uint64_t count = limit.starts_left({}, now);
  for (std::uint64_t i = 0; i < count; ++i) limit.start(now);
  return count;
}

TEST(StartLimit, AnIdleChannelHasTheSlackAndOneStart) {
  StartLimit limit = limit_of({20, kSecond});
  EXPECT_EQ(limit.next_deadline(instant_ms(0)), Instant::never());
  EXPECT_EQ(start_all(limit, instant_ms(0)), 3u);
  EXPECT_EQ(limit.next_deadline(instant_ms(0)), instant_ms(50));
  EXPECT_EQ(start_all(limit, instant_ms(49)), 0u);
  EXPECT_EQ(start_all(limit, instant_ms(50)), 1u);
  EXPECT_EQ(start_all(limit, instant_ms(3'600'000)), 3u);
}

TEST(StartLimit, AHighRateStartsSeveralMessagesInATurn) {
  StartLimit limit = limit_of({Rate::kRunsMax, kSecond});
  EXPECT_EQ(start_all(limit, instant_ms(0)), 100'001u);
  EXPECT_EQ(limit.next_deadline(instant_ms(0)), instant_ms(1));
  EXPECT_EQ(start_all(limit, instant_ms(1)), 1'000u);
}

TEST(StartLimit, AMessageThatIsBeingReadHoldsItsStart) {
  const StartLimit limit = limit_of({20, kSecond});
  EXPECT_EQ(limit.starts_left({.in_flight = 2, .reading = 2}, instant_ms(0)), 1u);
  EXPECT_EQ(limit.starts_left({.in_flight = 3, .reading = 3}, instant_ms(60'000)), 0u);
}

TEST(StartLimit, TheCountMayBeLoweredBelowWhatIsInFlight) {
  StartLimit limit = limit_of({}, 5);
  EXPECT_EQ(limit.starts_left({.in_flight = 3}, instant_ms(0)), 2u);
  limit.set({}, 2);
  EXPECT_EQ(limit.starts_left({.in_flight = 3}, instant_ms(0)), 0u);
  EXPECT_EQ(limit.next_deadline(instant_ms(0)), Instant::never());
}

TEST(StartLimit, ANewRateAppliesFromTheLatestStart) {
  StartLimit limit = limit_of({1, 3'600 * kSecond});
  EXPECT_EQ(start_all(limit, instant_ms(0)), 1u);
  limit.set({1, 3'600 * kSecond}, 0);
  EXPECT_EQ(start_all(limit, instant_ms(5'000)), 0u);
  limit.set({1, kSecond}, 0);
  EXPECT_EQ(start_all(limit, instant_ms(5'000)), 1u);
  limit.set({1, 60 * kSecond}, 0);
  for (int read = 0; read < 100; ++read) limit.start(instant_ms(6'000));
  EXPECT_EQ(limit.next_deadline(instant_ms(6'000)), instant_ms(66'000));
}

TEST(StartLimit, NamesTheRateOnlyIfMoreConsumersWouldNotHelp) {
  StartLimit kept = limit_of({5, kSecond}), slow = kept;
  for (std::int64_t ms = 0; ms <= 3'000; ms += 10) start_all(kept, instant_ms(ms));
  for (std::int64_t ms = 0; ms <= 3'000; ms += 500) start_all(slow, instant_ms(ms));
  EXPECT_EQ(kept.limited_by(false, instant_ms(3'010)), "rate");
  EXPECT_EQ(kept.limited_by(false, instant_ms(4'000)), "");
  EXPECT_EQ(slow.limited_by(false, instant_ms(3'010)), "");
  EXPECT_EQ(slow.limited_by(true, instant_ms(3'010)), "rate");
}

TEST(StartLimit, NamesTheCountAlsoWhileASlotChangesHands) {
  StartLimit limit = limit_of({}, 2);
  limit.note_in_flight(1, instant_ms(0));
  EXPECT_EQ(limit.limited_by(false, instant_ms(0)), "");
  limit.note_in_flight(2, instant_ms(0));
  EXPECT_EQ(limit.limited_by(false, instant_ms(60'000)), "max_running");
  limit.note_in_flight(1, instant_ms(60'000));
  EXPECT_EQ(limit.limited_by(false, instant_ms(60'010)), "max_running");
  EXPECT_EQ(limit.limited_by(false, instant_ms(61'000)), "");
}

RC_GTEST_PROP(StartLimit, NoPeriodHasMoreThanItsShareAndTheSlack,
              (std::uint16_t number, const std::vector<std::uint8_t>& pauses_ms)) {
  const std::int64_t runs = 1 + number % 3'000;
  StartLimit limit = limit_of({static_cast<std::uint64_t>(runs), kSecond});
  std::vector<std::pair<std::int64_t, std::int64_t>> turns;  // the time and the starts
  for (std::int64_t ms = 0; const std::uint8_t pause : pauses_ms) {
    ms += pause;
    turns.emplace_back(ms, start_all(limit, instant_ms(ms)));
  }
  for (std::size_t first = 0; first < turns.size(); ++first) {
    std::int64_t starts = 0;
    for (std::size_t last = first; last < turns.size(); ++last) {
      starts += turns[last].second;
      RC_ASSERT(starts <= (turns[last].first - turns[first].first + 100) * runs / 1'000 + 1);
    }
  }
}

}  // namespace
}  // namespace rq::queue
