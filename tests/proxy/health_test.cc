#include "core/proxy/health.h"

#include <gtest/gtest.h>

namespace rq::proxy {
namespace {

class Judging : public testing::Test, private io::LogSink {
 protected:
  using State = Health::State;

  void list(std::uint64_t count, const Inventory::Brokers& stalled = {}) {
    while (all.size() < count) all.push_back({"b" + std::to_string(all.size()), 4150, 4151, all.size() + 1});
    inventory.learn(0, 1, all, all, now, 0, stalled);
    inventory.end_round(now);
    health.set_brokers(inventory, now);
  }
  void store(std::size_t broker, std::int64_t ms) { health.on_stored(all[broker], now, now + ms * kMillisecond); }
  // In each second, every Broker answers one publish in its time. 0: it gets none.
  void pass(std::int64_t seconds, const std::vector<std::int64_t>& ms = {}) {
    for (; seconds > 0; --seconds) {
      for (std::size_t i = 0; i < ms.size(); ++i)
        if (ms[i] > 0) store(i, ms[i]);
      now = now + kSecond;
      health.expire(now);
    }
  }
  std::int64_t avoided() const {
    return std::ranges::count_if(all, [&](const auto& broker) { return health.avoids(broker); });
  }

  Instant now{kSecond};
  Inventory::Brokers all;
  Inventory inventory{1};
  Health health{*this};

 private:
  void log(io::Level, std::string_view, std::string_view) override {}
  void set_least(std::optional<io::Level>) override {}
  std::optional<io::Level> least() const override { return std::nullopt; }
};

TEST_F(Judging, SlowIsAboveTwentyMillisecondsAndFiveTimesTheOthersForTenSeconds) {
  list(3);
  pass(30, {20, 1, 1});
  pass(30, {50, 10, 10});
  pass(30, {1, 1, 1});
  pass(10, {21, 4, 4});
  EXPECT_EQ(avoided(), 0);
  pass(1, {21, 4, 4});
  EXPECT_EQ(health.report(all[0], now).value().detail, "a publish takes 21 ms, and 4.0 ms on the other Brokers");
  EXPECT_TRUE(health.repels(all[0]));
  EXPECT_FALSE(health.gives_up_on(all[0]));
}

TEST_F(Judging, CreatingTopicsIsNotSlowness) {
  list(3);
  for (int second = 0; second < 60; ++second) {
    health.on_stored(all[0], now, now + 99 * kMillisecond, std::to_string(second % 45));
    pass(1, {0, 1, 1});
    EXPECT_EQ(avoided(), second < 55 ? 0 : 1) << second;
  }
}

TEST_F(Judging, AtMostAThirdAreAvoidedAsSlow) {
  list(8);
  pass(20, {99, 99, 99, 1, 1, 1, 1, 1});
  EXPECT_EQ(avoided(), 2);
  all.resize(3);
  list(3);
  pass(1);
  EXPECT_EQ(avoided(), 1);
}

TEST_F(Judging, OnePublishTestsABrokerAndASlowAnswerDoublesThePauseUpToFiveMinutes) {
  list(2);
  pass(11, {99, 1});
  for (const std::int64_t seconds : {30, 60, 120, 240, 300, 300}) {
    pass(seconds - 1, {0, 1});
    EXPECT_FALSE(health.take_test(nullptr, now)) << seconds;
    pass(2, {0, 1});
    EXPECT_EQ(health.take_test(nullptr, now), all[0]) << seconds;
    EXPECT_FALSE(health.take_test(nullptr, now));
    store(0, 99);
    EXPECT_EQ(avoided(), 1);
  }
  pass(301, {0, 1});
  EXPECT_TRUE(health.take_test(nullptr, now));
  store(0, 2);
  EXPECT_EQ(avoided(), 0);
}

TEST_F(Judging, AStalledBrokerIsNotTestedAndOneThatNobodyTestsReturns) {
  list(2);
  health.on_timeout(all[0], "silence", now);
  list(2, {all[0]});
  pass(600);
  EXPECT_FALSE(health.take_test(nullptr, now));
  list(2);
  pass(14);
  EXPECT_EQ(health.state_of(all[0]), State::timed_out);
  pass(1);
  EXPECT_EQ(avoided(), 0);
}

TEST_F(Judging, OldTimesOfOtherBrokersConvictNobodyAndOneConnectionGoesToCompare) {
  list(2);
  pass(10, {1, 1});
  pass(12, {99, 0});
  EXPECT_EQ(avoided(), 0);
  EXPECT_EQ(health.take_test(&all.front(), now), all[1]);
  pass(100, {0, 99});
  EXPECT_EQ(avoided(), 0);
  EXPECT_FALSE(health.take_test(&all.back(), now));
}

TEST_F(Judging, WhileAllAreStalledNobodyIsAvoidedOrGivenUp) {
  list(2);
  health.on_check_answered(all[0], 9'999, now);
  EXPECT_TRUE(health.gives_up_on(all[0]));
  EXPECT_FALSE(health.ends_tunnels(all[0]));
  health.on_check_answered(all[0], 10'000, now);
  EXPECT_TRUE(health.ends_tunnels(all[0]));
  list(2, all);
  EXPECT_EQ(avoided(), 0);
  EXPECT_FALSE(health.gives_up_on(all[0]) || health.ends_tunnels(all[0]));
}

TEST_F(Judging, TheFirstBrokerToRecoverDoesNotGetAllConnections) {
  list(2);
  list(2, all);
  pass(5, {1, 1});
  list(2, {all[0]});
  EXPECT_FALSE(health.repels(all[0]));
  pass(2, {0, 1});
  EXPECT_TRUE(health.repels(all[0]));
}

TEST_F(Judging, ABrokerIsCheckedOnlyForAReasonAndUnreachableOnlyIfItOnceAnswered) {
  list(2);
  EXPECT_EQ(health.take_checks(), all);
  health.on_check_answered(all[0], std::nullopt, now);
  for (int i = 0; i < 5; ++i) health.on_check_failed(all[1], "timed out", now);
  pass(10);
  EXPECT_EQ(health.take_checks(), Inventory::Brokers{all[1]});
  health.on_check_failed(all[0], "timed out", now);
  EXPECT_EQ(avoided(), 0);
  health.on_check_failed(all[0], "timed out", now);
  EXPECT_EQ(health.state_of(all[0]), State::unreachable);
  EXPECT_EQ(health.unreachable_publishers(), 1u);
}

}  // namespace
}  // namespace rq::proxy
