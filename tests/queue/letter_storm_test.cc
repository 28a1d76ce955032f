// Many messages of one Channel go dead at once.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

// A message gets one delivery, and is too old after an hour.
struct Storm : EngineWorld {
  static EngineOptions options_of(std::uint32_t level, const std::function<void(EngineOptions&)>& tweak) {
    EngineOptions options;
    options.feature_level = level;
    options.journal_bytes = 1 << 20;  // Each start writes the whole journal, and some tests start hundreds of times.
    options.dead_letters = {.max_delivery_attempts = 2, .message_retention_seconds = 3'600};
    if (tweak) tweak(options);
    return options;
  }
  explicit Storm(std::uint32_t level = 1, const std::function<void(EngineOptions&)>& tweak = {})
      : EngineWorld(7, options_of(level, tweak)) {}

  void fill(std::string_view topic, std::uint32_t count, std::size_t padding = 0) {
    shard().check_invariants = count <= 100;
    std::vector<std::string> numbers;
    for (std::uint32_t i = 0; i < count; ++i) numbers.push_back(std::to_string(i).append(padding, '.'));
    EXPECT_EQ(publish_and_wait(topic, std::move(numbers)), Code::ok);
  }
  // The Engine is frozen afterwards, so nothing has moved yet.
  void spend(std::string_view topic, std::uint32_t count, std::size_t padding = 0) {
    fill(topic, count, padding);
    engine().set_frozen(true);
    const ConsumerId consumer = subscribe(topic, "c", count);
    EXPECT_TRUE(wait_deliveries(count));
    for (const Delivery& delivery : std::exchange(shard().deliveries, {})) engine().requeue(consumer, delivery.id, 0, now());
    engine().unsubscribe(consumer, now());
    wait([] { return false; }, 2 * kSecond);
  }
  void thaw() {
    engine().set_frozen(false);
    process->poke();
  }
  std::uint64_t moved() { return engine().metrics().dead_letter_messages; }
  std::vector<std::uint64_t> batches() {
    std::vector<std::uint64_t> sizes;
    for (std::uint64_t before = moved(); wait([&] { return moved() > before; }, 3 * kSecond); before = moved())
      sizes.push_back(moved() - before);
    return sizes;
  }
  std::vector<std::string> letters() {
    subscribe("t.c.DLQ", "d", 1'000);
    world.run_for(3 * kSecond);
    return bodies();
  }
};

using BatchSizes = std::vector<std::uint64_t>;

TEST(LetterStorm, ChannelsTakeTurnsWithBatchesOf1024MessagesOr1MiB) {
  Storm s;
  s.spend("many", 2'100);
  s.spend("large", 7, 300'000);
  s.thaw();
  EXPECT_EQ(s.batches(), (BatchSizes{1'024, 3, 1'024, 3, 52, 1}));
}

TEST(LetterStorm, MovesAwaitTheFirstReadingAndThenUseTheirBudgetAtFullSpeed) {
  Storm s;
  s.subscribe("t", "idle", 0);
  s.spend("t", 30, 1'000);
  s.engine().set_volume_room({.known = false});
  s.thaw();
  EXPECT_EQ(s.batches(), BatchSizes{});
  // The second reading may lack the batch before it.
  for (const BatchSizes& expected : {BatchSizes{10}, BatchSizes{}, BatchSizes{10}}) {
    s.engine().set_volume_room({.move_bytes = 10'800});
    s.thaw();
    EXPECT_EQ(s.batches(), expected);
  }
}

TEST(LetterStorm, BetweenTwoReadingsOfTheVolumeCopiesTakeAtMostHalfOfItsFreeSpace) {
  Storm s;
  s.spend("t", 100, 1'000);
  s.engine().hold_reserve(s.now(), 50'000, false);
  s.thaw();
  s.batches();
  EXPECT_TRUE(s.moved() > 0 && s.moved() <= 25) << s.moved();
}

TEST(LetterStorm, AfterARestartNewMessagesPassSpentOnesAndBatchesFromDiskAreWhole) {
  Storm s(3, [](EngineOptions& options) { options.max_segment_bytes = 4'096; });
  s.spend("t", 2'100);
  ASSERT_EQ(s.publish_and_wait("t", {"good"}), Code::ok);
  s.restart();
  s.shard().check_invariants = false;
  s.subscribe("t", "c", 1);
  ASSERT_TRUE(s.wait_deliveries(1));
  EXPECT_EQ(s.bodies(), std::vector<std::string>{"good"});
  EXPECT_EQ(s.engine().metrics().in_flight_messages, 1u);
  EXPECT_EQ(s.batches(), (BatchSizes{1'024, 1'024, 52}));
}

TEST(LetterStorm, AnOldBacklogIsSetAsideAsFastAsItMovesAndPassedIfItCannotMove) {
  for (const bool refused : {false, true}) {
    Storm s(1, [&](EngineOptions& options) { options.max_topics = refused ? 1 : 2; });
    s.fill("t", 5'000);
    s.world.run_for(3'600 * kSecond);
    ASSERT_EQ(s.publish_and_wait("t", {"good"}), Code::ok);
    s.engine().set_frozen(true);
    s.subscribe("t", "c", 1);
    s.world.run_for(kSecond);
    EXPECT_EQ(s.stats().at(0).channels.at(0).dead_letters_pending, 1'024u);
    EXPECT_EQ(s.engine().metrics().in_flight_messages, 0u);
    s.thaw();
    s.world.run_for(kSecond);
    EXPECT_EQ(s.bodies(), std::vector<std::string>{"good"});
    EXPECT_EQ(s.engine().metrics().retention_expired_messages, refused ? 0u : 5'000u);
  }
}

// Three batches move, which are read from a sealed segment. It calls `meet` after each number of steps that they take.
void at_every_step_of_a_storm(std::uint32_t level, AckMode mode, const std::function<void(Storm&)>& meet) {
  for (int steps = 1;; steps += 2) {
    SCOPED_TRACE(steps);
    Storm s(level, [&](EngineOptions& options) {
      options.ack_mode = mode;
      options.entry_cache_bytes = 0;
      options.max_segment_bytes = 4'096;
    });
    s.spend("t", 7, 1'000);
    s.publish_and_wait("t", {"later"}, 600'000);
    s.engine().hold_reserve(s.now(), 14'000, false);  // There is room for three copies at a time.
    s.thaw();
    for (int i = 0; i < steps; ++i) {
      s.engine().set_volume_room({});
      s.world.step();
    }
    if (s.moved() == 7) return;
    ASSERT_LT(steps, 1'000);
    meet(s);
  }
}

std::size_t lost_in_storms(std::uint32_t level, AckMode mode, bool power_loss) {
  std::size_t lost = 0;
  at_every_step_of_a_storm(level, mode, [&](Storm& s) {
    s.restart(power_loss);
    const std::vector<std::string> letters = s.letters();
    lost += 7 - std::set(letters.begin(), letters.end()).size();
    EXPECT_LE(letters.size(), 7u + 3u);
  });
  return lost;
}

TEST(LetterStorm, ACrashAtAnyStepLeavesEachMessageInItsChannelOrAmongTheLetters) {
  EXPECT_EQ(lost_in_storms(1, AckMode::durable, false), 0u);
  EXPECT_EQ(lost_in_storms(1, AckMode::nsq_relaxed, true), 0u);
  EXPECT_EQ(lost_in_storms(3, AckMode::durable, true), 0u);
  const sim::Planted bugs({"finish_a_batch_before_its_copies"});
  EXPECT_GT(lost_in_storms(1, AckMode::durable, true), 0u);
}

TEST(LetterStorm, RemovingItsSourceAtAnyStepEndsIt) {
  for (const Admin action : {Admin::empty_channel, Admin::delete_channel, Admin::delete_topic})
    at_every_step_of_a_storm(1, AckMode::durable, [&](Storm& s) {
      const std::uint64_t before = s.moved();
      EXPECT_EQ(s.admin(action, "t", action == Admin::delete_topic ? "" : "c"), Code::ok);
      EXPECT_LE(s.letters().size(), before + 3);
      EXPECT_TRUE(s.stop());
      EXPECT_TRUE(std::ranges::none_of(s.disk.files(), [](const std::string& path) { return path.ends_with(".outbox"); }));
    });
}

}  // namespace
}  // namespace rq::queue
