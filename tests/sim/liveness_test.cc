// The liveness oracle by itself, and seeds of its simulation.
#include <gtest/gtest.h>

#include "sim/broker/liveness_oracle.h"
#include "sim/broker/liveness_runner.h"

namespace rq::sim::liveness {
namespace {

Instant second(std::int64_t count) { return Instant{count * kSecond}; }

// A bound of 2 s, three attempts, and one consumer with RDY 1.
class LivenessOracle : public testing::Test {
 protected:
  void publish(Oracle::Serial serial, Instant due) {
    oracle.sent("t", serial, second(0));
    oracle.acknowledged("t", serial, due);
  }
  Oracle oracle{2 * kSecond, 3};
  const Oracle::ConsumerId consumer = oracle.subscribed("t", "c", 1, true, second(0));
};

TEST_F(LivenessOracle, TheBoundRunsFromTheEndOfTheDelay) {
  publish(7, second(10));
  EXPECT_EQ(oracle.finding(second(11)), std::nullopt);
  EXPECT_EQ(oracle.finding(second(12)),
            "BL1: t/c: message 7 has been due for 2000 ms, and a consumer has been ready for 12000 ms");
}

TEST_F(LivenessOracle, TheBoundRunsFromWhenTheConsumerHasRoom) {
  publish(1, second(0));
  publish(2, second(0));
  oracle.received({consumer, 1, 1}, second(1));
  EXPECT_EQ(oracle.finding(second(9)), std::nullopt);
  oracle.finished({consumer, 1, 1}, second(10));
  EXPECT_EQ(oracle.finding(second(11)), std::nullopt);
  EXPECT_NE(oracle.finding(second(12)), std::nullopt);
}

TEST_F(LivenessOracle, AStalledConsumerExcusesAsManyMessagesAsItsRdyUntilItLeaves) {
  const Oracle::ConsumerId stalled = oracle.subscribed("t", "c", 1, false, second(0));
  publish(1, second(0));
  EXPECT_EQ(oracle.finding(second(9)), std::nullopt);
  Oracle more = oracle;
  more.sent("t", 2, second(0));
  more.acknowledged("t", 2, second(0));
  EXPECT_NE(more.finding(second(9)), std::nullopt);
  oracle.left(stalled, second(10));
  EXPECT_EQ(oracle.finding(second(11)), std::nullopt);
  EXPECT_NE(oracle.finding(second(13)), std::nullopt);
}

TEST_F(LivenessOracle, ARequeuedMessageIsExpectedUntilItsAttemptsAreUsedUp) {
  publish(1, second(0));
  oracle.received({consumer, 1, 1}, second(0));
  oracle.returned({consumer, 1, 1}, second(1), second(1));
  EXPECT_NE(oracle.finding(second(3)), std::nullopt);
  oracle.received({consumer, 1, 2}, second(3));
  oracle.returned({consumer, 1, 2}, second(3), second(3));
  EXPECT_EQ(oracle.finding(second(99)), std::nullopt);
}

TEST_F(LivenessOracle, ADeadLetterExcusesNoOtherMessage) {
  publish(1, second(0));
  publish(2, second(0));
  oracle.received({consumer, 1, 2}, second(0));
  oracle.returned({consumer, 1, 2}, second(1), second(1));
  EXPECT_EQ(oracle.finding(second(2)), std::nullopt);
  EXPECT_NE(oracle.finding(second(3)), std::nullopt);
}

TEST_F(LivenessOracle, AMessageStarvesWhileABusyConsumerGetsAnotherAgainAndAgain) {
  publish(1, second(0));
  publish(2, second(0));
  for (int deliveries = 0; deliveries < 8; ++deliveries) {
    oracle.received({consumer, 1, 1}, second(5));
    oracle.returned({consumer, 1, 1}, second(5), second(5));
    EXPECT_EQ(oracle.finding(second(5)).has_value(), deliveries == 7);
  }
}

// Thousands of refused dead letters lie ahead of messages that can be delivered, on a slow disk with a small cache.
TEST(Liveness, RefusedDeadLettersCostNoReadsBeforeADelivery) {
  RunResult result = run_seed(
      1, {.plants = {},
          .overrides = "entry_cache_bytes=65536 max_attempts=2 refuse_letters=1 tight_slots=1 req=272 flood=70000 disk_us=3000",
          .plain = true});
  EXPECT_EQ(result.failure, "");
  EXPECT_GT(result.figures.counts["refused letters"], 10'000);
}

}  // namespace
}  // namespace rq::sim::liveness
