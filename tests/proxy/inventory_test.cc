#include "core/proxy/brokers/inventory.h"

#include <gtest/gtest.h>

namespace rq::proxy {
namespace {

using Brokers = Inventory::Brokers;

constexpr Instant at(std::int64_t ms) { return {ms * kMillisecond}; }

Brokers brokers(std::initializer_list<std::uint64_t> ids) {
  Brokers list;
  for (const std::uint64_t id : ids) list.push_back({"b" + std::to_string(id), 4150, 4151, id});
  return list;
}

TEST(Inventory, OneDiscoveryIsEnough) {
  Inventory inventory(2);
  EXPECT_FALSE(inventory.confirm(0, 5, at(0)));
  inventory.learn(0, 5, brokers({1}), brokers({1, 2}), at(0));
  EXPECT_TRUE(inventory.end_round(at(0)).empty());
  EXPECT_EQ(inventory.publishers(), brokers({1}));
  EXPECT_EQ(inventory.all(), brokers({1, 2}));
}

// P-11
TEST(Inventory, ListsAreFetchedAgainAfterThreeSeconds) {
  Inventory inventory(1);
  inventory.learn(0, 5, brokers({1}), brokers({1}), at(0));
  EXPECT_TRUE(inventory.confirm(0, 5, at(2'000)));
  EXPECT_FALSE(inventory.confirm(0, 5, at(4'000)));
  EXPECT_FALSE(inventory.confirm(0, 6, at(2'000)));
}

// P-09
TEST(Inventory, PublishesGoToTheBrokersThatAllDiscoveriesName) {
  Inventory inventory(2);
  for (std::int64_t ms = 0; ms <= 60'000; ms += 2'000) {
    inventory.learn(0, 5, brokers({1, 2}), brokers({1, 2}), at(ms));
    inventory.learn(1, 6, brokers({2, 3}), brokers({2, 3}), at(ms));
    EXPECT_TRUE(inventory.end_round(at(ms)).empty());
    EXPECT_EQ(inventory.publishers(), brokers({2}));
    EXPECT_EQ(inventory.all(), brokers({1, 2, 3}));
    EXPECT_FALSE(inventory.sources_agree());
  }
}

TEST(Inventory, WithoutACommonBrokerAnyWillDo) {
  Inventory inventory(2);
  inventory.learn(0, 5, brokers({1}), brokers({1}), at(0));
  inventory.learn(1, 6, brokers({2}), brokers({2}), at(0));
  inventory.end_round(at(0));
  EXPECT_EQ(inventory.publishers(), brokers({1, 2}));
  inventory.learn(0, 6, brokers({2}), brokers({2}), at(2'000));
  EXPECT_EQ(inventory.end_round(at(2'000)), brokers({1}));
  EXPECT_TRUE(inventory.sources_agree());
}

TEST(Inventory, BrokersThatShareANodeIdAreAllUsed) {
  Inventory inventory(1);
  const Brokers twins = {{"a", 4150, 4151, 1}, {"b", 4150, 4151, 1}};
  inventory.learn(0, 5, twins, twins, at(0));
  inventory.end_round(at(0));
  EXPECT_EQ(inventory.publishers(), twins);
}

// P-10
TEST(Inventory, ADeadDiscoveryIsForgottenAndTheOtherGoesOn) {
  Inventory inventory(2);
  inventory.learn(0, 5, brokers({1}), brokers({1}), at(0));
  inventory.learn(1, 5, brokers({1}), brokers({1}), at(0));
  inventory.end_round(at(0));
  for (std::int64_t ms = 2'000; ms <= 12'000; ms += 2'000) {
    inventory.learn(1, ms < 6'000 ? 5 : 6, brokers({1}), brokers({1}), at(ms));
    EXPECT_TRUE(inventory.end_round(at(ms)).empty());
    EXPECT_EQ(inventory.publishers(), brokers({1})) << ms;
  }
}

// P-13, but that connections go on: a Broker that takes publishes is no worse for discovery's absence.
TEST(Inventory, ItOutlivesAllDiscoveriesByFiveSeconds) {
  Inventory inventory(1);
  inventory.learn(0, 5, brokers({1, 2}), brokers({1, 2}), at(0));
  inventory.end_round(at(0));
  EXPECT_TRUE(inventory.end_round(at(5'000)).empty());
  EXPECT_EQ(inventory.publishers().size(), 2u);
  EXPECT_TRUE(inventory.end_round(at(6'000)).empty());
  EXPECT_TRUE(inventory.publishers().empty() && inventory.all().empty());
  inventory.learn(0, 6, brokers({2}), brokers({2}), at(60'000));
  EXPECT_EQ(inventory.end_round(at(60'000)), brokers({1}));
}

// P-07
TEST(Inventory, ABrokerThatMovedIsAnotherOne) {
  Inventory inventory(1);
  inventory.learn(0, 5, brokers({1, 2}), brokers({1, 2}), at(0));
  inventory.end_round(at(0));
  Brokers moved = brokers({1, 2});
  moved[1].tcp_port = 4999;
  inventory.learn(0, 6, moved, moved, at(2'000));
  EXPECT_EQ(inventory.end_round(at(2'000)), brokers({2}));
  EXPECT_EQ(inventory.publishers(), moved);
}

}  // namespace
}  // namespace rq::proxy
