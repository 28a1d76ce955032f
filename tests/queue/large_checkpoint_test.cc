// Checkpoints of Channels with many gaps: taken over several turns, and true to the moment at which they began.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace rq::queue::test
