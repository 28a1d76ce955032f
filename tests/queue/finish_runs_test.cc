// FINs that share a barrier share frames of the WAL, as far as the floor covers them.
#include <gtest/gtest.h>

#include <set>

#include "core/base/random.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

using Kind = storage::WalCommand::Kind;
using Frames = std::vector<std::pair<Kind, Position>>;
constexpr std::string_view kWal = "data/topics/74/channels/63.wal";

// One consumer holds all messages; the body of each is its position.
struct Holding : EngineWorld {
  Holding(std::uint64_t seed, std::uint32_t count) : EngineWorld(seed) {
    for (std::uint32_t position = 1; position <= count; ++position) publish("t", {std::to_string(position)});
    consumer = subscribe("t", "c", count);
    wait_deliveries(count);
    engine().set_ready(consumer, 0);
  }
  MessageId id(Position position) { return shard().deliveries.at(position - 1).id; }
  void finish(std::initializer_list<Position> positions) {
    for (const Position position : positions) EXPECT_EQ(engine().finish(consumer, id(position), now()), Code::ok);
  }
  Frames frames() {
    wait([&] { return engine().quiet(); });
    const std::string wal = disk.content(kWal);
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
