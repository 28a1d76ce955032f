// The journal's file: two copies of a header, then a ring of groups. All of it is made of blocks of 4 KiB.
//
//   header     | 0 magic "RQJ7" | 4 epoch u64 | 12 blocks of the ring u64 | 20 start u64 | 28 CRC-32C of bytes 0..27 u32 | zeros
//   group      | 0 magic "RQG7" | 4 epoch u64 | 12 sequence number u64 | 20 durable u64 | 28 length of the entries u32
//              | 32 CRC-32C of bytes 0..31 and of the entries u32 | 36 entries | zeros up to the end of the block
//   append     | 0 tag 1 | 1 path length u16 | 3 path | offset in the file u64 | length u32 | bytes |
//   retirement | 0 tag 2 | 1 path length u16 | 3 path |
//
// A sequence number counts the blocks of an epoch from 1, and block n lies at (n - 1) modulo the size of the ring. Replay begins
// at `start`. A group's `durable` says that every block below that number was durable when the group was written.
//
// Every block of a group but the first begins with a zero byte that is not part of the entries. A message body therefore never
// stands at the start of a block, and cannot pass for a group.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/storage/format/types.h"

namespace rq::storage {

using Sequence = std::uint64_t;

inline constexpr std::uint64_t kJournalBlockBytes = 4'096;
inline constexpr std::uint64_t kJournalHeaderCopies = 2;
inline constexpr std::uint64_t kJournalGroupBlocksMax = 256;
inline constexpr std::uint64_t kJournalBytesMin = 64 << 10, kJournalBytesMax = 1 << 30;

struct JournalHeader {
  std::uint64_t epoch = 1;
  std::uint64_t blocks = 0;
  Sequence start = 1;

  static JournalHeader of_new_file(std::uint64_t bytes) { return {.blocks = bytes / kJournalBlockBytes - kJournalHeaderCopies}; }
  JournalHeader next_epoch() const { return {.epoch = epoch + 1, .blocks = blocks}; }
  std::uint64_t file_bytes() const { return (kJournalHeaderCopies + blocks) * kJournalBlockBytes; }
  std::uint64_t offset_of(Sequence block) const { return (kJournalHeaderCopies + (block - 1) % blocks) * kJournalBlockBytes; }
  bool operator==(const JournalHeader&) const = default;
};
std::string encode_journal_header(const JournalHeader& header);  // one block
// The newer of the valid copies in the first two blocks of a file of that length.
std::optional<JournalHeader> decode_journal_header(ConstBuf head, std::uint64_t file_bytes);

// Builds one group after the other in the same memory. Paths are relative to the data directory.
class JournalGroup {
 public:
  static std::uint64_t entry_bytes(std::string_view path, std::uint64_t bytes) { return 15 + path.size() + bytes; }  // at most
  static std::uint64_t blocks_for(std::uint64_t entry_bytes);

  void begin();
  void add_append(std::string_view path, std::uint64_t offset, std::uint32_t bytes);  // add_bytes() brings them
  void add_bytes(ConstBuf bytes);
  void add_retirement(std::string_view path);
  ConstBuf finish(std::uint64_t epoch, Sequence sequence, Sequence durable);  // whole blocks

 private:
  void add_path(std::uint8_t tag, std::string_view path);

  std::string blocks_;
  std::uint32_t length_ = 0, crc_ = 0;  // of the entries
};

// What a replay has to write. The entries of a file follow each other, except where the file was synced in between, which makes
// the earlier ones needless. So each file has one run.
struct JournalRun {
  // The bytes stay in the journal. An extent is what one of its blocks has of one entry.
  struct Extent {
    std::uint32_t end;  // in the run; the extent may begin before the end of the one before
    std::uint32_t bytes;
    std::uint32_t at;   // in the journal's file
    std::uint32_t crc;  // After a failed fsync, a second read need not give what the first one gave.
  };
  std::uint64_t offset = 0;
  std::vector<Extent> extents = {};

  std::uint64_t bytes() const { return extents.empty() ? 0 : extents.back().end; }
  std::uint64_t end() const { return offset + bytes(); }
  void extend(const JournalRun& other);  // by what `other` has behind end(), which must leave no hole
};
using JournalRuns = std::map<std::string, JournalRun, std::less<>>;  // by path

struct JournalContent {
  JournalRuns runs;
  // A group that had been durable is bad; `file` is empty. The runs then come from the good groups on both sides of it.
  std::optional<Fault> fault;
  JournalRuns interrupted;  // runs that the damage may have separated from the next one of their file
};

// Reads one lap of the ring from its start, and holds one group at a time. Groups that were still being written when the Broker
// ended may be there in any order, and none of them was acknowledged. So the search goes on behind the first bad block, but only
// to find out whether that block had been durable.
class JournalReader {
 public:
  explicit JournalReader(const JournalHeader& header) : header_(header), next_(header.start) {}

  // The part of the file that comes next. It has no bytes when the lap is complete.
  std::uint64_t wanted_offset() const { return header_.offset_of(next_); }
  std::uint64_t wanted_bytes() const;
  void take(ConstBuf blocks);  // whole blocks from its beginning
  JournalContent& content() { return content_; }

 private:
  struct Group {
    Sequence first, end, durable;
    std::uint32_t length, head_crc, crc;
  };
  void take_block(ConstBuf block);
  void begin_group(ConstBuf block);
  void end_group();
  bool take_entries();
  void add(const std::string& path, std::uint64_t offset, ConstBuf bytes);
  void fail(Sequence at, const char* what);

  JournalHeader header_;
  Sequence next_;
  std::optional<Sequence> bad_;
  Group group_{};  // It is being read while next_ is below its end.
  std::string entries_;
  JournalContent content_;
};

// For a journal that is in memory as a whole.
JournalContent read_journal(ConstBuf file, const JournalHeader& header);
std::string bytes_of_run(ConstBuf file, const JournalRun& run);

}  // namespace rq::storage
