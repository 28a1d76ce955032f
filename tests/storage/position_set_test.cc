// The set of positions as ranges: examples, and a property against one flag for each position.
#include "core/storage/format/position_set.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <vector>

#include "core/base/random.h"

namespace rq::storage {
namespace {

TEST(PositionSet, NeighboursBecomeOneRange) {
  PositionSet set{5, 7, 9};
  EXPECT_EQ(set.range_count(), 3u);
  set.insert(6);
  set.insert(6);
  EXPECT_EQ(set.ranges(), (std::vector<Range>{{5, 7}, {9, 9}}));
  set.insert(Range{8, 1'000'000'000'000});
  EXPECT_EQ(set.range_count(), 1u);
  EXPECT_EQ(set.size(), 1'000'000'000'000u - 4);
  EXPECT_EQ(set.next_clear(4), 4u);
  EXPECT_EQ(set.next_clear(5), 1'000'000'000'001u);
}

TEST(PositionSet, ItHoldsTheHighestPositionAndNeverZero) {
  PositionSet set{0, UINT64_MAX, 1};
  EXPECT_EQ(set.ranges(), (std::vector<Range>{{1, 1}, {UINT64_MAX, UINT64_MAX}}));
  set.insert(Range{0, UINT64_MAX});
  EXPECT_EQ(set.size(), UINT64_MAX);
  set.erase_through(UINT64_MAX);
  EXPECT_TRUE(set.empty());
  set.check_invariants();
}

std::vector<Range> ranges_of(const std::vector<char>& flags) {
  std::vector<Range> ranges;
  for (Position position = 1; position < flags.size(); ++position) {
    if (flags[position] == 0) continue;
    if (flags[position - 1] == 0) ranges.push_back({position, position});
    ranges.back().last = position;
  }
  return ranges;
}

// Enough ranges for many chunks; long ranges swallow several chunks at once.
TEST(PositionSet, AgreesWithOneFlagForEachPosition) {
  static constexpr Position kLast = 8'000;
  const bool held = rc::check([](std::uint64_t seed) {
    Random random(seed);
    PositionSet set;
    std::vector<char> flags(kLast + 2);
    for (int step = 0; step < 4'000; ++step) {
      const Position first = 1 + random.below(kLast);
      const std::uint64_t kind = random.below(1'000);
      const Position last = std::min(kLast, first + (kind < 2 ? random.below(3'000) : kind < 50 ? random.below(30) : 0));
      if (kind == 999) {
        set.erase_through(first);
        std::fill_n(flags.begin(), first + 1, 0);
      } else {
        set.insert(Range{first, last});
        std::fill_n(&flags[first], last - first + 1, 1);
      }
      if (step % 200 != 0 && kind >= 2 && kind != 999) continue;
      set.check_invariants();
      RC_ASSERT(set.ranges() == ranges_of(flags));
      const Position from = 1 + random.below(kLast);
      const auto next = [&](char flag) {
        return static_cast<Position>(std::find(&flags[from], &flags.back(), flag) - flags.data());
      };
      RC_ASSERT(set.contains(from) == (flags[from] != 0));
      RC_ASSERT(set.next_clear(from) == next(0));
      RC_ASSERT(set.next_set(from).value_or(kLast + 1) == next(1));
    }
  });
  EXPECT_TRUE(held);
}

}  // namespace
}  // namespace rq::storage
