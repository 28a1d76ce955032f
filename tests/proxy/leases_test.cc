#include "core/proxy/leases.h"

#include <gtest/gtest.h>

#include <set>

namespace rq::proxy {
namespace {

std::vector<wire::Producer> brokers(std::uint64_t count) {
  std::vector<wire::Producer> list;
  for (std::uint64_t id = 1; id <= count; ++id) list.push_back({"b", 4150, 4151, id});
  return list;
}

// P-01
TEST(Leases, EightConnectionsGoToEightBrokers) {
  Leases leases;
  const auto all = brokers(8);
  std::set<std::size_t> chosen;
  for (int i = 0; i < 8; ++i) chosen.insert(leases.take(all));
  EXPECT_EQ(chosen.size(), 8u);
  leases.take(all);
  std::uint32_t sum = 0;
  for (const auto& broker : all) sum += leases.of(broker);
  EXPECT_EQ(sum, 9u);
}

// P-02
TEST(Leases, ShortConnectionsReachEveryBroker) {
  Leases leases;
  const auto all = brokers(3);
  std::set<std::size_t> chosen;
  for (int i = 0; i < 3; ++i) {
    const std::size_t one = leases.take(all);
    chosen.insert(one);
    leases.give(all[one]);
  }
  EXPECT_EQ(chosen.size(), 3u);
}

TEST(Leases, CountsOutliveAListWithoutTheBroker) {
  Leases leases;
  const auto all = brokers(2);
  const std::uint64_t first = all[leases.take(all)].node_id;
  const std::uint64_t second = all[leases.take(all)].node_id;
  EXPECT_NE(first, second);
  leases.give(all[second - 1]);
  for (int i = 0; i < 2; ++i) EXPECT_NE(all[leases.take(all)].node_id, i == 0 ? first : 0);
}

}  // namespace
}  // namespace rq::proxy
