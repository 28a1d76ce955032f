// The consumers of a Channel take turns, and so do Channels.
#include <gtest/gtest.h>

#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

TEST(ConsumerTurns, MessagesThatComeOneByOneAreSharedEvenly) {
  for (std::size_t consumers = 2; consumers <= 6; ++consumers) {
    EngineWorld w(consumers);
    std::map<ConsumerId, int> got;
    while (got.size() < consumers) got[w.subscribe("t", "c", 10)] = 0;
    for (std::size_t i = 0; i < 5 * consumers; ++i) {
      ASSERT_EQ(w.publish_and_wait("t", {"m"}), Code::ok);
      ASSERT_TRUE(w.wait_deliveries(1));
      ++got[w.shard().deliveries.front().consumer];
      w.finish_all();
    }
    for (const auto& [consumer, count] : got) EXPECT_EQ(count, 5) << "of " << consumers << " consumers";
  }
}

std::vector<std::string> small_ones(std::size_t count) { return {count, "m"}; }

std::map<ConsumerId, std::size_t> shares(EngineWorld& w) {
  std::map<ConsumerId, std::size_t> got;
  for (const Delivery& delivery : w.shard().deliveries) ++got[delivery.consumer];
  return got;
}

TEST(ConsumerTurns, NoBatchIsLongWhileOthersWouldGetNothing) {
  EngineWorld w(1);
  for (int i = 0; i < 4; ++i) w.subscribe("t", "c", 1'000);
  w.publish("t", small_ones(256));
  ASSERT_TRUE(w.wait_deliveries(256));
  for (const auto& [consumer, count] : shares(w)) EXPECT_EQ(count, 64u);
}

TEST(ConsumerTurns, ABurstIsSharedAmongTheReadyConsumers) {
  for (const std::int64_t defer_ms : {0, 1'000}) {
    for (const std::uint64_t cache_bytes : {0, 1 << 20}) {
      EngineOptions options;
      options.entry_cache_bytes = cache_bytes;
      EngineWorld w(5, options);
      for (int i = 0; i < 12; ++i) w.subscribe("t", "c", i < 8 ? 100 : 0);
      w.publish("t", small_ones(64), defer_ms);
      ASSERT_TRUE(w.wait_deliveries(64));
      for (const auto& [consumer, count] : shares(w)) EXPECT_EQ(count, 8u) << defer_ms << " ms, cache " << cache_bytes;
    }
  }
}

TEST(ConsumerTurns, WhatALeavingConsumerHeldIsSharedWhateverIsDeferredBesideIt) {
  EngineWorld w(6);
  const ConsumerId leaving = w.subscribe("t", "c", 64);
  w.publish_and_wait("t", small_ones(2'000), 600'000);
  w.publish("t", small_ones(64));
  ASSERT_TRUE(w.wait_deliveries(64));
  w.shard().deliveries.clear();
  for (int i = 0; i < 4; ++i) w.subscribe("t", "c", 100);
  w.engine().unsubscribe(leaving, w.now());
  ASSERT_TRUE(w.wait_deliveries(64));
  for (const auto& [consumer, count] : shares(w)) EXPECT_EQ(count, 16u);
}

TEST(ConsumerTurns, WhatOneConsumerHasNoRoomForGoesToTheOthers) {
  EngineWorld w(7);
  const ConsumerId narrow = w.subscribe("t", "c", 1), wide = w.subscribe("t", "c", 100);
  w.publish("t", small_ones(64));
  ASSERT_TRUE(w.wait_deliveries(64));
  EXPECT_EQ(shares(w), (std::map<ConsumerId, std::size_t>{{narrow, 1}, {wide, 63}}));
}

TEST(ConsumerTurns, ADeepBacklogIsStillDeliveredInLongBatches) {
  EngineWorld w(8);
  w.shard().check_invariants = false;
  std::vector<ConsumerId> consumers;
  for (int i = 0; i < 4; ++i) consumers.push_back(w.subscribe("t", "c", 0));
  w.publish_and_wait("t", small_ones(10'000));
  for (const ConsumerId consumer : consumers) w.engine().set_ready(consumer, 1'024);
  ASSERT_TRUE(w.wait_deliveries(4'096));
  EXPECT_EQ(w.engine().metrics().fetch_batches, 4'096u / 256);
}

TEST(ChannelTurns, EachGetsOneLongBatchOfItsBacklogBeforeAnyGetsASecond) {
  EngineWorld w(2);
  const std::vector consumers{w.subscribe("t", "a", 0), w.subscribe("t", "b", 0), w.subscribe("t", "c", 0)};
  w.publish_and_wait("t", small_ones(2'000));
  for (const ConsumerId consumer : consumers) w.engine().set_ready(consumer, 2'000);
  ASSERT_TRUE(w.wait_deliveries(1));
  EXPECT_EQ(std::exchange(w.shard().deliveries, {}).size(), 256u);
  ASSERT_TRUE(w.wait_deliveries(768));
  for (const ConsumerId consumer : consumers) EXPECT_EQ(shares(w)[consumer], 256u);
  EXPECT_TRUE(w.wait_deliveries(6'000 - 256));
}

TEST(ChannelTurns, ATurnDeliversAsMuchAsWasPublishedInIt) {
  for (const char* topic : {"t", "t#ephemeral"}) {
    EngineWorld w(3);
    const std::vector consumers{w.subscribe(topic, "a", 0), w.subscribe(topic, "b", 0)};
    w.publish_and_wait(topic, small_ones(2'000));
    for (const ConsumerId consumer : consumers) w.engine().set_ready(consumer, 2'000);
    w.publish(topic, small_ones(1'000));
    ASSERT_TRUE(w.wait_deliveries(1));
    EXPECT_GE(w.shard().deliveries.size(), 2'000u) << topic;
  }
}

TEST(ChannelTurns, OneWhosePagesLastATurnGoesOnBesideABusyOne) {
  EngineOptions options;
  options.message_index_cache_bytes = 65'536;
  EngineWorld w(4, options);
  w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max;  // Otherwise the disk decides who is first.
  w.shard().check_invariants = false;
  std::vector<ConsumerId> consumers;
  for (const char* topic : {"a", "b", "c", "d"}) {
    consumers.push_back(w.subscribe(topic, "c", 0));
    w.publish_and_wait(topic, small_ones(2'000));
  }
  for (const ConsumerId consumer : consumers) w.engine().set_ready(consumer, 2'000);
  ASSERT_TRUE(w.wait_deliveries(4'000));
  EXPECT_EQ(shares(w).size(), 4u);
  EXPECT_TRUE(w.wait_deliveries(8'000));
}

}  // namespace
}  // namespace rq::queue
