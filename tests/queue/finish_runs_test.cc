// FINs that share a barrier share frames of the WAL, as far as the floor covers them.
#include <gtest/gtest.h>

#include <numeric>
#include <set>

#include "core/base/random.h"
#include "core/storage/format/wal.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

using Kind = storage::WalCommand::Kind;
using Frames = std::vector<std::pair<Kind, Position>>;
constexpr std::string_view kRunsWal = "data/topics/74/channels/63.wal";

// One consumer holds all messages; the body of each is its position.
struct Holding : EngineWorld {
  Holding(std::uint64_t seed, std::uint32_t count) : EngineWorld(seed) {
    std::vector<std::string> all;
    for (std::uint32_t position = 1; position <= count; ++position) all.push_back(std::to_string(position));
    publish_and_wait("t", all);
    consumer = subscribe("t", "c", count);
    wait_deliveries(count);
    engine().set_ready(consumer, 0);
  }
  MessageId id(Position position) { return shard().deliveries.at(position - 1).id; }
  void finish(std::initializer_list<Position> positions) {
    for (const Position position : positions) EXPECT_EQ(engine().finish(consumer, id(position), now()), Code::ok);
  }
  Engine::Finished finish_together(const std::vector<Position>& positions) {
    std::vector<MessageId> ids;
    ids.reserve(positions.size());
    for (const Position position : positions) ids.push_back(id(position));
    return engine().finish(consumer, ids, now());
  }
  Frames frames() {
    wait([&] { return engine().quiet(); });
    const std::string wal = disk.content(kRunsWal);
    Frames found;
    storage::WalCommand command;
    std::uint32_t bytes = 0;
    for (ConstBuf rest = bytes_of(wal); read_wal_frame(rest, command, bytes) == storage::WalRead::command;
         rest = rest.subspan(bytes))
      found.emplace_back(command.kind, command.position);
    return found;
  }
  std::set<Position> delivered_again() {
    subscribe("t", "c", 100);
    world.run_for(kSecond);
    std::set<Position> positions;
    for (const std::string& body : bodies()) positions.insert(std::stoul(body));
    return positions;
  }
  ConsumerId consumer = ConsumerId::none;
};

TEST(FinishRuns, ThoseUpToTheFloorAreOneFrameAndEachIsAnswered) {
  Holding w(1, 7);
  w.finish({2, 6, 1, 4, 3});
  EXPECT_EQ(w.frames(), (Frames{{Kind::finish, 6}, {Kind::empty, 4}}));
  EXPECT_EQ(w.shard().commands.size(), 5u);
  w.restart(true);
  EXPECT_EQ(w.delivered_again(), (std::set<Position>{5, 7}));
}

TEST(FinishRuns, AnotherCommandKeepsItsPlaceBetweenThem) {
  Holding w(2, 5);
  w.finish({1, 2});
  ASSERT_EQ(w.engine().requeue(w.consumer, w.id(4), 0, w.now()), Code::ok);
  w.finish({3, 5});
  EXPECT_EQ(w.frames(), (Frames{{Kind::empty, 2}, {Kind::requeue, 4}, {Kind::finish, 5}, {Kind::finish, 3}}));
}

TEST(FinishRuns, NeighboursThatCameTogetherAreAnsweredTogetherAndEachIsKept) {
  Holding w(3, 8);
  EXPECT_EQ(w.finish_together({1, 2, 3, 5, 6}).count, 5u);
  EXPECT_EQ(w.engine().in_flight_of(w.consumer), 8u);
  EXPECT_EQ(w.frames(), (Frames{{Kind::finish, 5}, {Kind::finish, 6}, {Kind::empty, 3}}));
  ASSERT_EQ(w.shard().commands.size(), 2u);
  EXPECT_EQ(w.shard().commands.front().count, 3u);
  EXPECT_EQ(w.engine().in_flight_of(w.consumer), 3u);
  EXPECT_EQ(w.engine().metrics().finished_messages, 5u);
  w.restart(true);
  EXPECT_EQ(w.delivered_again(), (std::set<Position>{4, 7, 8}));
}

TEST(FinishRuns, TheyStopBeforeOneThatIsRefused) {
  Holding w(4, 5);
  w.finish({3});
  const Engine::Finished done = w.finish_together({1, 2, 3, 4});
  EXPECT_EQ(done.count, 2u);
  EXPECT_EQ(done.code, Code::not_in_flight);
  EXPECT_EQ(w.frames(), (Frames{{Kind::empty, 3}}));
}

TEST(FinishRuns, IdsOfAnotherTopicInBetweenAreNotTheirs) {
  EngineWorld w(5);
  for (int i = 0; i < 3; ++i) {
    w.publish_and_wait("t", {"a", "b"});
    w.publish_and_wait("other", {"c"});
  }
  const ConsumerId consumer = w.subscribe("t", "c", 10);
  ASSERT_TRUE(w.wait_deliveries(6));
  const MessageId id = w.shard().deliveries.front().id;
  EXPECT_EQ(w.engine().finish(consumer, std::vector{id, id + 1, id + 2}, w.now()).count, 2u);
  EXPECT_EQ(w.engine().finish(consumer, std::vector{id + 3, id + 4, id + 6, id + 7}, w.now()).count, 4u);
  EXPECT_TRUE(w.wait([&] { return w.engine().in_flight_of(consumer) == 0; }));
}

TEST(FinishRuns, LongOnesKeepToTheSizeOfAGroupAndOfAWal) {
  constexpr std::uint32_t kCount = 20'000;
  Holding w(6, kCount);
  std::vector<Position> all_but_the_first(kCount - 1);
  std::iota(all_but_the_first.begin(), all_but_the_first.end(), 2);
  ASSERT_EQ(w.finish_together(all_but_the_first).count, kCount - 1);
  EXPECT_LE(w.frames().size(), storage::kWalCommandsMax);
  EXPECT_EQ(w.engine().metrics().channel_requests, kCount - 1);
  EXPECT_LE(w.engine().metrics().channel_group_max, 1'024u);
  w.restart(true);
  EXPECT_EQ(w.delivered_again(), std::set<Position>{1});
}

TEST(FinishRuns, APowerLossAtAnyMomentKeepsWhatWasAnsweredAndFinishesNothingElse) {
  constexpr std::uint32_t kCount = 12;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Holding w(seed, kCount);
    w.disk.faults.latency_ns_min = w.disk.faults.latency_ns_max = 200 * kMicrosecond;
    Random random(seed);
    std::vector<Position> open, sent;
    for (Position position = 1; position <= kCount; ++position) open.push_back(position);
    while (open.size() > 3) {
      const auto next = open.begin() + static_cast<std::ptrdiff_t>(random.below(3));
      w.finish({*next});
      sent.push_back(*next);
      open.erase(next);
      w.process->poke();
      if (random.below(3) == 0) w.world.run_for(static_cast<std::int64_t>(random.below(kMillisecond)));
    }
    sent.resize(w.shard().commands.size());
    w.restart(true);
    const std::set<Position> again = w.delivered_again();
    for (const Position position : open) EXPECT_TRUE(again.contains(position)) << "seed " << seed;
    for (const Position position : sent) EXPECT_FALSE(again.contains(position)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace rq::queue
