#include "core/proxy/balancer.h"

#include <gtest/gtest.h>

namespace rq::proxy {
namespace {

class Judging : public testing::TestWithParam<Port>, private io::LogSink {
 protected:
  using Need = Balancer::Need;

  void list(std::uint64_t count, const Inventory::Brokers& stalled = {}) {
    while (all.size() < count) all.push_back({"b" + std::to_string(all.size()), 4150, 4151, all.size() + 1});
    inventory.learn(0, 1, all, all, now, 0, stalled);
    inventory.end_round(now);
    balancer.take_lists(now);
  }
  void store(std::size_t broker, std::int64_t ms) {
    balancer.on_stored(GetParam(), all[broker], {"", 1, now}, now + ms * kMillisecond);
  }
  // In each second, every Broker answers one publish in its time. 0: it gets none.
  void pass(std::int64_t seconds, const std::vector<std::int64_t>& ms = {}) {
    for (; seconds > 0; --seconds) {
      for (std::size_t i = 0; i < ms.size(); ++i)
        if (ms[i] > 0) store(i, ms[i]);
      now = now + kSecond;
      balancer.expire(now);
      balancer.check_invariants();
    }
  }
  std::int64_t avoided() const {
    return std::ranges::count_if(all, [&](const auto& broker) { return balancer.report(broker, now).has_value(); });
  }
  std::string reason(std::size_t broker) const {
    return balancer.report(all[broker], now).value_or(wire::AvoidedBroker{}).reason;
  }
  void answer(std::size_t broker, std::optional<std::uint64_t> stalled_ms, std::uint64_t committing = 0) {
    balancer.on_check_answered(all[broker], {"", 0, 0, stalled_ms, committing}, now);
  }
  // The node ids of the Brokers that many such choices reach.
  std::string chosen(const Balancer::Wish& wish = {}, std::optional<Port> port = {}) {
    std::set<char> ids;
    for (int i = 0; i < 100; ++i)
      if (const auto choice = balancer.choose(port.value_or(GetParam()), wish, now))
        ids.insert(char('0' + choice->broker.node_id));
    return {ids.begin(), ids.end()};
  }

  Instant now{kSecond};
  Inventory::Brokers all;
  Inventory inventory{2, Inventory::WhenStale::remember};
  Balancer balancer{*this, Random(1), inventory, Balancer::Outliers::eject};

 private:
  void log(io::Level, std::string_view, std::string_view) override {}
  void set_least(std::optional<io::Level>) override {}
  std::optional<io::Level> least() const override { return std::nullopt; }
};

INSTANTIATE_TEST_SUITE_P(BothPorts, Judging, testing::Values(Port::tcp, Port::http));

TEST_P(Judging, EachStateHasItsConsequences) {
  list(6);
  pass(11, {1, 99});
  balancer.on_failure(GetParam(), all[2], "E_THROTTLED", now);
  balancer.on_timeout(all[3], "silence", now);
  answer(4, 10'000);
  answer(5, std::nullopt);
  for (int i = 0; i < 2; ++i) balancer.on_check_failed(all[5], "timed out", now);
  const struct {
    const char* reason;
    Need meets;
    bool repels, hopeless, ends_tunnels;
  } rows[] = {{"", Need::healthy, false, false, false},           {"slow", Need::promising, true, false, false},
              {"refused", Need::responsive, false, false, false}, {"timed_out", Need::any, true, true, false},
              {"stalled", Need::any, true, true, true},           {"unreachable", Need::any, true, true, true}};
  for (std::size_t i = 0; i < all.size(); ++i) {
    SCOPED_TRACE(i);
    EXPECT_EQ(reason(i), rows[i].reason);
    for (const Need need : {Need::any, Need::responsive, Need::promising, Need::healthy})
      EXPECT_EQ(chosen({need, std::span(all).first(i)}), need <= rows[i].meets ? std::to_string(i + 1) : "");
    EXPECT_EQ(balancer.verdict_on(all[i]).repels, rows[i].repels);
    EXPECT_EQ(balancer.verdict_on(all[i]).ends_tunnels, rows[i].ends_tunnels);
    EXPECT_EQ(balancer.on_waiting(GetParam(), all[i], {}).hopeless, rows[i].hopeless);
  }
}

TEST_P(Judging, TheLeastLoadedAreChosenAndLoadsOutliveAList) {
  list(3);
  EXPECT_EQ(chosen(), "123");
  balancer.leases(GetParam()).take(all[2]);
  all.pop_back();
  list(2);
  list(3);
  EXPECT_EQ(chosen(), "12");
}

TEST_P(Judging, ABackoffOutlastsASuccessAndConcernsOnePortButAFullTopicBoth) {
  const Port other = GetParam() == Port::tcp ? Port::http : Port::tcp;
  list(3);
  balancer.on_failure(GetParam(), all[0], "E_THROTTLED", now);
  store(0, 1);
  balancer.on_topic_full(all[1], "t", now);
  EXPECT_EQ(chosen(), "23");
  EXPECT_EQ(chosen({.topic = "t"}), "3");
  EXPECT_EQ(chosen({.topic = "t"}, other), "13");
  pass(1);
  EXPECT_EQ(chosen({.topic = "t"}), "123");
}

TEST_P(Judging, ABrokerThatOnlyOneDiscoveryNamesIsTheSecondChoice) {
  list(2);
  inventory.learn(1, 2, {all[0]}, {all[0]}, now);
  list(2);
  EXPECT_EQ(chosen(), "1");
  balancer.on_timeout(all[0], "silence", now);
  EXPECT_EQ(chosen(), "2");
}

TEST_P(Judging, BrokersLostInTheLastFiveMinutesReturnForPublishesOnceTheyAnswer) {
  list(3);
  const Inventory::Brokers three = all;
  for (const std::int64_t seconds : {2, 290, 9}) {
    pass(seconds);
    all.resize(seconds == 2 ? 2 : 1);
    list(0);
  }
  all = three;
  pass(6);
  inventory.end_round(now);
  balancer.take_lists(now);
  EXPECT_EQ(chosen(), "1");
  for (const std::size_t i : {1u, 2u}) answer(i, std::nullopt);
  EXPECT_EQ(chosen(), "12");
  EXPECT_EQ(chosen({.publishes = false}), "1");
  EXPECT_EQ(inventory.confirmed_at(all[1]), Instant{3 * kSecond});
  all.resize(1);
  list(0);
  EXPECT_EQ(chosen(), "1");
}

TEST_P(Judging, LostBrokersServeWhileDiscoveryMissesThemAndNamesNoPublisher) {
  list(3);
  const auto list_first = [&](const Inventory::Brokers& publishers, std::uint64_t expected) {
    inventory.learn(0, 2, publishers, {all[0]}, now, expected);
    inventory.end_round(now);
    balancer.take_lists(now);
    balancer.check_invariants();
  };
  list_first({}, 3);
  EXPECT_EQ(chosen(), "");
  EXPECT_FALSE(balancer.verdict_on(all[0]).departed);
  answer(1, std::nullopt);
  list_first({}, 3);
  EXPECT_EQ(chosen(), "2");
  EXPECT_EQ(chosen({.publishes = false}), "1");
  EXPECT_TRUE(balancer.verdict_on(all[0]).departed);
  list_first({all[0]}, 3);
  EXPECT_EQ(chosen(), "1");
  list_first({}, 1);  // The others were removed on purpose.
  answer(1, std::nullopt);
  EXPECT_EQ(chosen(), "");
}

TEST_P(Judging, ABrokerThatAnswersAfterItsTimeoutTakesOnlyWhatTheOthersReject) {
  list(2);
  const Balancer::Wish retry{Need::promising, std::span(all).first(1)};
  balancer.on_timeout(all[1], "no response", now);
  EXPECT_EQ(chosen(retry), "");
  answer(1, std::nullopt);
  EXPECT_EQ(chosen(retry), "2");
  EXPECT_EQ(chosen(), "1");
  balancer.on_timeout(all[1], "no response", now);
  EXPECT_EQ(chosen(retry), "");
}

TEST_P(Judging, ALargeCommitEarnsFourSecondsForEachMebibyteUpToAMinute) {
  list(4);
  answer(0, 12'000, 2 << 20);
  answer(1, 3'000, 100 << 20);
  EXPECT_EQ(balancer.on_waiting(GetParam(), all[0], {"", 9 << 20, now}).at_least - now, 6 * kSecond);
  EXPECT_EQ(balancer.on_waiting(GetParam(), all[1], {}).at_least - now, 57 * kSecond);
  EXPECT_EQ(balancer.on_waiting(GetParam(), all[2], {"", 1 << 20, now}).at_least - now, 14 * kSecond);  // never checked
  pass(5);
  EXPECT_FALSE(balancer.verdict_on(all[0]).ends_tunnels);
  pass(1);
  EXPECT_TRUE(balancer.verdict_on(all[0]).ends_tunnels);
}

TEST_P(Judging, AHangAfterALargeCommitGetsNoneOfItsTime) {
  list(3);
  answer(0, std::nullopt, 20 << 20);
  balancer.on_waiting(GetParam(), all[1], {"", 20 << 20, now});
  balancer.on_stored(GetParam(), all[1], {"", 20 << 20, now}, now);
  pass(4);
  answer(0, 4'000, 100);
  for (const std::size_t i : {0u, 1u}) EXPECT_EQ(balancer.on_waiting(GetParam(), all[i], {}).at_least - now, 6 * kSecond);
}

TEST_P(Judging, RepeatedHangsAreSlownessUnlessAllHaveThemAndOneHangIsNot) {
  list(2);
  const auto stutter = [&](int times, std::int64_t other_ms) {
    for (int i = 0; i < times; ++i) {
      for (int quick = 0; quick < 100; ++quick) store(0, 1);
      pass(1, {2'500, other_ms});
      pass(1, {1, 1});
      pass(1);
    }
  };
  stutter(10, 2'500);
  pass(20, {1, 1});
  pass(1, {9'000, 1});
  pass(20, {1, 1});
  EXPECT_EQ(avoided(), 0);
  stutter(5, 1);
  EXPECT_EQ(reason(0), "slow");
}

TEST_P(Judging, OfTwoSlowBrokersTheSlowerIsAvoidedAndNobodyMovesToTheOther) {
  list(3);
  pass(3, {99, 1, 1});
  pass(20, {99, 999, 1});
  EXPECT_EQ(chosen(), "13");
  EXPECT_EQ(chosen({Need::healthy}), "3");
}

TEST_P(Judging, SlowIsAboveTwentyMillisecondsAndFiveTimesTheOthersForTenSeconds) {
  list(3);
  pass(30, {20, 1, 1});
  pass(30, {50, 10, 10});
  pass(30, {1, 1, 1});
  pass(10, {21, 4, 4});
  EXPECT_EQ(avoided(), 0);
  pass(1, {21, 4, 4});
  EXPECT_EQ(balancer.report(all[0], now).value().detail, "a publish takes 21 ms, and 4.0 ms on the fastest other Broker");
  EXPECT_TRUE(balancer.verdict_on(all[0]).repels);
  EXPECT_FALSE(balancer.on_waiting(GetParam(), all[0], {}).hopeless);
}

TEST_P(Judging, AFewLuckyPublishesOfAQuietBrokerConvictNobody) {
  list(2);
  Random jitter(7);
  const auto round_trip_ms = [&] {
    const std::uint64_t there = jitter.between(1, 20);
    return static_cast<std::int64_t>(there + jitter.below(20));
  };
  for (int second = 0; second < 6 * 3'600; ++second) {
    for (int busy = 0; busy < 20; ++busy) store(0, round_trip_ms());
    pass(1, {0, second % 4 == 0 ? round_trip_ms() : 0});
    ASSERT_EQ(avoided(), 0) << second;
  }
  for (int second = 0; second < 20; ++second) pass(1, {250, second % 4 == 0 ? round_trip_ms() : 0});
  EXPECT_EQ(reason(0), "slow");
}

TEST_P(Judging, CreatingTopicsIsNotSlowness) {
  list(3);
  for (int second = 0; second < 60; ++second) {
    balancer.on_stored(GetParam(), all[0], {std::to_string(second % 45), 1, now}, now + 99 * kMillisecond);
    pass(1, {0, 1, 1});
    EXPECT_EQ(avoided(), second < 55 ? 0 : 1) << second;
  }
}

TEST_P(Judging, AtMostAThirdAreAvoidedAsSlow) {
  list(8);
  pass(20, {99, 99, 99, 1, 1, 1, 1, 1});
  EXPECT_EQ(avoided(), 2);
  all.resize(3);
  list(3);
  pass(1);
  EXPECT_EQ(avoided(), 1);
}

TEST_P(Judging, OnePublishTestsABrokerAndASlowAnswerDoublesThePauseUpToFiveMinutes) {
  list(2);
  pass(11, {99, 1});
  for (const std::int64_t seconds : {30, 60, 120, 240, 300, 300}) {
    pass(seconds - 1, {0, 1});
    EXPECT_FALSE(balancer.take_trial(1, nullptr, now)) << seconds;
    pass(2, {0, 1});
    EXPECT_EQ(balancer.take_trial(1, nullptr, now), all[0]) << seconds;
    EXPECT_FALSE(balancer.take_trial(1, nullptr, now));
    store(0, 99);
    EXPECT_EQ(avoided(), 1);
  }
  pass(301, {0, 1});
  EXPECT_TRUE(balancer.take_trial(1, nullptr, now));
  store(0, 2);
  EXPECT_EQ(avoided(), 0);
}

TEST_P(Judging, AStalledBrokerIsNotTestedAndOneThatNobodyTestsReturns) {
  list(2);
  balancer.on_timeout(all[0], "silence", now);
  list(2, {all[0]});
  pass(600);
  EXPECT_FALSE(balancer.take_trial(1, nullptr, now));
  list(2);
  pass(14);
  EXPECT_EQ(reason(0), "timed_out");
  pass(1);
  EXPECT_EQ(avoided(), 0);
}

TEST_P(Judging, OldTimesOfOtherBrokersConvictNobodyAndOneConnectionGoesToCompare) {
  list(2);
  pass(10, {1, 1});
  pass(12, {99, 0});
  EXPECT_EQ(avoided(), 0);
  EXPECT_EQ(balancer.take_trial(1, &all.front(), now), all[1]);
  pass(100, {0, 99});
  EXPECT_EQ(avoided(), 0);
  EXPECT_FALSE(balancer.take_trial(1, &all.back(), now));
}

TEST_P(Judging, ADiskThatIsBackIsPreferredWhileAllStillCountAsStalled) {
  list(3);
  for (std::size_t i = 0; i < 3; ++i) answer(i, 5'000);
  for (std::size_t i = 0; i < 3; ++i) {
    answer(i, 20'000);
    EXPECT_EQ(chosen(), "123");
  }
  answer(0, 0);
  EXPECT_EQ(chosen(), "123");  // The others may be back too.
  answer(1, 0);
  answer(2, 22'000);
  EXPECT_EQ(chosen(), "12");
  EXPECT_EQ(reason(2), "stalled");
  EXPECT_TRUE(balancer.verdict_on(all[2]).repels);
  EXPECT_FALSE(balancer.verdict_on(all[0]).repels);
  answer(2, 0);
  EXPECT_EQ(chosen(), "123");
  balancer.check_invariants();
}

TEST_P(Judging, WhileAllAreStalledNobodyIsAvoidedOrGivenUp) {
  list(2);
  answer(0, 9'999);
  EXPECT_TRUE(balancer.on_waiting(GetParam(), all[0], {}).hopeless);
  EXPECT_FALSE(balancer.verdict_on(all[0]).ends_tunnels);
  answer(0, 10'000);
  EXPECT_TRUE(balancer.verdict_on(all[0]).ends_tunnels);
  list(2, all);
  EXPECT_EQ(avoided(), 0);
  EXPECT_FALSE(balancer.on_waiting(GetParam(), all[0], {}).hopeless || balancer.verdict_on(all[0]).ends_tunnels);
}

TEST_P(Judging, ABrokerThatHasNeverPassedACheckLosesOnlyItsHttpPublishes) {
  list(2);
  for (int i = 0; i < 2; ++i) balancer.on_check_failed(all[0], "timed out", now);
  EXPECT_EQ(avoided(), 0);
  EXPECT_EQ(balancer.on_waiting(GetParam(), all[0], {}).hopeless, GetParam() == Port::http);
}

TEST_P(Judging, TheFirstBrokerToRecoverDoesNotGetAllConnections) {
  list(2);
  list(2, all);
  pass(5, {1, 1});
  list(2, {all[0]});
  EXPECT_FALSE(balancer.verdict_on(all[0]).repels);
  pass(2, {0, 1});
  EXPECT_TRUE(balancer.verdict_on(all[0]).repels);
}

TEST_P(Judging, ABrokerIsCheckedOnlyForAReasonAndUnreachableOnlyIfItOnceAnswered) {
  list(2);
  EXPECT_EQ(balancer.take_checks(), all);
  answer(0, std::nullopt);
  for (int i = 0; i < 5; ++i) balancer.on_check_failed(all[1], "timed out", now);
  pass(10);
  EXPECT_EQ(balancer.take_checks(), Inventory::Brokers{all[1]});
  balancer.on_check_failed(all[0], "timed out", now);
  EXPECT_EQ(avoided(), 0);
  balancer.on_check_failed(all[0], "timed out", now);
  EXPECT_EQ(reason(0), "unreachable");
  EXPECT_EQ(balancer.usable(), 1u);
}

}  // namespace
}  // namespace rq::proxy
