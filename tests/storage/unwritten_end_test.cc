// What a start does with zeros in an active segment or a WAL, at every feature level.
#include "core/storage/recovery/unwritten_end.h"

#include <rapidcheck/gtest.h>

#include "tests/storage/directory.h"

namespace rq::storage::testing {
namespace {

void add_padded(Log& log, std::uint16_t flags, std::size_t bytes = 2'000) {
  const LogIndex index = log.segment.records.size() + 1;
  log.add({index, examples::kTime, examples::kFirstId + index, examples::kTimeMs, index, flags},
          {"order" + std::string(bytes, '\0')});
}

void put_level(Machine& machine, std::uint32_t level) {
  put_root(machine);
  put_manifest(machine, events_manifest(1));
  put_channel(machine, workers());
  machine.options.feature_level = level;
  machine.options.journal_bytes = kJournalBytesMin;
  RQ_CHECK(machine.open().ok());
}

class UnwrittenEnd : public ::testing::TestWithParam<std::uint32_t> {
 protected:
  void SetUp() override {
    put_level(machine, GetParam());
    add_padded(log, flags_of_unsynced(0));
    good_bytes = log.bytes.size();
  }
  // A bit of the second record is flipped, and the third has these flags.
  void put_flipped_before(std::uint16_t flags) {
    add_padded(log, flags_of_unsynced(0));
    add_padded(log, flags);
    log.bytes[good_bytes + 100] ^= 1;
    machine.put(kSegment1, log.bytes);
  }
  Machine machine;
  Log log;
  std::size_t good_bytes = 0;
};

TEST_P(UnwrittenEnd, ZerosInPlaceOfALargeAppendAreCut) {
  machine.put(kSegment1, log.bytes + std::string(17 << 20, '\0'));
  machine.put(kWal, frame(finish(1)) + std::string(290, '\0'));
  const std::vector<std::string> files = machine.disk.files();
  ASSERT_TRUE(machine.open().ok());
  EXPECT_TRUE(machine.disk.durable_content(kSegment1) == log.bytes);
  EXPECT_EQ(machine.disk.durable_content(kWal), frame(finish(1)));
  EXPECT_EQ(machine.disk.files(), files);
}

TEST_P(UnwrittenEnd, AZeroedSectorMayBeginAtAnyByteOfAFrame) {
  std::string wal;
  while (wal.size() < 512 * frame(finish(1)).size()) wal += frame(finish(1));
  for (std::size_t at = 0; at < wal.size(); at += 512) {
    machine.put(kWal, std::string(wal).replace(at, 512, 512, '\0'));
    EXPECT_TRUE(machine.open().ok()) << at;
  }
}

TEST_P(UnwrittenEnd, AfterACleanStopEveryTryIsRefused) {
  machine.put(kPaths.lock(), lock_content(1, true));
  machine.put(kSegment1, log.bytes + std::string(290, '\0'));
  for (int start = 0; start < 2; ++start) expect_refused(machine, kPaths.relative(kSegment1), good_bytes);
}

TEST_P(UnwrittenEnd, ALaterRecordShowsThatTheBadOneWasDurable) {
  put_flipped_before(flags_of_unsynced(0));
  expect_refused(machine, kPaths.relative(kSegment1), good_bytes);
}

TEST_P(UnwrittenEnd, ALaterRecordOfAnOlderVersionRefusesOnlyWithoutAJournal) {
  put_flipped_before(0);
  EXPECT_EQ(machine.open().ok(), GetParam() == 3);
}

TEST_P(UnwrittenEnd, ALastRecordWithAFlippedBitIsNotDestroyed) {
  log.bytes[100] ^= 1;
  machine.put(kSegment1, log.bytes);
  ASSERT_TRUE(machine.open().ok());
  EXPECT_EQ(machine.disk.durable_content(kSegment1 + ".end.salvage-0"), log.bytes);
}

TEST_P(UnwrittenEnd, AnIntactRecordInTheWrongPlaceIsDamage) {
  machine.put(kSegment1, log.bytes + log.bytes);
  expect_refused(machine, kPaths.relative(kSegment1), good_bytes);
}

TEST_P(UnwrittenEnd, IntactEntriesAreSavedBeforeTheCutWheneverThePowerGoesAgain) {
  put_flipped_before(flags_of_unsynced(1));
  const std::string wal = std::string(512, '\0') + frame(finish(1));
  machine.put(kWal, wal);
  for (std::int64_t us = 0; us < 30'000; us += 100) {
    machine.begin(us * kMicrosecond);
    machine.disk.power_loss();
  }
  ASSERT_TRUE(machine.open().ok());
  EXPECT_EQ(machine.content(kSegment1).size(), good_bytes);
  EXPECT_EQ(machine.disk.durable_content(kSegment1 + ".end.salvage-" + std::to_string(good_bytes)), log.bytes.substr(good_bytes));
  EXPECT_EQ(machine.disk.durable_content(kWal + ".end.salvage-0"), wal);
}

INSTANTIATE_TEST_SUITE_P(Levels, UnwrittenEnd, ::testing::Values(1, 2, 3));

RC_GTEST_PROP(UnwrittenEndProperties, AnyZeroedSectorsOfUnsyncedRecordsLeaveTheDurableOnes, ()) {
  Machine machine;
  put_level(machine, *rc::gen::element(1u, 2u, 3u));
  Log log;
  std::size_t durable_records = 0, durable_bytes = 0;
  for (const bool synced : *rc::gen::container<std::vector<bool>>(12, rc::gen::element(true, false, false, false))) {
    add_padded(log, flags_of_unsynced(log.segment.records.size() - durable_records), *rc::gen::element(0, 300, 435, 1'500));
    if (!synced) continue;
    durable_records = log.segment.records.size();
    durable_bytes = log.bytes.size();
  }
  for (std::size_t at = durable_bytes, bytes = 0; at < log.bytes.size(); at += bytes) {
    bytes = std::min(512 - at % 512, log.bytes.size() - at);
    if (*rc::gen::arbitrary<bool>()) log.bytes.replace(at, bytes, bytes, '\0');
  }
  machine.put(kSegment1, log.bytes);
  const Opened opened = machine.open();
  RC_ASSERT(opened.ok());
  RC_ASSERT(opened.topic("events").active.records.size() >= durable_records);
}

TEST(RecordFlags, ACountThatDoesNotFitNeverShowsARecordAsDurable) {
  EXPECT_EQ(unsynced_before(kRecordCompacted), std::nullopt);
  EXPECT_EQ(unsynced_before(flags_of_unsynced(32'765)), 32'765u);
  EXPECT_EQ(unsynced_before(flags_of_unsynced(1'000'000)), UINT64_MAX);
  EXPECT_EQ(flags_of_unsynced(1'000'000) & kRecordCompacted, 0);
}

}  // namespace
}  // namespace rq::storage::testing
