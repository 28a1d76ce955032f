// When history goes: after a change of the topics file, and on a short volume.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kADay = "[[topics]]\nname = '*'\nkeep_finished_seconds = '24h'\nchannels = ['c']\n";

struct KeptForADay : DeclaredBroker {
  explicit KeptForADay(std::uint64_t level = 3, bool behind_a_delay = false) : DeclaredBroker(kADay, level) {
    if (behind_a_delay) post("/pub?topic=t&defer=3000000", "0");
    flow("t", 100);
  }
  void flow(const char* name, int count) {
    publish(name, 1, count);
    EXPECT_EQ(consume(name, "c"), "1-" + std::to_string(count));
    h.run_for(2'000);
  }
  std::uint64_t stored_after_minutes(std::int64_t minutes) {
    h.process().wall_offset_ns += minutes * 60 * kSecond;
    h.run_for(16'000);
    return topic("t").message_count;
  }
  void lack(std::uint64_t bytes) {
    h.disk().capacity = (h.disk().used() - bytes) * 100 / h.config().storage.disk_low_watermark_percent;
    h.run_for(10'000);
  }
  bool exports(const std::string& line) { return h.http("GET", "/metrics").body.find("\n" + line + "\n") != std::string::npos; }
};

TEST(ShortenedHistory, ItStaysForAnHourFromTheFirstSightAlsoAcrossRestarts) {
  KeptForADay b;
  b.h.kill();
  b.h.disk().remove("topics.toml");
  b.h.config().in_pod = true;
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.stored_after_minutes(58), 100u);
  EXPECT_TRUE(b.exports("rustqueue_history_shortened_topics 1") && b.exports("rustqueue_topics_file_doubtful 1"));
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.stored_after_minutes(0), 100u);
  EXPECT_EQ(b.stored_after_minutes(3), 0u);
  EXPECT_EQ(b.logged("warn history_shortened topic=t from_seconds=86400 to_seconds=0"), 1u);
  EXPECT_TRUE(b.exports("rustqueue_history_shortened_topics 0"));
}

TEST(ShortenedHistory, ARestoredFileEndsTheWarning) {
  KeptForADay b;
  b.rewrite(std::string(kADay) + "[[topics]]\nname = 't'\noverflow = 'drop_oldest'");
  EXPECT_TRUE(b.exports("rustqueue_history_shortened_topics 1") && b.exports("rustqueue_topics_file_doubtful 1"));
  b.rewrite(kADay);
  EXPECT_TRUE(b.exports("rustqueue_history_shortened_topics 0") && b.exports("rustqueue_topics_file_doubtful 0"));
  EXPECT_EQ(b.stored_after_minutes(120), 100u);
}

TEST(ShortenedHistory, FilesThatCannotBeReadOrWrittenOnlyWarn) {
  KeptForADay b;
  ASSERT_TRUE(b.h.stop());
  for (const char* path : {"data/histories.json", "data/histories.json.tmp/in-the-way", "data/topics/74/redriven.json"})
    b.h.disk().put(path, "{");
  ASSERT_TRUE(b.h.start()) << b.h.last_exit_reason();
  EXPECT_EQ(b.stored_after_minutes(1), 100u);
  EXPECT_GE(b.logged("warn retention_file_failed"), 3u);
  EXPECT_TRUE(b.h.stop());
}

TEST(ShortVolume, OnlyAboutTheMissingBytesOfTheOldestHistoryGoAlsoBehindADelayedMessage) {
  for (const bool delayed : {false, true}) {
    KeptForADay b(3, delayed);
    b.flow("newer", 50);
    b.lack(5'000);
    EXPECT_NEAR(static_cast<double>(b.topic("t").message_count), 86, 6) << delayed;
    EXPECT_EQ(b.topic("newer").message_count, 50u);
    EXPECT_GE(b.logged("warn history_released"), 1u);
    EXPECT_TRUE(b.topic("t").history_released_through_ms && !b.topic("newer").history_released_through_ms);
  }
}

TEST(ShortVolume, HistoryThatFreesNothingIsNotGivenUpInAdvance) {
  KeptForADay b(1, true);
  b.lack(5'000);
  b.h.disk().capacity *= 2;
  b.stored_after_minutes(60);
  EXPECT_EQ(b.consume("t", "c"), "0");
  EXPECT_EQ(b.stored_after_minutes(1), 101u);
}

TEST(ShortVolume, GarbageGoesBeforeHistoryAndNothingGoesWhileFrozen) {
  KeptForADay b;
  b.h.config().storage.maintenance_startup_delay_seconds = 3'600;
  b.rewrite(std::string(kADay) + "[[topics]]\nname = 'garbage'");
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(100);
  b.flow("garbage", 50);
  EXPECT_EQ(b.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})"), "200");
  b.lack(5'000);
  EXPECT_EQ(b.topic("garbage").message_count, 50u);
  EXPECT_EQ(b.post("/v1/drain", R"({"enabled":false})"), "200");
  EXPECT_EQ(b.stored_after_minutes(0), 100u);
  EXPECT_LT(b.topic("garbage").message_count, 50u);
}

TEST(ShortVolume, HistoryAloneNeverReachesTheMinimumOfFreeSpace) {
  KeptForADay b;
  b.h.config().storage.min_free_bytes = b.h.disk().capacity - 2 * b.h.disk().used();
  b.h.config().storage.max_segment_bytes = 1 << 20;
  ASSERT_TRUE(b.h.restart());
  b.h.run_for(100);
  for (int round = 0; round < 200 && b.logged("history_released") < 10; ++round) {
    ASSERT_EQ(b.h.publish("t", std::string(1 << 20, '.')), "OK");
    b.post("/channel/empty?topic=t&channel=c");
    b.h.run_for(1'000);
  }
  EXPECT_GE(b.logged("history_released"), 10u);
  EXPECT_EQ(b.logged("disk_pressure_on"), 0u);
}

TEST(ShortVolume, NewerGarbageGoesBeforeOlderHistory) {
  for (const bool planted : {false, true}) {
    KeptForADay b;
    b.h.config().storage.maintenance_startup_delay_seconds = 3'600;
    b.rewrite(std::string(kADay) + "[[topics]]\nname = 'garbage'");
    b.plant(planted ? "release_history_first" : "none");
    b.h.run_for(100);
    b.flow("garbage", 50);
    b.lack(5'000);
    EXPECT_EQ(b.topic("t").message_count == 100, !planted);
  }
}

}  // namespace
}  // namespace rq::sim
