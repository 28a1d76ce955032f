// Compaction, and every operation that meets a segment with holes.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/storage/format/paths.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

class Compacting : public testing::Test {
 protected:
  static constexpr std::uint64_t kMessages = 24'000, kEvery = 5, kDeferred = kMessages / kEvery;
  static constexpr std::int64_t kDelayMs = 3'000'000;

  // A compacted segment has two metadata pages, and the cache has room for neither.
  static EngineOptions options() {
    EngineOptions options;
    options.feature_level = 3;
    options.journal_bytes = 1 << 20;
    options.max_segment_bytes = 400'000;
    options.message_index_cache_bytes = 300'000;
    options.entry_cache_bytes = 1;
    options.bootstrap_retention_seconds = 5;
    options.maintenance_startup_delay_seconds = 0;
    return options;
  }
  void SetUp() override { tune(); }
  void tune() {
    w.shard().check_invariants = false;
    w.shard().writes_at_once = true;
  }
  void restart() {
    w.restart(true);
    ASSERT_EQ(w.engine().state(), EngineState::open) << w.engine().fault()->message();
    tune();
  }
  void run(std::int64_t seconds) {
    w.wait([] { return false; }, seconds * kSecond);
    w.engine().check_invariants();
  }
  static std::string body(Position position) { return "message " + std::to_string(position); }

  // Every fifth message is deferred. Channel "c" finishes the others.
  void fill(std::uint64_t messages = kMessages) {
    const ConsumerId consumer = w.subscribe("t", "c", 2'500);
    for (Position at = 1; at <= messages; at += kEvery) {
      w.publish("t", {body(at)}, kDelayMs);
      w.publish("t", {body(at + 1), body(at + 2), body(at + 3), body(at + 4)});
      if (at % 2'000 != 1'996) continue;
      w.wait_deliveries(1'600);
      w.finish_all();
    }
    w.engine().unsubscribe(consumer, w.now());
  }
  void compact() {
    fill();
    run(20);
    ASSERT_GE(w.engine().metrics().compactions, 2u);
  }
  TopicStats row() { return w.stats().at(0); }
  PeekDone peek(PeekRequest request) {
    request.topic = "t";
    request.body_bytes = 100;
    w.shard().peeked.clear();
    w.engine().peek(std::move(request), WaiterId{1ull << 40});
    EXPECT_TRUE(w.wait([&] { return !w.shard().peeked.empty(); }));
    return w.shard().peeked.at(0);
  }
  // The bodies that a Channel gets once every delay is over, sorted.
  std::vector<std::string> drain(const std::string& channel) {
    w.process->wall_offset_ns += 3'600 * kSecond;
    w.subscribe("t", channel, 2'500);
    std::vector<std::string> all;
    while (w.wait([&] { return !w.shard().deliveries.empty(); }, 2 * kSecond)) {
      std::ranges::move(w.bodies(), std::back_inserter(all));
      w.finish_all();
    }
    std::ranges::sort(all);
    return all;
  }
  static std::vector<std::string> deferred_bodies() {
    std::vector<std::string> all;
    for (Position at = 1; at <= kMessages; at += kEvery) all.push_back(body(at));
    std::ranges::sort(all);
    return all;
  }
  void plant(const char* bug) {
    bugs.set({bug});
    restart();
  }

  sim::Planted bugs;
  EngineWorld w{1, options()};
};

// A burst can fill a small volume in less than the five seconds between two rounds of collection.
TEST_F(Compacting, TheLostCheckpointOfTheOnlyChannelRefusesTheStart) {
  fill();
  run(60);
  ASSERT_GT(w.engine().metrics().compactions, 0u);
  ASSERT_TRUE(w.stop());
  w.disk.remove("data/topics/74/channels/63.checkpoint");
  w.restart();
  ASSERT_EQ(w.engine().state(), EngineState::faulted);
  for (const char* word : {"63.checkpoint", "--salvage"}) EXPECT_NE(w.engine().fault()->message().find(word), std::string::npos);
}

TEST_F(Compacting, TheFirstTopicOfABrokerIsCompactedAtItsRotations) {
  w.set_options([](EngineOptions& changed) { changed.bootstrap_retention_seconds = 0; });
  restart();
  const Instant opened = w.now().mono;
  run(1);
  fill(12'000);
  run(1);  // The rewrite may still be under way.
  ASSERT_LT(w.now().mono - opened, 4 * kSecond);
  EXPECT_GE(w.engine().metrics().compactions, 1u);
}

TEST_F(Compacting, LiveMessagesKeepTheirIdsBodiesAndCountsAcrossAPowerLossAndAScrub) {
  fill();
  const std::uint64_t before = row().segment_bytes;
  const PeekedMessage first = peek({.channel = "c", .from = 5'000}).messages.at(0);
  run(20);
  for (int round = 0; round < 2; ++round) {
    EXPECT_LT(row().segment_bytes, before * 3 / 4);
    EXPECT_EQ(row().channels.at(0).depth, kDeferred);
    EXPECT_EQ(row().channels.at(0).deferred_count, kDeferred);
    const PeekedMessage again = peek({.channel = "c", .id = first.id}).messages.at(0);
    EXPECT_EQ(std::tuple(again.position, again.timestamp_ns, text_of(again.body.bytes())),
              std::tuple(first.position, first.timestamp_ns, text_of(first.body.bytes())));
    const std::uint64_t scrub = w.scrub();
    ASSERT_TRUE(w.wait([&] { return w.scrubbed(scrub) != nullptr; }));
    EXPECT_TRUE(w.scrubbed(scrub)->outcome.ok());
    restart();
  }
  EXPECT_EQ(drain("c"), deferred_bodies());
  run(30);
  EXPECT_EQ(row().segment_bytes, 0u);
}

TEST_F(Compacting, APeekOfTheLogSkipsTheHoles) {
  compact();
  const PeekDone page = peek({.scope = PeekRequest::Scope::log, .from = 5'112, .limit = 3});
  ASSERT_EQ(page.messages.size(), 3u);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(text_of(page.messages[i].body.bytes()), body(5'116 + kEvery * i));
  EXPECT_TRUE(peek({.scope = PeekRequest::Scope::log, .id = page.messages[0].id + 1}).messages.empty());
}

TEST_F(Compacting, ALostIndexIsRebuilt) {
  compact();
  ASSERT_TRUE(w.stop());
  w.disk.remove(storage::DataPaths("data").sidecar("t", 1));
  restart();
  EXPECT_EQ(drain("c"), deferred_bodies());
}

TEST_F(Compacting, ATtlCountsOnlyTheMessagesThatAreThere) {
  compact();
  const std::uint64_t stored = row().message_count;
  const PeekedMessage middle = peek({.channel = "c", .from = 3'000}).messages.at(0);
  w.configure("t", {.ttl_discard = true, .ttl_seconds = 100});
  w.process->wall_offset_ns += middle.timestamp_ns + 100 * kSecond - w.now().wall.ns;
  ASSERT_TRUE(w.wait([&] { return w.engine().metrics().ttl_discarded_messages > 0; }));
  const std::uint64_t discarded = w.engine().metrics().ttl_discarded_messages;
  EXPECT_TRUE(discarded > 3'000 / kEvery && discarded < 1'000) << discarded;
  EXPECT_EQ(row().message_count, stored - discarded);
  run(5);
  EXPECT_EQ(w.engine().metrics().ttl_discarded_messages, stored);
}

TEST_F(Compacting, NoChannelStartsAmongTheHolesAlsoIfTheClockGoesBack) {
  compact();
  w.process->wall_offset_ns -= 3'600 * kSecond;
  w.subscribe("t", "late", 0);
  const std::uint64_t depth = row().channels.at(1).depth;
  EXPECT_EQ(depth + row().channels.at(1).ack_cursor, kMessages);
  w.process->wall_offset_ns += 3'600 * kSecond;
  EXPECT_EQ(drain("late").size(), depth);
}

TEST_F(Compacting, EmptyingUpToATailAndMovingAMessageFindTheirIds) {
  compact();
  const PeekedMessage message = peek({.channel = "c", .from = 6'000}).messages.at(0);
  w.engine().transfer({.kind = TransferRequest::Kind::move, .topic = "t", .channel = "c", .ids = {message.id + kEvery}},
                      WaiterId{1ull << 41});
  ASSERT_TRUE(w.wait([&] { return !w.shard().transferred.empty(); }));
  EXPECT_EQ(w.shard().transferred[0].count, 1u);
  w.engine().empty("t", "c", message.id + 2, WaiterId{1ull << 42}, w.now());
  run(1);
  EXPECT_EQ(row().channels.at(0).depth, kDeferred - 6'000 / kEvery - 2);
}

TEST_F(Compacting, ADeletionAStopAndAFreezeAbandonARewrite) {
  fill();
  const auto copying = [&] { return w.disk.exists(storage::temporary_of(storage::DataPaths("data").segment("t", 1))); };
  ASSERT_TRUE(w.wait(copying));
  w.engine().set_frozen(true);
  EXPECT_FALSE(w.engine().ready_for_a_copy());
  run(20);
  EXPECT_TRUE(w.engine().ready_for_a_copy() && !copying() && w.engine().metrics().compactions == 0);
  w.engine().set_frozen(false);
  ASSERT_TRUE(w.wait(copying));
  ASSERT_TRUE(w.stop());
  EXPECT_FALSE(copying());
  restart();
  ASSERT_TRUE(w.wait(copying));
  EXPECT_EQ(w.admin(Admin::delete_topic, "t"), Code::ok);
  EXPECT_TRUE(std::ranges::none_of(w.disk.files(), [](const std::string& path) { return path.starts_with("/data/topics/"); }));
}

TEST_F(Compacting, LackOfSpaceAbandonsItWithoutAFault) {
  fill();
  ASSERT_TRUE(
      w.wait([&] { return w.disk.content(storage::DataPaths("data").manifest("t")).find("holes") != std::string::npos; }));
  w.disk.fill_up();
  run(2);
  EXPECT_EQ(w.engine().fault(), nullptr);
  EXPECT_GT(w.engine().metrics().compactions_abandoned, 0u);
  w.disk.make_room();
  w.engine().hold_reserve(w.now(), 1 << 30, false);
  run(10);
  EXPECT_GE(w.engine().metrics().compactions, 2u);
}

TEST_F(Compacting, ItComesBeforeProtectiveEviction) {
  fill();
  w.wait([&] { return w.engine().metrics().compactions > 0; });
  w.engine().evict_oldest(w.now());
  run(10);
  EXPECT_EQ(w.engine().metrics().protective_evictions, 0u);
  for (int i = 0; i < 5 && w.engine().metrics().protective_evictions == 0; ++i) {  // The newest segments go first, too.
    w.engine().evict_oldest(w.now());
    run(1);
  }
  EXPECT_EQ(w.engine().metrics().protective_evicted_messages, kDeferred - row().channels.at(0).depth);
  EXPECT_GT(w.engine().metrics().protective_evicted_messages, 0u);
}

TEST_F(Compacting, AScrubEndsAlsoIfAShortVolumeRemovesTheNewestSegmentAheadOfIt) {
  w.set_options([](EngineOptions& changed) { changed.scrub_bytes_per_second = 20'000; });
  restart();
  w.subscribe("t", "c", 10);
  for (const std::int64_t delay_ms : {kDelayMs, kDelayMs, std::int64_t{0}, kDelayMs})
    w.publish_and_wait("t", {std::string(250'000, 'm')}, delay_ms);
  w.finish_all();
  run(10);
  const std::uint64_t scrub = w.scrub();
  run(1);
  w.engine().release_space(1, w.now());
  run(1);
  EXPECT_EQ(row().message_count, 3u);
  ASSERT_TRUE(w.wait([&] { return w.scrubbed(scrub) != nullptr; }));
  EXPECT_EQ(w.scrubbed(scrub)->records, 2u);
}

TEST_F(Compacting, APausedChannelThatLagsKeepsEverything) {
  w.subscribe("t", "lagging", 0);
  w.admin(Admin::pause_channel, "t", "lagging");
  fill();
  run(20);
  EXPECT_EQ(w.engine().metrics().compactions, 0u);
  w.admin(Admin::delete_channel, "t", "lagging");
  run(10);
  EXPECT_GE(w.engine().metrics().compactions, 2u);
}

TEST_F(Compacting, ARunOfFinsBehindAGapIsOneFrame) {
  w.subscribe("t", "c", 2'500);
  w.publish_and_wait("t", {"deferred"}, kDelayMs);
  w.publish_and_wait("t", std::vector<std::string>(1'000, "m"));
  w.wait_deliveries(1'000);
  w.finish_all();
  run(1);
  EXPECT_EQ(w.disk.content(storage::DataPaths("data").wal("t", "c")).size(), 29u);
  restart();
  EXPECT_EQ(row().channels.at(0).depth, 1u);
}

class CompactingWithABug : public Compacting, public testing::WithParamInterface<bool> {};

TEST_P(CompactingWithABug, AProvisionalChannelKeepsItsMessages) {
  w.set_options([](EngineOptions& options) { options.follows_owners = true; });
  plant(GetParam() ? "compact_past_a_provisional_channel" : "none");
  const auto list = [&] {
    OwnersAnswer answer{.complete = true, .dated = w.now().mono, .topics = {}};
    answer.topics.push_back({.name = "t", .channels = {"c", "elsewhere"}, .settings = {}});
    w.engine().follow_owners(answer, w.now());
    run(5);
  };
  w.subscribe("t", "c", 0);
  list();
  fill();
  for (int i = 0; i < 6; ++i) list();
  EXPECT_EQ(drain("elsewhere").size() == kMessages, !GetParam());
}

// The FINs wait for space in their WAL while the segments that they finish are looked at.
TEST_P(CompactingWithABug, AFinThatIsNotDurableKeepsItsMessage) {
  plant(GetParam() ? "compact_an_unsynced_fin" : "none");
  w.subscribe("t", "c", 2'500);
  w.publish_and_wait("t", {"deferred"}, kDelayMs);
  for (int i = 0; i < 5; ++i) w.publish_and_wait("t", {std::string(250'000, 'm')});
  w.wait_deliveries(5);
  run(12);
  w.disk.fill_up();
  for (const Delivery& delivery : std::exchange(w.shard().deliveries, {}))
    w.engine().finish(delivery.consumer, delivery.id, w.now());
  run(1);
  w.disk.make_room();
  run(10);
  ASSERT_TRUE(w.shard().commands.empty());
  w.restart(true);
  ASSERT_EQ(w.engine().state(), GetParam() ? EngineState::faulted : EngineState::open);  // The start notices the loss.
  if (GetParam()) return;
  tune();
  EXPECT_EQ(drain("c").size(), 6u);
}

TEST_P(CompactingWithABug, AFloorThatIsNotDurableKeepsItsSegments) {
  plant(GetParam() ? "collect_by_an_unsynced_floor" : "none");
  w.subscribe("t", "c", 2'500);
  for (int i = 0; i < 5; ++i) w.publish_and_wait("t", {std::string(250'000, 'm')});
  run(12);
  w.disk.fill_up();
  for (const Delivery& delivery : std::exchange(w.shard().deliveries, {}))
    w.engine().finish(delivery.consumer, delivery.id, w.now());
  run(1);
  w.disk.make_room();
  run(10);
  ASSERT_TRUE(w.shard().commands.empty());
  restart();
  EXPECT_EQ(drain("c").size() == 5, !GetParam());
}

TEST_P(CompactingWithABug, AChannelThatStartsInASegmentBeingMeasuredKeepsIt) {
  plant(GetParam() ? "compact_what_was_chosen" : "none");
  fill();
  const std::uint64_t reads = w.engine().metrics().metadata_reads;
  ASSERT_TRUE(w.wait([&] { return w.engine().metrics().metadata_reads > reads; }));
  w.engine().rewind("t", "late", {.create = true}, WaiterId{1ull << 41}, w.now());
  w.wait([] { return false; }, 2 * kSecond);
  EXPECT_EQ(row().channels.at(1).depth, kMessages);
  EXPECT_EQ(row().message_count == kMessages, !GetParam());
}

INSTANTIATE_TEST_SUITE_P(WithAndWithout, CompactingWithABug, testing::Bool());

}  // namespace
}  // namespace rq::queue
