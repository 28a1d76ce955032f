// Checkpoints of Channels with many gaps: taken over several turns, and true to the moment at which they began.
#include <gtest/gtest.h>

#include <set>

#include "core/queue/channel/checkpoint_encoder.h"
#include "tests/queue/channel_bench.h"
#include "tests/queue/engine_world.h"

namespace rq::queue::test {
namespace {

constexpr std::int64_t kLongDelayMs = 3'600'000;

TEST(LargeCheckpoint, ItIsCopiedOverSeveralTurnsAndShowsTheChannelAsItWasAtTheStart) {
  constexpr Position kLast = 8 * CheckpointEncoder::kSliceMessages;
  ChannelBench<> bench;
  bench.publish(kLast);
  while (const Position position = bench.reserve())
    ASSERT_EQ(position % 2 == 1 ? bench.requeue(position, kLongDelayMs) : bench.finish(position), Held::ok);
  const std::string expected = storage::encode_checkpoint(bench.channel->image());

  EngineWorld w(1);  // for its event loop
  const std::uint64_t turns = w.shard().turn.turns();
  bool told = false;
  CheckpointEncoder encoder(*w.process->host(), *bench.channel, &told, [](void* flag) { *static_cast<bool*>(flag) = true; });
  EXPECT_FALSE(encoder.done());
  bench.pass(kLongDelayMs * kMillisecond);
  for (int i = 0; i < 10'000; ++i) bench.finish(bench.reserve());
  ASSERT_TRUE(w.wait([&] { return told; }));
  EXPECT_GE(w.shard().turn.turns() - turns, 3u);
  EXPECT_TRUE(encoder.take_file() == expected);
}

TEST(LargeCheckpoint, BehindADeferredMessageEverythingIsDeliveredAndStaysFinishedInASmallFile) {
  EngineWorld w(2);
  w.shard().check_invariants = false;
  ASSERT_EQ(w.publish_and_wait("t", {"later"}, kLongDelayMs), Code::ok);
  for (int i = 0; i < 18; ++i) ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(5'000, "m")), Code::ok);
  w.subscribe("t", "c", 2'500);
  while (w.shard().commands.size() < 90'000) {
    ASSERT_TRUE(w.wait_deliveries(1)) << w.shard().commands.size();
    w.finish_all();
  }
  w.restart(true);
  EXPECT_LT(w.disk.content("data/topics/74/channels/63.checkpoint").size(), 100'000u);  // mostly the attempts of those in flight
  EXPECT_EQ(w.stats().at(0).channels.at(0).depth, 1u);
  w.subscribe("t", "c", 2'500);
  ASSERT_TRUE(w.wait([&] { return !w.shard().deliveries.empty(); }, 2 * kLongDelayMs * kMillisecond));
  EXPECT_EQ(w.bodies(), std::vector<std::string>{"later"});
}

TEST(LargeCheckpoint, TheDiskReserveCoversTheLargestOneWhereTheVolumeIsLargeEnough) {
  constexpr std::uint64_t kMiB = 1 << 20;
  for (const auto& [volume_mib, reserve_mib] : {std::pair{100u, 16u}, {1'024u, 32u}, {2'560u, 80u}, {100'000u, 80u}}) {
    EngineWorld w(3);
    w.disk.capacity = volume_mib * kMiB;
    w.restart();
    w.engine().hold_reserve(w.now(), volume_mib * kMiB, true);
    ASSERT_TRUE(w.wait([&] { return w.engine().reserve_held() > 0; }));
    EXPECT_EQ(w.engine().reserve_held(), reserve_mib * kMiB);
  }
}

TEST(LargeCheckpoint, CommandsAreAnsweredWhileItIsWrittenAndTheWalKeepsOnlyThose) {
  const std::string files = "data/topics/74/channels/63.";
  EngineWorld w(4);
  w.shard().check_invariants = false;
  w.shard().writes_at_once = true;
  for (int i = 0; i < 6; ++i) ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(5'000, "m")), Code::ok);
  w.subscribe("t", "c", 50);
  std::size_t wal_bytes = 0, tail_bytes = 0;
  while (w.shard().commands.size() < 30'000) {
    ASSERT_TRUE(w.wait_deliveries(50));
    const std::size_t answered = w.shard().commands.size() + 50;
    for (const Delivery& each : std::exchange(w.shard().deliveries, {}))
      w.engine().requeue(each.consumer, each.id, kLongDelayMs, w.now());
    ASSERT_TRUE(w.wait([&] { return w.shard().commands.size() == answered; }));
    const std::size_t bytes = w.disk.content(files + "wal").size();
    if (bytes < std::exchange(wal_bytes, bytes)) tail_bytes = bytes;
  }
  const std::size_t round_bytes = 50 * storage::wal_frame_bytes({.kind = storage::WalCommand::Kind::requeue_counted});
  EXPECT_GT(tail_bytes, round_bytes);
  w.restart(true);
  EXPECT_EQ(w.stats().at(0).channels.at(0).deferred_count, 30'000u);
}

// One checkpoint follows the other, each on the path of a large one.
struct EndlessCheckpoints final : io::Chaos {
  bool fire(const char* site) override { return std::string_view(site).find("checkpoint") != std::string_view::npos; }
};

// A consumer finishes and requeues by turns, and remembers what it has said and what was answered.
struct CrashedConsumer {
  static constexpr std::size_t kMessages = 40;

  // False if everything was answered within so many events.
  bool work_for(EngineWorld& w, std::uint64_t events) {
    w.subscribe("t", "c", 2);
    const std::uint64_t end = w.world.events() + events;
    while (w.wait([&] { return w.world.events() >= end || !w.shard().deliveries.empty(); }, 50 * kMillisecond) &&
           w.world.events() < end) {
      for (const Delivery& each : std::exchange(w.shard().deliveries, {})) {
        EXPECT_FALSE(answered.contains(each.id)) << "a command was taken back";
        said.insert(each.id);
        each.id % 2 == 0 ? w.engine().finish(each.consumer, each.id, w.now())
                         : w.engine().requeue(each.consumer, each.id, kLongDelayMs, w.now());
      }
    }
    for (const CommandDone& done : w.shard().commands)
      for (std::uint32_t i = 0; i < done.count; ++i) answered.insert(done.id + i);
    return answered.size() < kMessages;
  }

  std::set<MessageId> said, answered;
};

// A kill leaves names that are not durable yet, so a power loss follows after some further commands.
TEST(LargeCheckpoint, NoCrashAtAnyStepTakesACommandBack) {
  for (const auto& [level, power_loss] : {std::pair{1u, false}, {1u, true}, {3u, false}, {3u, true}}) {
    bool interrupted = true;
    for (std::uint64_t step = 1; interrupted && !HasFailure(); ++step) {
      SCOPED_TRACE(testing::Message() << "level " << level << ", step " << step);
      EndlessCheckpoints chaos;
      EngineOptions options;
      options.feature_level = level;
      options.journal_bytes = 256 << 10;
      EngineWorld w(5, options);
      w.world.set_chaos(&chaos);
      w.restart();
      ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(CrashedConsumer::kMessages, "m")), Code::ok);
      CrashedConsumer consumer;
      interrupted = consumer.work_for(w, step);
      w.world.set_chaos(nullptr);
      for (const std::uint64_t events : {30u, 100'000u}) {
        w.restart(power_loss || events > 30);
        ASSERT_EQ(w.engine().state(), EngineState::open);
        consumer.work_for(w, events);
      }
      EXPECT_EQ(consumer.said.size(), CrashedConsumer::kMessages);
      EXPECT_EQ(w.stats().at(0).channels.at(0).depth, CrashedConsumer::kMessages / 2);
      EXPECT_TRUE(interrupted || step > 100);
    }
  }
}

}  // namespace
}  // namespace rq::queue::test
