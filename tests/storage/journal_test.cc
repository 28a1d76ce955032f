// The journal's format, and what opening does with the file.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "core/storage/format/format_files.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/recovery/recovery.h"
#include "core/storage/write/unsynced_files.h"
#include "io/sim/machine_disk.h"
#include "sim/plants/planted.h"
#include "tests/storage/directory.h"
#include "tests/storage/ring.h"

namespace rq::storage::testing {
namespace {

const std::string kSomeWal = "topics/74/channels/63.wal";
const std::string kSomeSegment = "topics/74/segments/" + segment_file_name(1);

TEST(JournalFormat, EveryLengthAroundTheEndsOfBlocksComesBackAlsoRoundTheEndOfTheRing) {
  for (const std::size_t around : {4'020u, 8'115u})
    for (std::size_t length = around - 3; length <= around + 3; ++length) {
      Ring ring(14);
      ring.add(kSomeWal, 7, std::string(length, 'a'));
      ring.add(kSomeWal, 7 + length, "b");
      EXPECT_EQ(ring.bytes_for(kSomeWal), std::string(length, 'a') + "b") << length;
    }
}

TEST(JournalFormat, ARetirementEndsARunAndSoDoesAGap) {
  Ring ring;
  ring.add(kSomeWal, 0, "old");
  ring.add(kSomeSegment, 0, "synced since");
  ring.add(kSomeWal, 0, "");
  ring.add(kSomeWal, 0, "new");
  ring.add(kSomeSegment, 500, "later");
  JournalRuns runs = ring.read().runs;
  EXPECT_EQ(ring.bytes_for(kSomeWal), "new");
  EXPECT_EQ(runs[kSomeSegment].offset, 500u);
  EXPECT_EQ(ring.bytes_for(kSomeSegment), "later");
}

TEST(JournalFormat, ABadGroupIsDamageOnlyIfALaterOneNamesIt) {
  Ring ring;
  ring.add(kSomeWal, 0, "a");
  const std::uint64_t bad = ring.add(kSomeWal, 1, "b");
  ring.add(kSomeWal, 2, "c", 2);  // written while the second was on its way
  ring.file[bad + 40] ^= 1;
  EXPECT_FALSE(ring.read().fault);
  EXPECT_EQ(ring.bytes_for(kSomeWal), "a");
  ring.add(kSomeWal, 3, "d", 3);
  ASSERT_TRUE(ring.read().fault);
  EXPECT_EQ(ring.read().fault->offset, bad);
}

TEST(JournalFormat, NeitherAnOlderLapNorAnOlderEpochIsAGroup) {
  Ring ring;
  ring.add(kSomeWal, 0, "a");
  ring.header.start += ring.header.blocks;
  EXPECT_TRUE(ring.read().runs.empty());
  ring.header = ring.header.next_epoch();
  EXPECT_TRUE(ring.read().runs.empty());
}

// The body holds the group that the next lap expects at each place where it could meet the start of a block.
TEST(JournalFormat, AMessageBodyCannotPassForAGroup) {
  Ring forged(16);
  const std::uint64_t at = forged.add(kSomeSegment, 0, "forged");
  const std::string group = forged.file.substr(at, 200);
  for (std::size_t before = 4'000; before < 4'040; ++before) {
    Ring ring;
    ring.add(kSomeWal, 0, std::string(before, 'x') + group);
    ring.header.start = 16;
    EXPECT_TRUE(ring.read().runs.empty()) << before;
  }
}

TEST(JournalFormat, APathOutsideTheLogsIsDamage) {
  for (const char* path : {"../FORMAT", "topics/74/manifest", "topics/../channels/63.wal", "/topics/74/channels/63.wal"}) {
    Ring ring;
    ring.add(path, 0, "x");
    EXPECT_TRUE(ring.read().fault && ring.read().runs.empty()) << path;
  }
}

TEST(JournalFormat, EitherCopyOfTheHeaderWillDo) {
  for (const std::size_t at : {10u, 4'106u}) {
    Ring ring(5);
    ring.file[at] ^= 1;
    EXPECT_EQ(decode_journal_header(bytes_of(ring.file), ring.file.size()), ring.header);
    EXPECT_FALSE(decode_journal_header(bytes_of(ring.file), ring.file.size() + kJournalBlockBytes));
  }
}

class JournalOpening : public ::testing::Test {
 protected:
  void SetUp() override {
    m.options.journal_bytes = kJournalBytesMin;
    ASSERT_TRUE(m.open().ok());
    m.put(kPaths.manifest("t"), encode_manifest({.name = "t", .unrouted_from = 1}));
    m.put(kPaths.segment("t", 1), "");
    m.options.feature_level = 3;
    log.add(1, 1, "acknowledged");
  }
  void put_journal_with_the_message() {
    ASSERT_TRUE(m.open().ok());
    ring.add(kSomeSegment, 0, log.bytes);
    m.put(kPaths.journal(), ring.file);
  }

  // A later commit has bypassed the journal, and its fsync has failed: its record is readable, but not on disk.
  void put_record_of_a_failed_fsync() {
    put_journal_with_the_message();
    m.put(kPaths.segment("t", 1), log.bytes);
    const std::size_t from = log.bytes.size();
    log.add(2, 2, std::string(10'000, 'f'));
    sim::FileData& file = disk.tree.find(kPaths.segment("t", 1)).node->data;
    file.append(disk.next_sequence(), bytes_of(log.bytes).subspan(from));
    file.fail_sync(disk.next_sequence());
  }

  Machine m;
  sim::MachineDisk& disk = static_cast<sim::MachineDisk&>(m.disk);
  Log log;
  Ring ring;
};

TEST_F(JournalOpening, VerifySeesTheReplayAndChangesNothing) {
  put_journal_with_the_message();
  const std::string before = m.snapshot();
  EXPECT_EQ(m.verify().topic("t").active.messages.size(), 1u);
  EXPECT_EQ(m.snapshot(), before);
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 1u);
  EXPECT_EQ(m.disk.durable_content(kPaths.segment("t", 1)), log.bytes);
  EXPECT_TRUE(m.verify().repairs.empty());
}

TEST_F(JournalOpening, AStartThatIsRefusedHasReplayedNothing) {
  put_journal_with_the_message();
  m.put(kPaths.manifest("u"), "not JSON");
  const std::string before = m.snapshot();
  EXPECT_FALSE(m.open().ok());
  EXPECT_EQ(m.snapshot(), before);
}

TEST_F(JournalOpening, TheReplayOverwritesWhatAPowerLossLeftInTheFile) {
  put_journal_with_the_message();
  m.put(kPaths.segment("t", 1), std::string(log.bytes.size(), '\0'));
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 1u);
}

TEST_F(JournalOpening, ARecoveryRewritesAndSyncsEachLogOnce) {
  ASSERT_TRUE(m.open().ok());
  const std::size_t first = log.bytes.size();
  log.add(2, 2, "second");
  const std::string wal = frame(finish(1)) + frame(finish(2));
  std::map<std::string, int> wanted, calls;
  for (const std::string topic : {"t", "front", "back", "none"}) {
    put_manifest(m, {.name = topic, .unrouted_from = std::nullopt});
    m.put(kPaths.checkpoint(topic, "workers"), encode_checkpoint(workers()));
    const auto put_log = [&](const std::string& path, const std::string& bytes, std::size_t middle) {
      m.put(path, bytes);
      const std::size_t from = topic == "back" ? middle : 0;
      if (topic != "none") ring.add(kPaths.relative(path), from, bytes.substr(from, topic == "front" ? middle : bytes.size()));
      wanted[fmt::format("rewrite {} {}", path, bytes.size())] = wanted["barrier " + path] = 1;
      wanted["sync_dir " + parent_of(path)] = wanted["sync_dir " + parent_of(parent_of(path))] = 1;
    };
    put_log(kPaths.segment(topic, 1), log.bytes, first);
    put_log(kPaths.wal(topic, "workers"), wal, wal.size() / 2);
  }
  m.put(kPaths.journal(), ring.file);
  disk.tracer = [&](const sim::MachineDisk::TracedCall& call) {
    const std::set<std::string_view> reading = {"open", "read", "close", "list", "stat"};
    if (call.path.starts_with("/data/topics/") && !reading.contains(call.name))
      ++calls[fmt::format("{} {}", call.name, call.path) + (call.name == "rewrite" ? fmt::format(" {}", call.bytes) : "")];
    return io::Error{};
  };
  const Opened opened = m.open();
  disk.tracer = nullptr;
  EXPECT_EQ(calls, wanted);
  for (const TopicImage& topic : opened.image.value().topics) EXPECT_EQ(next_position_of(topic), 3u);
}

// A kill came between the truncation of each log and its fsync.
TEST_F(JournalOpening, LogsThatOnlyLookEmptyAreSyncedBeforeTheJournalTakesCommits) {
  put_manifest(m, {.name = "t", .unrouted_from = std::nullopt});
  m.put(kPaths.checkpoint("t", "workers"), encode_checkpoint(workers()));
  const std::string paths[] = {kPaths.wal("t", "workers"), kPaths.segment("t", 1)};
  for (const char* start : {"the one that raises the level", "a later one"}) {
    for (const std::string& path : paths) {
      m.put(path, "old bytes");
      disk.tree.find(path).node->data.truncate(disk.next_sequence(), 0);
    }
    ASSERT_TRUE(m.open().ok());
    for (const std::string& path : paths) EXPECT_EQ(disk.tree.find(path).node->data.synced(), "") << start << ": " << path;
  }
}

TEST_F(JournalOpening, IdleChannelsCostNoSyncWithoutAJournalAndShareBarriersWithOne) {
  for (int i = 0; i < 2'000; ++i) {
    const std::string topic = i < 1'000 ? "t" : "u";
    put_manifest(m, {.name = topic, .unrouted_from = std::nullopt});
    m.put(kPaths.segment(topic, 1), "");
    ChannelImage channel = workers();
    channel.name = std::to_string(i);
    m.put(kPaths.checkpoint(topic, channel.name), encode_checkpoint(channel));
    m.put(kPaths.wal(topic, channel.name), "");
  }
  for (const std::uint32_t level : {1u, 3u, 3u}) {
    std::set<std::uint64_t> barriers;
    disk.tracer = [&](const sim::MachineDisk::TracedCall& call) {
      if (call.name == "barrier" && call.path.ends_with(".wal")) barriers.insert(m.world.events());
      return io::Error{};
    };
    m.options.feature_level = level;
    const Opened opened = m.open();
    disk.tracer = nullptr;
    EXPECT_TRUE(opened.ok() && !opened.clean);
    EXPECT_LE(barriers.size(), level == 1 ? 0u : 40u);
  }
}

TEST_F(JournalOpening, TheReplayMakesThePagesOfAFailedFsyncDurable) {
  put_record_of_a_failed_fsync();
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 2u);
  EXPECT_TRUE(m.disk.durable_content(kPaths.segment("t", 1)) == log.bytes);
}

TEST_F(JournalOpening, AReplayOfTheRunAloneWouldLoseThosePages) {
  put_record_of_a_failed_fsync();
  sim::Planted bug;
  bug.set({"replay_without_the_end"});
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 2u);
  EXPECT_FALSE(m.disk.durable_content(kPaths.segment("t", 1)) == log.bytes);
}

TEST_F(JournalOpening, APositionThatTheLogDoesNotShowIsStoredAtOnce) {
  put_journal_with_the_message();
  put_manifest(m, {.name = "t", .unrouted_from = std::nullopt});
  m.put(kPaths.checkpoint("t", "workers"), encode_checkpoint(workers(5)));
  EXPECT_EQ(m.open().topic("t").next_position, 6u);
  EXPECT_EQ(decode_manifest(bytes_of(m.disk.durable_content(kPaths.manifest("t")))).value().next_position, 6u);
}

TEST_F(JournalOpening, EveryFileThatTheJournalMissesIsNamedInOrder) {
  ASSERT_TRUE(m.open().ok());
  std::vector<std::string> missing, named;
  for (LogIndex base = 2; base < 14; ++base) ring.add(missing.emplace_back(kPaths.relative(kPaths.segment("t", base))), 0, "x");
  m.put(kPaths.journal(), ring.file);
  for (const Fault& fault : m.open().faults) named.push_back(fault.file);
  EXPECT_EQ(named, missing);
}

// A Broker without a configured level takes the stored one from a directory that has FORMAT.
TEST(FirstStart, AnInterruptionAtAnyCallLeavesNoFormatBesideALowerLevel) {
  for (const bool power_loss : {false, true}) {
    bool complete = false;
    for (std::uint64_t calls = 0; !complete; ++calls) {
      SCOPED_TRACE(calls);
      Machine m(calls + 1);
      m.options.feature_level = 3;
      m.options.journal_bytes = kJournalBytesMin;
      auto& tracer = static_cast<sim::MachineDisk&>(m.disk).tracer;
      tracer = [calls, seen = std::uint64_t{0}](const sim::MachineDisk::TracedCall& call) mutable {
        return call.name == "close" || seen++ < calls ? io::Error{} : io::Error{io::Errc::io, 5, "call"};
      };
      complete = m.open().ok();
      tracer = nullptr;
      if (power_loss) m.disk.power_loss();
      if (m.disk.exists(kPaths.format())) {
        ASSERT_TRUE(m.disk.exists(kPaths.compatibility()));
        EXPECT_TRUE(decode_compatibility(bytes_of(m.content(kPaths.compatibility()))).value().has_journal());
      }
      ASSERT_EQ(m.open().image.value().active_writer_level, 3u);
    }
  }
}

// What ext4 leaves when it has committed a file's length before its data.
TEST_F(JournalOpening, ZerosBehindWhatTheJournalHasAreCutOff) {
  put_journal_with_the_message();
  const std::string acknowledged = log.bytes, meta = m.content(kPaths.broker_meta());
  log.add(2, 2, std::string(2'000, 'u'));
  log.add(3, 3, "later");
  for (const std::size_t from : {acknowledged.size(), std::size_t{512}, std::size_t{1'536}}) {
    const std::size_t bytes = 512 - from % 512;
    m.put(kPaths.broker_meta(), meta);
    m.put(kPaths.journal(), ring.file);
    m.put(kPaths.segment("t", 1), std::string(log.bytes).replace(from, bytes, bytes, '\0'));
    EXPECT_EQ(m.verify().topic("t").active.messages.size(), 1u);
    EXPECT_EQ(m.open().topic("t").active.messages.size(), 1u);
    EXPECT_EQ(m.disk.durable_content(kPaths.segment("t", 1)), acknowledged);
  }
}

TEST_F(JournalOpening, ZerosAreDamageBeforeAnEntryOfTheJournalOrAfterACleanStop) {
  ASSERT_TRUE(m.open().ok());
  const std::string empty_journal = m.content(kPaths.journal());
  const std::size_t first = log.bytes.size();
  log.add(2, 2, std::string(2'000, 'a'));
  const std::size_t second = log.bytes.size();
  log.add(3, 3, "acknowledged");
  ring.add(kSomeSegment, second, log.bytes.substr(second));
  m.put(kPaths.journal(), ring.file);
  m.put(kPaths.segment("t", 1), std::string(log.bytes).replace(512, 512, 512, '\0'));
  EXPECT_EQ(m.open().faults.at(0).offset, first);
  m.put(kPaths.journal(), empty_journal);
  m.put(kPaths.lock(), lock_content(1, true));
  EXPECT_EQ(m.verify().faults.at(0).offset, first);
  m.put(kPaths.lock(), lock_content(1, false));
  EXPECT_TRUE(m.verify().ok());
  m.put(kPaths.segment("t", 1), std::string(log.bytes).replace(512, 511, 511, '\0'));
  EXPECT_EQ(m.verify().faults.at(0).offset, first);
}

TEST_F(JournalOpening, AJournalFromBeforeTheLastStartIsRefusedAlsoAfterItsSizeHasChanged) {
  put_journal_with_the_message();
  m.options.journal_bytes *= 2;
  ASSERT_TRUE(m.open().ok());
  m.put(kPaths.journal(), ring.file);
  expect_refused(m, "rustqueue.journal");
  m.put(kPaths.broker_meta(), encode_broker_meta({.node_id = 1}));  // as 0.10.1 writes it
  EXPECT_TRUE(m.open().ok());
}

TEST_F(JournalOpening, AJournalFromBeforeTheLastStartIsAcceptedIfItHasNoEntries) {
  for (int start = 0; start < 3; ++start) ASSERT_TRUE(m.open().ok());
  m.put(kPaths.journal(), ring.file);
  EXPECT_TRUE(m.open().ok());
}

TEST_F(JournalOpening, ARunOfSeveralPiecesIsReplayedWhole) {
  ASSERT_TRUE(m.open().ok());
  ring.header = JournalHeader::of_new_file(4 << 20);
  ring.head = ring.header.start = 900;  // The run goes round the end of the ring.
  ring.file = encode_journal_header(ring.header) + encode_journal_header(ring.header);
  ring.file.resize(ring.header.file_bytes());
  m.put(kPaths.segment("t", 1), log.bytes);
  for (Position position = 2; position <= 26; ++position) {
    const std::size_t from = log.bytes.size();
    log.add(position, position, std::string(100'003, static_cast<char>(position)));
    ring.add(kSomeSegment, from, std::string_view(log.bytes).substr(from));
  }
  m.put(kPaths.journal(), ring.file);
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 26u);
  EXPECT_TRUE(m.disk.durable_content(kPaths.segment("t", 1)) == log.bytes);
}

TEST_F(JournalOpening, AMissingJournalRefusesOnlyAfterAnUncleanStop) {
  ASSERT_TRUE(m.open().ok());
  m.disk.remove(kPaths.journal());
  EXPECT_EQ(m.verify().faults.at(0).file, "rustqueue.journal");
  EXPECT_EQ(m.open().faults.at(0).file, "rustqueue.journal");
  m.put(kPaths.lock(), lock_content(1, true));
  EXPECT_TRUE(m.verify().ok());
  EXPECT_TRUE(m.open().ok());
  EXPECT_TRUE(m.disk.exists(kPaths.journal()));
}

TEST_F(JournalOpening, WithoutRoomTheLevelStaysUntilThereIsSome) {
  m.disk.capacity = m.disk.used() + kJournalBytesMin;
  EXPECT_EQ(m.open().image.value().active_writer_level, 1u);
  EXPECT_FALSE(m.disk.exists(kPaths.journal()));
  m.disk.capacity *= 100;
  EXPECT_EQ(m.open().image.value().minimum_reader_level, 3u);
  m.options.feature_level = 2;
  EXPECT_EQ(m.open().faults.at(0).file, "COMPATIBILITY");
}

TEST_F(JournalOpening, ANewSizeAndALostCompatibilityKeepTheEntries) {
  put_journal_with_the_message();
  m.disk.remove(kPaths.compatibility());
  m.options.journal_bytes *= 2;
  EXPECT_EQ(m.open().topic("t").active.messages.size(), 1u);
  EXPECT_EQ(m.content(kPaths.journal()).size(), m.options.journal_bytes);
}

// Every file is written again at once after its sync, as under steady traffic.
TEST(UnsyncedFiles, ManyFilesAreSyncedEvenlyAndBeforeTheRoomEnds) {
  constexpr std::uint64_t kRoom = 16'000, kFiles = 1'500;
  UnsyncedFiles files;
  for (UnsyncedFiles::FileId id = 0; id < kFiles; ++id) files.add({id, 1, {}, 100});
  std::uint64_t synced = 0;
  Sequence last_batch = 0;
  for (Sequence head = 2; head < 10 * kRoom; ++head) {
    const std::vector<UnsyncedFiles::FileId> due = files.due(head, kRoom, {});
    ASSERT_LE(due.size(), UnsyncedFiles::kBatchFiles);
    if (!due.empty()) {
      ASSERT_GT(head - std::exchange(last_batch, head), 50u);
    }
    for (const UnsyncedFiles::FileId id : due) files.add({files.take(id).id, head, {}, 100});
    synced += due.size();
    ASSERT_LT(head - *files.oldest(), kRoom);
  }
  EXPECT_LT(synced, 10 * kFiles * 22 / 10);
}

TEST(UnsyncedFiles, ALargeFileIsDueAtOnceAndAQuietOneInTime) {
  UnsyncedFiles files;
  files.add({1, 1, {}, 100});
  files.add({2, 1, {}, UnsyncedFiles::kBatchBytes});
  EXPECT_EQ(files.due(2, 1'000, {}), std::vector<UnsyncedFiles::FileId>{2});
  files.take(2);
  EXPECT_TRUE(files.due(2, 1'000, {}).empty());
  EXPECT_LT(files.next_due(), Instant{30 * kSecond});
  EXPECT_EQ(files.due(2, 1'000, files.next_due()).size(), 1u);
}

}  // namespace
}  // namespace rq::storage::testing
