// The sample of delayed messages against the whole list.
#include "core/queue/channel/due_sample.h"

#include <gtest/gtest.h>

#include "core/base/hash.h"

namespace rq::queue {
namespace {

constexpr std::int64_t kDay = 86'400 * kSecond;
constexpr Position kLast = 100'000;

WallTime due_of(Position position) { return {static_cast<std::int64_t>(mix64(position) % (7 * kDay))}; }

DueSample a_week() {
  DueSample sample;
  for (Position position = 1; position <= kLast; ++position) sample.add(position, due_of(position));
  return sample;
}

TEST(DueSample, ItNeverOverstatesAWaitAndMissesLittleOfIt) {
  const DueSample sample = a_week();
  EXPECT_LE(sample.size(), DueSample::kEntriesMax);
  for (const std::int64_t kept_up_until : {0 * kDay, kDay, 5 * kDay})
    for (const Position reached : {Position{0}, kLast / 2, kLast - 3}) {
      const auto waits = [&](Position position) { return position > reached && due_of(position).ns >= kept_up_until; };
      WallTime exact{7 * kDay};
      for (Position position = 1; position <= kLast; ++position)
        if (waits(position)) exact = std::min(exact, due_of(position));
      const std::int64_t missed_ns = sample.first_due({7 * kDay}, waits).ns - exact.ns;
      EXPECT_GE(missed_ns, 0);
      EXPECT_LE(missed_ns, 600 * kSecond);
    }
}

TEST(DueSample, PeriodsAreShortAgainOnceMostIsForgotten) {
  DueSample sample = a_week();
  sample.forget_until([](Position position) { return due_of(position).ns > 6 * kDay; });
  const auto all = [](Position) { return true; };
  EXPECT_EQ(sample.first_due({7 * kDay}, all).ns / kDay, 6);
  sample.add(kLast + 1, {kSecond});
  sample.add(kLast + 2, {10 * kSecond});
  EXPECT_EQ(sample.first_due({7 * kDay}, all).ns, kSecond);
}

}  // namespace
}  // namespace rq::queue
