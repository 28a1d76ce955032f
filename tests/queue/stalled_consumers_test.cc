// Consumers that stop reading: what each may hold, what that leaves to the others, and that it is all charged.
#include <gtest/gtest.h>

#include "core/queue/topic/sparse_bodies.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kKiB = 1 << 10, kMiB = 1 << 20;

EngineOptions budgets(std::uint64_t node_bytes, std::uint64_t connection_bytes, std::uint64_t cache_bytes = 64 * kMiB) {
  EngineOptions options;
  options.node_delivery_inflight_bytes = node_bytes;
  options.connection_delivery_inflight_bytes = connection_bytes;
  options.entry_cache_bytes = cache_bytes;
  return options;
}

std::uint64_t unwritten(EngineWorld& w, ConsumerId consumer) {
  std::uint64_t bytes = 0;
  for (const Delivery& delivery : w.shard().deliveries) bytes += delivery.consumer == consumer ? delivery.body.size() : 0;
  return bytes;
}

ConsumerId stall(EngineWorld& w, std::string_view topic, std::string_view channel) {
  const ConsumerId consumer = w.subscribe(topic, channel, 2'500);
  w.world.run_for(100 * kMillisecond);
  return consumer;
}

TEST(StalledConsumers, AConnectionHoldsItsLimitAndAboveHalfTheBudgetAQuarterMiB) {
  for (const std::uint64_t cache_bytes : {std::uint64_t{0}, 64 * kMiB}) {
    EngineWorld w(1, budgets(8 * kMiB, kMiB, cache_bytes));
    ASSERT_EQ(w.publish_and_wait("t", std::vector(400, std::string(8 * kKiB, 'x'))), Code::ok);
    for (const std::uint64_t expected : {kMiB, kMiB, 256 * kKiB, 256 * kKiB})
      EXPECT_EQ(unwritten(w, stall(w, "t", "c")), expected);
  }
}

TEST(StalledConsumers, MessagesThatAreWrittenButNotFinishedDoNotCount) {
  EngineWorld w(2, budgets(kMiB, 64 * kKiB));
  w.shard().writes_at_once = true;
  ASSERT_EQ(w.publish_and_wait("t", std::vector(200, std::string(8 * kKiB, 'x'))), Code::ok);
  w.subscribe("t", "c", 200);
  EXPECT_TRUE(w.wait_deliveries(200));
}

bool another_topic_is_served(std::set<std::string> plants) {
  const sim::Planted bugs(std::move(plants));
  EngineWorld w(3, budgets(8 * kMiB, 2 * kMiB));
  w.restart();
  for (int i = 0; i < 24; ++i) EXPECT_EQ(w.publish_and_wait("t", {std::string(512 * kKiB, 'x')}), Code::ok);
  for (int i = 0; i < 12; ++i) stall(w, "t", "c");
  EXPECT_GT(w.engine().metrics().delivery_waiters, 0u);
  const ConsumerId healthy = w.subscribe("other", "c", 1);
  w.publish("other", {std::string(256 * kKiB, 'x')});
  return w.wait([&] { return unwritten(w, healthy) > 0; }, kSecond);
}

TEST(StalledConsumers, ThoseWithLargeMessagesLeaveRoomForAnotherTopic) {
  EXPECT_TRUE(another_topic_is_served({}));
  EXPECT_FALSE(another_topic_is_served({"hoard_deliveries"}));
}

TEST(StalledConsumers, BodiesThatLieApartKeepNoMoreAliveThanTheirCharge) {
  for (const std::uint64_t cache_bytes : {std::uint64_t{0}, 64 * kMiB}) {
    EngineWorld w(4, budgets(64 * kMiB, kMiB, cache_bytes));
    const ConsumerId consumer = w.subscribe("t", "c", 0);
    for (int i = 0; i < 40; ++i) {
      ASSERT_EQ(w.publish_and_wait("t", {std::string(2 * kKiB, 'x')}), Code::ok);
      ASSERT_EQ(w.publish_and_wait("t", {std::string(15 * kKiB, 'y')}, 600'000), Code::ok);
    }
    w.engine().set_ready(consumer, 100);
    ASSERT_TRUE(w.wait_deliveries(40));
    std::uint64_t alive = 0;
    for (const Delivery& delivery : w.shard().deliveries) {
      EXPECT_EQ(text_of(delivery.body.bytes()), std::string(2 * kKiB, 'x'));
      alive += delivery.body.pinned_bytes();
    }
    EXPECT_LE(alive, w.engine().metrics().delivery_bytes) << "cache " << cache_bytes;
  }
}

TEST(StalledConsumers, AReadIsChargedForTheGapsThatItSpansUntilItIsDone) {
  EngineWorld w(5, budgets(64 * kMiB, kMiB, 0));
  const ConsumerId consumer = w.subscribe("t", "c", 0);
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(w.publish_and_wait("t", {"x"}), Code::ok);
    ASSERT_EQ(w.publish_and_wait("t", {std::string(500, 'y')}, 600'000), Code::ok);
  }
  w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = 100 * kMillisecond;
  w.engine().set_ready(consumer, 100);
  ASSERT_TRUE(w.wait([&] { return w.engine().metrics().payload_reads == 1; }));
  EXPECT_GT(w.engine().metrics().delivery_bytes, 9u * 500);
  ASSERT_TRUE(w.wait_deliveries(10));
  EXPECT_EQ(w.engine().metrics().delivery_bytes, 20u);
}

TEST(SparseBodies, OnlyThoseThatFillLessThanHalfOfTheirBufferAreCopied) {
  const std::string text(16 * kKiB, 'x');
  const Slice dense = Slice::copy_of(bytes_of(text)), sparse = Slice::copy_of(bytes_of(text));
  std::vector<Delivery> batch;
  for (const Slice& body :
       {dense.sub(0, 5'000), dense.sub(5'100, 10), dense.sub(6'000, 5'000), sparse.sub(0, 2'000), sparse.sub(9'000, 2'000)})
    batch.push_back({ConsumerId::none, 0, 0, 0, 1, body});
  copy_sparse_bodies(batch);
  std::vector<std::uint64_t> alive;
  for (const Delivery& delivery : batch) alive.push_back(delivery.body.pinned_bytes());
  EXPECT_EQ(alive, (std::vector<std::uint64_t>{16 * kKiB, 16 * kKiB, 16 * kKiB, 2'000, 2'000}));
}

}  // namespace
}  // namespace rq::queue
