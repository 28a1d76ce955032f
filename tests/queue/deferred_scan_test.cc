// The memory of delayed messages that a scan stepped over.
#include "core/queue/channel/deferred_scan.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <map>

#include "core/storage/format/position_set.h"

namespace rq::queue {
namespace {

Now at(std::int64_t ns) { return {Instant{ns}, WallTime{ns}}; }
MessageView::Due wall(std::int64_t ns) { return {WallTime{ns}, Instant::never()}; }

std::optional<Position> ripe(DeferredScan& scan, Now now) {
  scan.ripen(now, SIZE_MAX);
  return scan.lowest_ripe();
}

TEST(DeferredScan, RipeRunsComeBackLowestPositionFirst) {
  DeferredScan scan(2);
  scan.add(1, wall(20));
  scan.add(3, wall(10));
  scan.add(5, wall(9));
  EXPECT_EQ(ripe(scan, at(8)), std::nullopt);
  EXPECT_EQ(scan.next_deadline(at(8)), Instant{9});
  EXPECT_EQ(ripe(scan, at(10)), 3u);
  EXPECT_EQ(ripe(scan, at(10)), 3u);
  scan.take_ripe();
  EXPECT_EQ(ripe(scan, at(10)), 5u);
  scan.take_ripe();
  EXPECT_EQ(ripe(scan, at(10)), std::nullopt);
  EXPECT_EQ(scan.next_deadline(at(10)), Instant{20});
}

TEST(DeferredScan, NeighboursAreOneRunThatRipensWithItsEarliest) {
  DeferredScan scan(3);
  for (Position position = 5; position <= 8; ++position) scan.add(position, wall(position == 6 ? 10 : 90));
  EXPECT_EQ(scan.remembered(), (std::vector<storage::Range>{{5, 7}, {8, 8}}));
  for (Position position = 5; position <= 7; ++position) {
    EXPECT_EQ(ripe(scan, at(10)), position);
    scan.take_ripe();
  }
  EXPECT_EQ(ripe(scan, at(10)), std::nullopt);
}

TEST(DeferredScan, AfterAStepOfTheWallClockTheRunsAreOrderedAnew) {
  DeferredScan scan(1);
  scan.add(1, wall(10 * kSecond));
  scan.add(2, {WallTime{20 * kSecond}, Instant{20 * kSecond}});
  scan.add(3, wall(90 * kSecond));
  EXPECT_EQ(ripe(scan, {Instant{20 * kSecond}, WallTime{0}}), 2u);
}

TEST(DeferredScan, TheNewOrderIsMadeInSlicesWhileRunsAreAdded) {
  DeferredScan scan(1);
  Position last = 0;
  const auto add = [&] {
    ++last;
    scan.add(last, wall(last % 2 == 0 ? 10 * kSecond : 90 * kSecond));
  };
  while (last < 100) add();
  const Now stepped{Instant{0}, WallTime{20 * kSecond}};
  while (scan.ripen(stepped, 10) == 10) add();
  EXPECT_GT(last, 110u);
  EXPECT_EQ(scan.ripe_count(), last / 2);
  EXPECT_EQ(scan.run_count(), last);
  EXPECT_EQ(scan.next_deadline(stepped), Instant{70 * kSecond});
}

TEST(DeferredScan, NothingIsForgottenAndNoDeadlineIsLate) {
  const bool held = rc::check([](const std::vector<std::uint16_t>& words) {
    DeferredScan scan(*rc::gen::element<std::uint64_t>(1, 2, 4, 64));
    std::map<Position, MessageView::Due> model;
    Position cursor = 1;
    std::int64_t clock = 100;
    for (std::uint16_t word : words) {
      if (word % 3 != 0) {
        MessageView::Due due{WallTime{clock + 1 + word / 4 % 50}, Instant::never()};
        if (word % 7 == 0) due.mono = Instant{clock + 1 + word / 8 % 50};
        scan.add(cursor, due);
        model[cursor++] = due;
      } else if (word % 2 == 0) {
        const Position through = cursor - std::min<Position>(cursor - 1, word / 4 % 10);
        scan.erase_through(through);
        model.erase(model.begin(), model.upper_bound(through));
      } else {
        clock += word / 4 % 20;
        // What a Channel does with what comes back: it takes what is due and puts the rest back.
        while (const auto position = ripe(scan, at(clock))) {
          if (word % 5 == 0) ++clock;  // Lower runs interrupt this one.
          if (model.at(*position).reached(at(clock))) {
            scan.take_ripe();
            model.erase(*position);
          } else {
            scan.put_back(model.at(*position));
          }
        }
        for (const auto& [position, due] : model) RC_ASSERT(!due.reached(at(clock)));
      }
      storage::PositionSet remembered;
      for (const storage::Range& run : scan.remembered()) remembered.insert(run);
      RC_ASSERT(remembered.size() == model.size());
      for (const auto& [position, due] : model) {
        RC_ASSERT(remembered.contains(position));
        RC_ASSERT(scan.next_deadline(at(clock)) <= instant_of(due, at(clock)));
        RC_ASSERT(scan.next_deadline(at(clock)) > Instant{clock});
      }
    }
  });
  EXPECT_TRUE(held);
}

}  // namespace
}  // namespace rq::queue
