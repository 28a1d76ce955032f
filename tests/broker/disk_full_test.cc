// A volume that fills up: pressure, protective eviction, and the reserve with which a full one is drained.
#include <set>

#include "core/broker/node/disk_guard.h"
#include "tests/broker/tcp_support.h"

namespace rq::broker::test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

io::DiskUsage used(std::uint64_t percent) { return {1'000'000, 1'000'000 - percent * 10'000}; }

TEST(DiskFull, Q_70_PressureStartsAtTheHighWatermarkAndEndsBelowTheLowOneWithSpaceFree) {
  Config::Storage storage;
  storage.min_free_bytes = 1'000;
  EXPECT_FALSE(pressure_after(used(84), false, storage));
  EXPECT_TRUE(pressure_after(used(85), false, storage));
  EXPECT_TRUE(pressure_after(used(80), true, storage));
  EXPECT_FALSE(pressure_after(used(80), false, storage));
  EXPECT_FALSE(pressure_after(used(74), true, storage));
  storage.min_free_bytes = 300'000;
  EXPECT_TRUE(pressure_after(used(74), true, storage));
  EXPECT_EQ(used_percent({0, 0}), 100u);
}

TEST(DiskFull, TheBytesUntilPressureAreThoseToTheNearerOfTheTwoLimits) {
  Config::Storage storage;
  storage.min_free_bytes = 0;
  EXPECT_EQ(bytes_until_pressure(used(80), storage), 50'000u);
  EXPECT_EQ(bytes_until_pressure(used(85), storage), 0u);
  EXPECT_EQ(bytes_until_pressure(used(99), storage), 0u);
  storage.min_free_bytes = 190'000;
  EXPECT_EQ(bytes_until_pressure(used(80), storage), 10'000u);
  EXPECT_EQ(bytes_until_pressure(used(81), storage), 0u);
  EXPECT_EQ(bytes_until_pressure({0, 0}, storage), 0u);
}

class Volume : public testing::Test {
 protected:
  Volume()
      : h(1, [](Config& config) {
          config.storage.min_free_bytes = 0;
          config.storage.max_segment_bytes = kMiB;
          config.limits.max_body_bytes = config.queue.max_message_bytes = kMiB / 2;
          config.storage.maintenance_startup_delay_seconds = 1'000'000;
        }) {
    h.disk().capacity = 100 * kMiB;
  }
  void publish(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(h.publish("t", std::to_string(i) + std::string(kMiB / 4, 'x')), "OK");
  }
  void fill_to(std::uint64_t bytes) {
    ASSERT_LE(h.disk().used(), bytes);
    h.disk().put("filler", std::string(bytes - h.disk().used(), 'f'));
  }
  std::uint64_t evictions() { return h.broker().engine().metrics().protective_evictions; }
  BrokerHarness h;
};

// A reading a second would see nothing of this until the volume is full.
TEST_F(Volume, PublishersThatFillItWithinASecondAreThrottledBeforeItIsFull) {
  ASSERT_TRUE(h.start());
  h.run_for(100);
  fill_to(40 * kMiB);
  h.run_for(2'000);
  const Instant began = h.now();
  std::string answer;
  while ((answer = h.publish("t", std::string(kMiB / 4, 'x'))) == "OK") ASSERT_LT(h.disk().used(), 97 * kMiB);
  EXPECT_EQ(answer, "E_THROTTLED PUB disk pressure");
  EXPECT_LT(h.now() - began, kSecond);
  EXPECT_GE(h.disk().used(), 68 * kMiB);  // at 85, and the reserve was given back
  EXPECT_EQ(h.publish("t", "the connection goes on"), "E_THROTTLED PUB disk pressure");
}

// The first reading of a new volume is older than the reserve, and all of these are admitted on its word.
TEST_F(Volume, PublishesThatArriveTogetherAtTheFirstStartAreThrottledAtWorst) {
  h.disk().capacity = 16 * kMiB;
  h.disk().faults.latency_ns_min = h.disk().faults.latency_ns_max = 50 * kMillisecond;
  h.config().storage.min_free_bytes = 2 * kMiB;
  h.config().storage.max_reserve_bytes = 2 * kMiB;
  ASSERT_TRUE(h.start());
  std::vector<Client*> producers(40);
  for (Client*& producer : producers) producer = &h.connect();
  for (std::size_t i = 0; i < producers.size(); ++i) producers[i]->pub("t" + std::to_string(i), std::string(kMiB / 2, 'x'));
  std::set<std::string> answers;
  for (Client* producer : producers) answers.insert(producer->answer().payload);
  EXPECT_EQ(answers, (std::set<std::string>{"OK", "E_THROTTLED PUB disk pressure"}));
  ASSERT_TRUE(h.running()) << h.last_exit_reason();
  EXPECT_EQ(h.broker().engine().reserve_held(), 2 * kMiB);
}

// R47: without the switch nothing unfinished goes.
TEST_F(Volume, Q_71_AfterTheGraceOneSegmentGoesEverySecondAndNoneWithoutTheSwitch) {
  for (const bool enabled : {false, true}) {
    h.config().storage.protective_eviction_enabled = enabled;
    ASSERT_TRUE(enabled ? h.restart() : h.start());
    if (!enabled) publish(24);
    h.disk().remove("filler");
    fill_to(90 * kMiB);
    ASSERT_TRUE(h.run_until([&] { return h.broker().disk_pressure(); }));
    h.run_for(58'500);
    EXPECT_EQ(evictions(), 0u);
    h.run_for(5'000);
    EXPECT_GE(evictions(), enabled ? 3u : 0u);
    EXPECT_LE(evictions(), enabled ? 5u : 0u);
  }
}

class FullVolume : public Volume {
 protected:
  void SetUp() override {
    h.config().storage.min_free_bytes = 20 * kMiB;
    ASSERT_TRUE(h.start());
    publish(kMessages);
    ASSERT_EQ(h.http("POST", "/channel/create?topic=t&channel=c").status, 200);
    h.run_for(3'000);
    EXPECT_GE(h.disk().used(), 16 * kMiB) << "the reserve is taken";
    EXPECT_LE(h.disk().used(), 20 * kMiB);
  }
  // Finishes so many.
  void consume(int count, std::uint64_t rdy = 1) {
    const std::uint64_t finished = h.broker().engine().metrics().finished_messages + static_cast<std::uint64_t>(count);
    Client& client = h.consumer("t", "c", rdy);
    for (int i = 0; i < count; ++i) {
      const auto message = client.message();
      ASSERT_TRUE(message) << i;
      client.fin(message->id);
    }
    ASSERT_TRUE(h.run_until([&] { return h.broker().engine().metrics().finished_messages == finished; }));
    client.close();
  }
  static constexpr int kMessages = 12;
};

// R61. The neighbour takes every byte that any step of the Broker sets free.
TEST_F(FullVolume, IsOpenedAndDrainedThroughAnyNumberOfKills) {
  h.disk().on_step = [this] { h.disk().fill_up(); };
  h.disk().fill_up();
  for (int i = 0; i < kMessages; ++i) {
    h.kill();
    ASSERT_TRUE(h.start()) << h.last_exit_reason();
    EXPECT_EQ(h.disk().used(), 100 * kMiB);
    EXPECT_TRUE(h.broker().disk_pressure());
    EXPECT_NE(h.publish("t", "refused"), "OK");
    consume(1);
  }
  EXPECT_EQ(channel_stat(h, "t", "c", "depth"), 0);
  EXPECT_TRUE(h.stop());
  EXPECT_TRUE(h.start()) << h.last_exit_reason();
}

TEST_F(FullVolume, IsDrainedWithTheReserveWhileTheProcessRuns) {
  h.disk().fill_up();
  h.run_for(2'000);
  consume(kMessages);
  EXPECT_TRUE(h.stop());
  h.disk().make_room();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(h.publish("t", "there is space again"), "OK");
}

// More commands than a WAL takes between two checkpoints.
TEST_F(FullVolume, HasRoomForCheckpoints) {
  constexpr int kMany = 9'000;
  Client& producer = h.connect();
  for (int i = 0; i < kMany; i += 1'000) {
    producer.mpub("t", std::vector<std::string>(1'000, "x"));
    ASSERT_EQ(producer.answer().payload, "OK");
  }
  h.disk().on_step = [this] { h.disk().fill_up(); };
  h.disk().fill_up();
  consume(kMany + kMessages, 2'000);
  h.kill();
  ASSERT_TRUE(h.start()) << h.last_exit_reason();
  EXPECT_EQ(channel_stat(h, "t", "c", "depth"), 0);
}

TEST_F(FullVolume, WhatIsMissingOfTheReserveIsNotFreeForPublishing) {
  const std::string reserve = "data/.rustqueue.reserve";
  h.config().storage.min_free_bytes = 4 * kMiB;
  h.config().storage.disk_high_watermark_percent = 97;
  h.config().storage.disk_low_watermark_percent = 90;
  h.kill();
  h.disk().remove(reserve);
  h.disk().put(reserve, "");  // an earlier process used all of it
  fill_to(88 * kMiB);
  ASSERT_TRUE(h.start());
  EXPECT_EQ(h.publish("t", "x"), "E_THROTTLED PUB disk pressure");
  h.run_for(10'000);
  EXPECT_GE(h.disk().used(), 99 * kMiB) << "what is free goes into the reserve";
  EXPECT_EQ(h.publish("t", "x"), "E_THROTTLED PUB disk pressure");
  h.disk().remove("filler");
  ASSERT_TRUE(h.run_until([&] { return !h.broker().disk_pressure(); }));
  EXPECT_EQ(h.publish("t", "x"), "OK");
  EXPECT_EQ(h.broker().engine().reserve_missing(), 0u);
}

// Too small for a reserve beside the data.
TEST_F(Volume, WithoutAReserveAFinWaitsForRoom) {
  h.config().queue.unsynced_finishes = 0;  // The next message then shows that the FIN is durable.
  h.disk().capacity = 12 * kMiB;
  ASSERT_TRUE(h.start());
  publish(2);
  Client& client = h.consumer("t", "c", 1);
  const auto first = client.message();
  ASSERT_TRUE(first);
  h.disk().fill_up();
  client.fin(first->id);
  EXPECT_FALSE(client.message()) << "the FIN is not durable";
  h.disk().make_room();
  const auto second = client.message();
  ASSERT_TRUE(second);
  EXPECT_NE(second->id, first->id);
  h.kill();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(channel_stat(h, "t", "c", "depth"), 1);
}

}  // namespace
}  // namespace rq::broker::test
