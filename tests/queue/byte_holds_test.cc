// The node's budget for bodies on their way.
#include "core/queue/node/byte_holds.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace rq::queue {
namespace {

using Size = ByteHolds::Size;

struct Asker {
  explicit Asker(std::vector<int>& log_ref, int which, std::uint64_t bytes, Size size = Size::small)
      : log(log_ref), number(which) {
    waiter.size = size;
    waiter.bytes = bytes;
    waiter.self = this;
    waiter.grant = [](ByteHolds::Waiter& granted) {
      auto& asker = *static_cast<Asker*>(granted.self);
      asker.log.push_back(asker.number);
    };
  }
  std::vector<int>& log;
  int number;
  ByteHolds::Waiter waiter;
};

TEST(ByteHolds, WaitersAreServedInTheOrderOfAskingEvenWhenALaterOneWouldFit) {
  std::vector<int> log;
  ByteHolds holds(100);
  Asker a(log, 1, 80), b(log, 2, 60), c(log, 3, 10), d(log, 4, 50);
  for (Asker* asker : {&a, &b, &c, &d}) holds.ask(asker->waiter);
  EXPECT_EQ(log, (std::vector<int>{1}));
  EXPECT_EQ(holds.waiting(), 3u);
  EXPECT_EQ(holds.waited(), 3u);
  EXPECT_FALSE(holds.take(1, Size::small));
  EXPECT_TRUE(holds.take(0, Size::small));
  holds.withdraw(a.waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 2, 3}));
  EXPECT_EQ(holds.in_use(), 70u);
  holds.give_back(60);
  EXPECT_EQ(log, (std::vector<int>{1, 2, 3, 4}));
  holds.give_back(10);
  holds.give_back(50);
  EXPECT_EQ(holds.in_use(), 0u);
  EXPECT_EQ(holds.waited(), 3u);
}

TEST(ByteHolds, AWaiterThatLeavesHoldsNothingAndLetsTheNextOneIn) {
  std::vector<int> log;
  ByteHolds holds(100);
  Asker a(log, 1, 60), b(log, 2, 50), c(log, 3, 40);
  for (Asker* asker : {&a, &b, &c}) holds.ask(asker->waiter);
  holds.withdraw(b.waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 3}));
  holds.withdraw(b.waiter);
  EXPECT_EQ(holds.in_use(), 100u);
  holds.withdraw(c.waiter);
  holds.withdraw(a.waiter);
  EXPECT_EQ(holds.in_use(), 0u);
}

TEST(ByteHolds, LargeDeliveriesLeaveAnEighthInWhichSmallOnesPassThem) {
  std::vector<int> log;
  ByteHolds holds(800);
  Asker a(log, 1, 600, Size::large), b(log, 2, 150, Size::large), c(log, 3, 50, Size::large), d(log, 4, 200);
  for (Asker* asker : {&a, &b, &c, &d}) holds.ask(asker->waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 4}));
  holds.withdraw(a.waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 4, 2, 3}));
}

TEST(ByteHolds, ADeliveryThatNeedsTheReserveTooIsNotStarved) {
  std::vector<int> log;
  ByteHolds holds(800);
  Asker a(log, 1, 10), b(log, 2, 800, Size::large), c(log, 3, 10), d(log, 4, 100, Size::large);
  for (Asker* asker : {&a, &b, &c, &d}) holds.ask(asker->waiter);
  holds.withdraw(a.waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 2}));
  holds.withdraw(b.waiter);
  EXPECT_EQ(log, (std::vector<int>{1, 2, 3, 4}));
}

}  // namespace
}  // namespace rq::queue
