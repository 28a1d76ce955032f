// The set of cancelled messages, and its frames.
#include "core/storage/format/cancel_records.h"

#include <gtest/gtest.h>

#include "core/base/hex.h"
#include "core/base/random.h"
#include "core/storage/format/paths.h"
#include "core/storage/recovery/damage.h"

namespace rq::storage {
namespace {

TEST(CancelledSet, BehavesLikeAMapOfPositionsToIds) {
  constexpr Position kPositions = 3 * CancelledSet::kBlockPositions;
  const auto id_of = [](Position position) { return 500 + position + position / 50; };
  Random random(1);
  CancelledSet set;
  std::map<Position, MessageId> model;
  for (int step = 0; step < 6'000; ++step) {
    const Position position = 1 + random.below(kPositions);
    if (random.chance(20)) {
      const Position last = position + random.below(random.chance(100) ? 1'500 : 10);
      set.erase({position, last});
      model.erase(model.lower_bound(position), model.upper_bound(last));
    } else {
      set.insert(position, id_of(position));
      model.emplace(position, id_of(position));
    }
    const Position from = 1 + random.below(kPositions);
    const auto next = model.lower_bound(from);
    const std::optional<CancelledRun> run = set.run_from(from);
    ASSERT_EQ(run.has_value(), next != model.end());
    ASSERT_TRUE(!run || (run->positions.first == next->first && run->first_id == next->second));
  }
  set.check_invariants();
  std::map<Position, MessageId> listed;
  set.for_each_run(1, [&](const CancelledRun& run) {
    for (Position at = run.positions.first; at <= run.positions.last; ++at) listed[at] = run.id_at(at);
  });
  EXPECT_EQ(listed, model);
}

TEST(CancelledSet, MessagesThatFollowEachOtherTakeOneRunInEachBlock) {
  CancelledSet set;
  for (const Position first : {1u, 2u})
    for (Position position = first; position < 10 * CancelledSet::kBlockPositions; position += 2)
      set.insert(position, position + 9);
  EXPECT_EQ(set.run_count(), 10u);
}

TEST(CancelRecords, AFrameHasItsGoldenBytes) {
  std::string file;
  put_cancel_frames(file, {"c", true, {{{2, 4}, 0x0001000000000009}}});
  EXPECT_EQ(file.substr(0, 8), std::string("RCX7\0\0\0\x17", 8));
  EXPECT_EQ(to_hex(file.substr(kFrameHeaderBytes)), "0101630000000000000002000100000000000900000003");
  CancelFrame frame;
  std::uint32_t bytes = 0;
  ASSERT_EQ(read_cancel_frame(bytes_of(file), frame, bytes), WalRead::command);
  EXPECT_TRUE(bytes == file.size() && frame.channel == "c" && frame.too_late);
  EXPECT_EQ(frame.runs, (std::vector<CancelledRun>{{{2, 4}, 0x0001000000000009}}));
  for (std::size_t cut = 1; cut < file.size(); ++cut)
    EXPECT_EQ(read_cancel_frame(bytes_of(file).first(cut), frame, bytes), WalRead::torn) << cut;
  for (std::size_t at = 0; at < file.size(); ++at) {
    std::string damaged = file + file;
    damaged[at] ^= 0x40;
    EXPECT_GT(read_cancel_frame(bytes_of(damaged), frame, bytes), WalRead::torn) << at;
  }
}

TEST(CancelRecords, TheJournalTakesTheLogAndNobodyTakesItForALostChannel) {
  const DataPaths paths("data");
  const std::string path = paths.wal("t", kCancelLogChannel);
  EXPECT_TRUE(is_log_path(paths.relative(path)));
  io::DirEntry entry;
  entry.name = last_part(path);
  entry.bytes = 100;
  EXPECT_TRUE(wals_without_checkpoint(std::span(&entry, 1)).lost.empty());
}

}  // namespace
}  // namespace rq::storage
