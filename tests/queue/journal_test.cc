// An Engine at feature level 3: what goes through the journal, and a power loss at every step of each change of files.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/storage/format/paths.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"
#include "tests/support/findings.h"

namespace rq::queue {
namespace {

EngineOptions journaled() {
  EngineOptions options;
  options.feature_level = 3;
  options.journal_bytes = 1 << 20;
  return options;
}

void pass(EngineWorld& w, std::int64_t ns) {
  w.wait([] { return false; }, ns);
}

std::uint64_t depth_in(EngineWorld& w, const std::string& topic) {
  for (const TopicStats& row : w.stats())
    if (row.name == topic) return row.channels.empty() ? row.message_count : row.channels[0].depth;
  return 0;
}

std::string durable_segment(EngineWorld& w) { return w.disk.durable_content(storage::DataPaths("data").segment("t", 1)); }

TEST(Journal, OneGroupCarriesManyTopicsAndNoFileIsSyncedForIt) {
  EngineWorld w(1, journaled());
  for (int topic = 0; topic < 50; ++topic) w.publish_and_wait("t" + std::to_string(topic), {"first"});
  const storage::JournalMetrics before = w.engine().metrics().journal;
  for (int topic = 0; topic < 50; ++topic) w.publish("t" + std::to_string(topic), {"second"});
  ASSERT_TRUE(w.wait([&] { return w.shard().published.size() == 100; }));
  const storage::JournalMetrics after = w.engine().metrics().journal;
  EXPECT_EQ(after.groups, before.groups + 1);
  EXPECT_EQ(after.file_syncs + after.own_file_syncs, before.file_syncs + before.own_file_syncs);
  w.restart(true);
  for (const TopicStats& topic : w.stats()) EXPECT_EQ(topic.message_count, 2u);
}

TEST(Journal, ACommitSyncsItsOwnFileIfItIsLargeOrFrozenOrTheVolumeIsFull) {
  for (const std::string_view why : {"small", "large", "frozen", "full"}) {
    EngineWorld w(1, journaled());
    w.admin(Admin::create_topic, "t");
    if (why == "frozen") w.engine().set_frozen(true);
    if (why == "full") w.engine().hold_reserve(w.now(), 100'000, false);
    ASSERT_EQ(w.publish_and_wait("t", {std::string(why == "large" ? 200'000 : 10, 'm')}), Code::ok);
    EXPECT_EQ(durable_segment(w).empty(), why == "small") << why;
  }
}

TEST(Journal, AQuietBrokerEmptiesItAndAFrozenOneDoesSoAtOnce) {
  for (const bool frozen : {false, true}) {
    EngineWorld w(1, journaled());
    w.publish_and_wait("t", {"m"});
    EXPECT_FALSE(w.engine().ready_for_a_copy());
    w.engine().set_frozen(frozen);
    EXPECT_TRUE(w.wait([&] { return w.engine().ready_for_a_copy(); }, frozen ? 10 * kMillisecond : 30 * kSecond));
    EXPECT_FALSE(durable_segment(w).empty());
    EXPECT_EQ(w.engine().metrics().journal.used_bytes, 0u);
  }
}

TEST(Journal, TheManifestThatARecoveryLeftBehindIsWrittenByTheNextStop) {
  EngineWorld w(1, journaled());
  const auto stored = [&] {
    return storage::decode_manifest(bytes_of(w.disk.durable_content("data/topics/74/manifest"))).value().next_position;
  };
  ASSERT_EQ(w.publish_and_wait("t", {"a", "b"}), Code::ok);
  w.restart(true);
  EXPECT_EQ(depth_in(w, "t"), 2u);
  EXPECT_EQ(stored(), 1u);
  ASSERT_TRUE(w.stop());
  EXPECT_EQ(stored(), 3u);
}

TEST(Journal, AStopEndsOnlyWhenItIsEmpty) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    EngineWorld w(seed, journaled());
    ASSERT_EQ(w.publish_and_wait("t", {"m"}), Code::ok);
    w.disk.faults.stall = 300;
    w.engine().stop();
    w.process->poke();
    ASSERT_TRUE(w.wait([&] { return w.engine().state() == EngineState::stopped; }, 60 * kSecond));
    EXPECT_EQ(w.engine().metrics().journal.used_bytes, 0u) << seed;
    EXPECT_FALSE(durable_segment(w).empty()) << seed;
  }
}

TEST(Journal, ABackgroundSyncBehindAFinThatFindsNoSpaceIsNoFault) {
  EngineWorld w(1, journaled());
  w.engine().hold_reserve(w.now(), 1 << 30, true);
  w.subscribe("t", "c", 2);
  w.publish_and_wait("t", {"m", "m"});
  ASSERT_TRUE(w.wait_deliveries(2));
  const std::vector<Delivery> deliveries = w.shard().deliveries;
  w.engine().finish(deliveries[0].consumer, deliveries[0].id, w.now());
  pass(w, 50 * kMillisecond);
  w.disk.faults = {.no_space = 1024, .latency_ns_min = 100 * kMillisecond, .latency_ns_max = 100 * kMillisecond};
  w.engine().finish(deliveries[1].consumer, deliveries[1].id, w.now());
  pass(w, 50 * kMillisecond);
  w.engine().set_frozen(true);  // This starts the sync.
  pass(w, 100 * kMillisecond);
  w.disk.faults = {};
  pass(w, kSecond);
  ASSERT_EQ(w.engine().fault(), nullptr) << w.engine().fault()->message();
  w.restart(true);
  EXPECT_EQ(depth_in(w, "t"), 0u);
}

TEST(Journal, ItStaysWithinTheLimitOnHandles) {
  EngineOptions options = journaled();
  options.write_handles_max = 8;
  EngineWorld w(1, options);
  for (int topic = 0; topic < 40; ++topic) ASSERT_EQ(w.publish_and_wait("t" + std::to_string(topic), {"m"}), Code::ok);
  EXPECT_LE(w.disk.handles_open(), 8u + 4);  // the lock, the journal's two, and one for its header
  w.restart(true);
  for (const TopicStats& topic : w.stats()) EXPECT_EQ(topic.message_count, 1u);
}

TEST(Journal, AReplayOnAFullVolumeGetsItsSpaceFromTheReserve) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    EngineWorld w(seed, journaled());
    w.engine().hold_reserve(w.now(), 1 << 30, true);
    w.wait([&] { return w.engine().reserve_held() > 0; });
    for (int i = 0; i < 5; ++i) w.publish_and_wait("t", {std::string(50'000, 'm')});
    w.process->kill();
    w.disk.power_loss();
    w.disk.fill_up();
    w.process->start();
    w.wait([&] { return w.engine().state() != EngineState::opening; });
    ASSERT_EQ(w.engine().state(), EngineState::open) << w.engine().fault()->message();
    EXPECT_EQ(depth_in(w, "t"), 5u);
  }
}

// With many files a FIN waits for more of its kind, but never while its consumer waits for the slot.
TEST(Journal, AHeldFinDoesNotHoldUpItsConsumer) {
  EngineOptions options = journaled();
  options.journal_bytes = 4 << 20;  // so that the files stay unsynced
  options.max_finish_delay_ms = 250;
  EngineWorld w(1, options);
  for (int topic = 0; topic < 300; ++topic) w.publish_and_wait("t" + std::to_string(topic), {"m"});
  w.subscribe("t", "c", 3);
  for (int i = 0; i < 3; ++i) {
    w.shard().deliveries.clear();
    w.publish_and_wait("t", {"m"});
    const Delivery delivery = w.shard().deliveries.at(0);
    w.engine().finish(delivery.consumer, delivery.id, w.now());
    pass(w, 10 * kMillisecond);
  }
  EXPECT_EQ(w.shard().commands.size(), 1u);
  w.publish("t", {"m", "m", "m"});
  EXPECT_TRUE(w.wait([&] { return w.shard().deliveries.size() == 4; }, 10 * kMillisecond));
}

TEST(Journal, AmongManyFilesAFinWaitsBrieflyForTheGroupOfAPublish) {
  EngineOptions options = journaled();
  options.journal_bytes = 4 << 20;  // so that the files stay unsynced
  options.max_finish_delay_ms = 250;
  EngineWorld w(1, options);
  for (int topic = 0; topic < 100; ++topic) w.publish_and_wait("t" + std::to_string(topic), {"m"});
  w.subscribe("t", "c", 10);
  w.publish_and_wait("t", {"m", "m"});
  ASSERT_TRUE(w.wait_deliveries(2));
  const std::vector<Delivery> deliveries = w.shard().deliveries;
  const std::uint64_t groups = w.engine().metrics().journal.groups;
  w.engine().finish(deliveries[0].consumer, deliveries[0].id, w.now());
  pass(w, 3 * kMillisecond);
  w.publish_and_wait("t0", {"m"});
  EXPECT_EQ(w.shard().commands.size(), 1u);
  EXPECT_EQ(w.engine().metrics().journal.groups, groups + 1);
  w.engine().finish(deliveries[1].consumer, deliveries[1].id, w.now());
  EXPECT_TRUE(w.wait([&] { return w.shard().commands.size() == 2; }, 40 * kMillisecond));
}

// --- Each story returns what is wrong after a power loss at its step `crash_at`, or an empty string.

struct Story {
  Story(std::uint64_t seed, const char* plant) : bugs({plant}), w(seed, journaled()) {
    w.restart();
    w.publish_and_wait("other", {"It keeps the journal's start where it is."});
  }
  // False if the Engine does not open again.
  bool lose_power_at(std::uint64_t crash_at) {
    std::uint64_t steps = 0;
    w.disk.on_step = [&] { ++steps; };
    w.wait([&] { return steps > crash_at; }, kSecond);
    w.disk.on_step = nullptr;
    w.restart(true);
    return w.engine().state() == EngineState::open;
  }
  sim::Planted bugs;
  EngineWorld w;
};

std::string deleting_a_topic(Story& s, std::uint64_t crash_at) {
  s.w.subscribe("t", "c", 0);
  for (int i = 0; i < 3; ++i) s.w.publish_and_wait("t", {"m"});
  s.w.ask(Admin::delete_topic, "t");
  if (!s.lose_power_at(crash_at)) return s.w.engine().fault()->message();
  return s.w.engine().has_topic("t") && depth_in(s.w, "t") != 3 ? "the Topic is back in part" : "";
}

std::string deleting_a_channel(Story& s, std::uint64_t crash_at) {
  s.w.subscribe("t", "c", 10);
  s.w.publish_and_wait("t", {"a", "b", "c"});
  s.w.finish_each();
  s.w.disk.faults.stall = 256;
  s.w.disk.faults.stall_ns_max = 20 * kMillisecond;
  s.w.ask(Admin::delete_channel, "t", "c");
  if (!s.lose_power_at(crash_at)) return s.w.engine().fault()->message();
  return s.w.engine().has_channel("t", "c") && depth_in(s.w, "t") != 0 ? "a finished message is back" : "";
}

std::string overlapping_groups(Story& s, std::uint64_t crash_at) {
  s.w.publish_and_wait("t", {"m"});
  s.w.disk.faults.latency_ns_max = 8 * kMillisecond;
  for (const char* topic : {"t", "other"}) {
    const std::uint64_t groups = s.w.engine().metrics().journal.groups;
    s.w.publish(topic, {"m"});
    s.w.wait([&] { return s.w.engine().metrics().journal.groups > groups; });
  }
  return s.lose_power_at(crash_at % 2) ? "" : s.w.engine().fault()->message();
}

std::string failing_background_sync(Story& s, std::uint64_t) {
  s.w.publish_and_wait("t", {"m"});
  s.w.disk.faults.sync_fail = 1'024;
  s.w.engine().set_frozen(true);
  s.w.wait([&] { return s.w.world.counts().sync_failures > 0; });
  s.w.disk.faults.sync_fail = 0;
  if (!s.lose_power_at(100)) return s.w.engine().fault()->message();
  return depth_in(s.w, "t") != 1 ? "the message is lost" : "";
}

std::string copying_the_files(Story& s, std::uint64_t) {
  s.w.publish_and_wait("t", {"m"});
  s.w.engine().set_frozen(true);
  s.w.wait([&] { return s.w.engine().ready_for_a_copy(); });
  return s.w.engine().metrics().journal.used_bytes > 0 || durable_segment(s.w).empty() ? "a copy would need the journal" : "";
}

struct Case {
  std::string (*story)(Story&, std::uint64_t);
  const char* plant;  // that it has to catch
  const char* finding;
};

std::string finding_of(const Case& each, const char* plant, std::uint64_t seed) {
  Story story(seed, plant);
  return each.story(story, seed % 20);
}

class JournalStories : public testing::TestWithParam<Case> {};

TEST_P(JournalStories, SurvivesAPowerLossAtEachStepAndItsPlantedBugDoesNot) {
  const Case& each = GetParam();
  for (std::uint64_t seed = 0; seed < 200; ++seed) ASSERT_EQ(finding_of(each, "none", seed), "") << seed;
  EXPECT_TRUE(some_seed_finds(each.finding, 600, [&](std::uint64_t seed) { return finding_of(each, each.plant, seed); }));
}

INSTANTIATE_TEST_SUITE_P(Each, JournalStories,
                         testing::Values(Case{deleting_a_topic, "skip_retirements", "but the journal has"},
                                         Case{deleting_a_channel, "retire_without_sync", "a finished message is back"},
                                         Case{deleting_a_channel, "go_on_before_the_retirement", "but the journal has"},
                                         Case{copying_the_files, "quiesce_with_a_full_journal", "a copy would need the journal"},
                                         Case{overlapping_groups, "name_a_running_group", "a later one says that it was durable"},
                                         Case{failing_background_sync, "ignore_a_failed_background_sync", "the message is lost"}),
                         [](const auto& each) { return std::string(each.param.plant); });

}  // namespace
}  // namespace rq::queue
