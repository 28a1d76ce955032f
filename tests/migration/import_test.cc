// The first import: what it takes, what it leaves out, and what it refuses.
#include "core/storage/format/format_files.h"
#include "tests/migration/nsqd_world.h"

namespace rq::migration {
namespace {

const std::string kFirstFile = "nsq/t:c.diskqueue.000000.dat";

TEST(Import, KeepsPausesAndEmptyNames) {
  NsqdWorld w;
  w.put_names(R"({"name":"t","channels":[{"name":"c","paused":true},{"name":"idle"}]},{"name":"p","paused":true},{"name":"e"})");
  w.put_queue("t:c", numbered(1, 3));
  w.put_queue("p", numbered(4, 5));
  ASSERT_TRUE(w.start()) << w.last_exit_reason();
  EXPECT_TRUE(w.broker().engine().has_topic("e") && w.broker().engine().has_channel("t", "idle"));
  EXPECT_TRUE(w.bodies("t", "c").empty() && w.bodies("t", "idle").empty() && w.bodies("p", "new").empty());
  w.post("/channel/unpause?topic=t&channel=c");
  w.post("/topic/unpause?topic=p");
  EXPECT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 3)));
  EXPECT_EQ(w.bodies("p", "new"), bodies_of(numbered(4, 5)));
  EXPECT_EQ(w.logged("nsqd_import state=finished topics=3/3 read_bytes=155/155 messages=5"), 1u);
  EXPECT_EQ(w.logged("nsqd_files_kept"), 1u);
}

TEST(Import, WhatWasEmptiedOrDeletedStaysSoAfterARestart) {
  NsqdWorld w;
  for (const char* queue : {"t:emptied", "t:deleted", "t:kept", "gone"}) w.put_queue(queue, numbered(1, 3));
  ASSERT_TRUE(w.start());
  for (const char* target :
       {"/channel/empty?topic=t&channel=emptied", "/channel/delete?topic=t&channel=deleted", "/topic/delete?topic=gone"})
    w.post(target);
  ASSERT_EQ(w.publish("t", "4"), "OK");
  ASSERT_TRUE(w.stop() && w.start());
  EXPECT_FALSE(w.broker().engine().has_topic("gone") || w.broker().engine().has_channel("t", "deleted"));
  EXPECT_EQ(w.bodies("t", "emptied"), Bodies{"4"});
  EXPECT_EQ(w.bodies("t", "kept"), bodies_of(numbered(1, 4)));
  EXPECT_EQ(w.logged("state=started") + w.logged("state=catching_up"), 1u);
}

TEST(Import, FinishedMessagesAreCollected) {
  NsqdWorld w;
  w.config().storage.maintenance_startup_delay_seconds = 0;
  w.put_queue("t:c", numbered(1, 3));
  ASSERT_TRUE(w.start());
  const std::string segment = "nsq/rustqueue-data/topics/74/segments/segment-00000000000000000001.rqlog";
  ASSERT_TRUE(w.disk().exists(segment));
  sim::Client& reader = w.consumer("t", "c", 3);
  ASSERT_TRUE(reader.wait_messages(3));
  for (const sim::Message& message : reader.messages()) reader.fin(message.id);
  EXPECT_TRUE(w.run_until([&] { return !w.disk().exists(segment); }, 120'000));
}

TEST(Import, ADirectoryWithoutFilesOfNsqdGivesAnEmptyBrokerQuietly) {
  NsqdWorld w;
  w.config().storage.feature_level = 3;
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.broker().engine().identity().active_writer_level, 3u);
  EXPECT_EQ(w.logged("nsqd_"), 0u);
}

// Under nsqd's name, later starts keep the stored level.
TEST(Import, TheDirectoryHasItsFeatureLevelBeforeABrokerOpensIt) {
  NsqdWorld w;
  w.config().storage.feature_level = 3;
  w.put_queue("t:c", numbered(1, 3));
  ASSERT_EQ(w.import_alone(), "");
  const std::string stored = w.disk().content("nsq/rustqueue-data/COMPATIBILITY");
  EXPECT_EQ(storage::decode_compatibility(bytes_of(stored)).value().active_writer_level, 3u);
  ASSERT_TRUE(w.start()) << w.last_exit_reason();
  EXPECT_EQ(w.disk().content("nsq/rustqueue-data/rustqueue.journal").size(), w.config().storage.journal_bytes);
}

TEST(Import, LogsEverythingThatItLeavesOut) {
  NsqdWorld w;
  w.put_names(R"({"name":"no way"},{"name":"t","channels":[{"name":""}]})");
  w.put_queue("t:c", numbered(1, 5), 0, 2);
  w.disk().remove("nsq/t:c.diskqueue.000001.dat");
  w.put_queue("e#ephemeral:c", numbered(1, 1));
  w.put_queue("finished:c", numbered(1, 1), 1);
  for (const char* name : {"t:c.diskqueue.000009.dat", "t:c.diskqueue.000001.dat.bad", "t:lost.diskqueue.000000.dat"})
    w.disk().put(std::string("nsq/") + name, nsqd_bytes({kYesterdayNs, 9, "never"}));
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "2", "5"}));
  EXPECT_FALSE(w.broker().engine().has_topic("finished") || w.broker().engine().has_channel("t", "lost"));
  for (const char* part : {"no way is invalid", "t: is invalid", "1 of the queue's files 0 to 2 are missing", "is ephemeral",
                           "000009.dat\" reason=\"it lies outside", ".bad\" reason=", "has no metadata"})
    EXPECT_EQ(w.logged(part), 1u) << part;
  EXPECT_EQ(w.logged("warn nsqd_file_left_out"), 7u);
}

TEST(Import, FollowsLinksToFiles) {
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 2));
  w.disk().put("elsewhere", w.disk().content(kFirstFile));
  w.disk().remove(kFirstFile);
  w.disk().link(kFirstFile, "/elsewhere");
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "2"}));
}

TEST(Import, ADamagedRecordIsNamedWithItsOffsetAndEndsOnlyItsFile) {
  // Records have 31 bytes, so the second starts at 31.
  const std::pair<std::size_t, char> damages[] = {{31, '\x80'}, {32, 1}, {34, 3}, {34, 26}, {34, 40}, {50, 'g'}};
  for (const auto& [at, byte] : damages) {
    NsqdWorld w;
    w.config().queue.max_message_bytes = 10;
    w.put_queue("t:c", numbered(1, 6), 0, 4);
    std::string content = w.disk().content(kFirstFile);
    content[at] = byte;
    w.disk().put(kFirstFile, content);
    ASSERT_TRUE(w.start());
    EXPECT_EQ(w.bodies("t", "c"), (Bodies{"1", "5", "6"})) << at;
    EXPECT_EQ(w.logged("error nsqd_file_damaged file=\"" + kFirstFile + "\" offset=31 "), 1u) << at;
  }
}

TEST(Import, DamagedMetadataCostsDuplicatesAndNoMessage) {
  NsqdWorld w;
  w.put_queue("t:c", numbered(1, 3), 1);
  w.disk().put("nsq/t:c.diskqueue.meta.dat", "");
  ASSERT_TRUE(w.start()) << w.last_exit_reason();
  EXPECT_EQ(w.bodies("t", "c"), bodies_of(numbered(1, 3)));
  EXPECT_EQ(w.logged("meta.dat\" offset=0 "), 1u);
}

TEST(Import, AMessageGetsOneMoreDeliveryBeforeItIsADeadLetter) {
  NsqdWorld w;
  w.config().queue.max_delivery_attempts = 5;
  w.put_queue("t:c", {{kYesterdayNs, 1, "tried", 65'535}});
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.receive("t", "c").at(0).attempts, 4);
  EXPECT_TRUE(w.bodies("t", "c").empty());
  EXPECT_EQ(w.bodies("t.c.DLQ", "reader"), Bodies{"tried"});
}

TEST(Import, AttemptsAboveTheBoundStartAgain) {
  NsqdWorld w;
  w.bounds.attempts = 1;
  w.put_queue("t:c", {{kYesterdayNs, 1, "a", 3}, {kYesterdayNs, 2, "b", 3}});
  ASSERT_EQ(w.import_alone(), "");
  ASSERT_TRUE(w.start());
  const std::vector<sim::Message> got = w.receive("t", "c");
  EXPECT_EQ(std::pair(+got.at(0).attempts, +got.at(1).attempts), std::pair(4, 1));
}

TEST(Import, TimestampsAreClampedAndOldMessagesAreAnnounced) {
  NsqdWorld w;
  w.config().queue.message_retention_seconds = 3'600;
  w.put_queue("t:c", {{INT64_MAX, 1, "future"}, {INT64_MIN, 2, "past"}});
  ASSERT_TRUE(w.start());
  ASSERT_EQ(w.publish("t", "next"), "OK");
  const std::vector<sim::Message> got = w.receive("t", "c");
  ASSERT_EQ(got.size(), 2u);
  for (const sim::Message& message : got) EXPECT_LE(message.timestamp_ns, w.process().host()->clock.wall().ns);
  EXPECT_EQ(w.logged("1 messages had a timestamp in the future") + w.logged("1 messages are older than"), 2u);
}

TEST(Import, AnswersProbesShowsProgressAndCanBeStopped) {
  NsqdWorld w;
  for (const char* queue : {"a:c", "b:c", "c:c"}) w.put_queue(queue, numbered(1, 3));
  w.disk().faults.latency_ns_min = w.disk().faults.latency_ns_max = 100 * kMillisecond;
  w.boot();
  ASSERT_TRUE(w.run_until([&] { return w.logged("state=running topics=1/3") > 0; }, 60'000));
  EXPECT_EQ(w.http("GET", "/ping").status, 200);
  EXPECT_EQ(w.http("GET", "/v1/health").status, 503);
  EXPECT_TRUE(w.stop());
  EXPECT_TRUE(w.wrote_nothing());
  w.disk().faults = {};
  ASSERT_TRUE(w.start());
  EXPECT_EQ(w.bodies("c", "c"), bodies_of(numbered(1, 3)));
}

TEST(Import, TheLockOfNsqdIsHeldWhileTheBrokerRuns) {
  NsqdWorld w;
  ASSERT_TRUE(w.start());
  EXPECT_TRUE(says(w.import_alone(), "nsqd or another Broker is using it"));
  ASSERT_TRUE(w.stop());
  EXPECT_EQ(w.import_alone(), "");
}

TEST(ImportRefusal, OfSpaceGivesTheFiguresAndLeavesNothing) {
  for (const bool in_place : {false, true}) {
    NsqdWorld w;
    if (in_place) w.config().storage.data_path = "nsq/rustqueue-data/volume";
    if (in_place) w.disk().put("nsq/rustqueue-data/volume/gone", "");
    if (in_place) w.disk().remove("nsq/rustqueue-data/volume/gone");
    w.put_queue("a:c", numbered(1, 3));
    w.put_queue("t:c", {{kYesterdayNs, 1, std::string(100'000, 'x')}});
    w.disk().capacity = w.disk().used() + w.bounds.spare_bytes + 50'000;
    const std::string why = w.start_expecting_refusal();
    EXPECT_TRUE(says(why, fmt::format("Topic t with 1 messages needs {} free bytes", w.bounds.spare_bytes + 100'000 + 156 + 76)));
    EXPECT_TRUE(says(why, "--import-nsqd"));
    EXPECT_TRUE(w.wrote_nothing());
  }
}

TEST(ImportRefusal, OfAScatteredBacklogGivesTheFigures) {
  for (const bool in_all : {false, true}) {
    NsqdWorld w;
    (in_all ? w.bounds.ranges : w.bounds.channel_ranges) = 2;
    std::vector<Stored> odd = numbered(1, 6);
    w.put_queue("t:all", odd);
    std::erase_if(odd, [](const Stored& record) { return record.id % 2 == 0; });
    w.put_queue("t:odd", odd);
    EXPECT_TRUE(says(w.import_alone(), "Channel odd of Topic t would have 3 ranges"));
    EXPECT_TRUE(w.wrote_nothing());
    (in_all ? w.bounds.ranges : w.bounds.channel_ranges) = 3;
    EXPECT_EQ(w.import_alone(), "");
  }
}

TEST(ImportRefusal, NamesItsCause) {
  NsqdWorld w;
  w.config().queue.max_topics = 1;
  w.put_names(R"({"name":"a"},{"name":"b"})");
  EXPECT_TRUE(says(w.start_expecting_refusal(), "nsqd has 2 Topics, but queue.max_topics is 1"));
  std::string channels = R"({"name":"c"})";
  for (int c = 0; c < 1'024; ++c) channels += fmt::format(R"(,{{"name":"c{}"}})", c);
  w.put_names(R"({"name":"a","channels":[)" + channels + "]}");
  EXPECT_TRUE(says(w.start_expecting_refusal(), "Topic a has 1025 Channels"));
  w.put_names("{");
  EXPECT_TRUE(says(w.start_expecting_refusal(), "nsq/nsqd.dat: "));
  w.put_names("");
  w.put_queue("t:c", numbered(1, 3));
  ASSERT_TRUE(w.disk().spoil(kFirstFile, 70));
  EXPECT_TRUE(says(w.start_expecting_refusal(), kFirstFile + " at offset 0: read"));
  w.config().storage.nsqd_data_path = "mistyped";
  EXPECT_TRUE(says(w.start_expecting_refusal(), "mistyped: the directory does not exist"));
  EXPECT_TRUE(w.wrote_nothing());
}

TEST(ImportRefusal, ProtectsTheDataOfABroker) {
  NsqdWorld w;
  w.config().storage.nsqd_data_path.reset();
  ASSERT_TRUE(w.start());
  ASSERT_EQ(w.publish("own", "kept"), "OK");
  ASSERT_TRUE(w.stop());
  w.put_queue("t:c", numbered(1, 3));
  EXPECT_TRUE(says(w.import_alone(), "already holds a Broker's data"));
  w.disk().remove("nsq/rustqueue-data/FORMAT");
  const auto before = w.files("rustqueue-data", true);
  EXPECT_TRUE(says(w.import_alone(), "exists without FORMAT"));
  EXPECT_EQ(w.files("rustqueue-data", true), before);
}

TEST(OldNames, OneFileIsReadAndSeveralAreNamed) {
  for (const bool several : {false, true}) {
    NsqdWorld w;
    w.disk().put("nsq/nsqd.312.dat", R"({"topics":[{"name":"t","channels":[{"name":"idle"}]}]})");
    if (several) w.disk().put("nsq/nsqd.7.dat", "{}");
    ASSERT_TRUE(w.start());
    EXPECT_EQ(w.broker().engine().has_channel("t", "idle"), !several);
    EXPECT_EQ(w.logged("there are several such files"), several ? 2u : 0u);
  }
}

}  // namespace
}  // namespace rq::migration
