// Recognises the end of a log that a power loss left with its new length and without all of its bytes. ext4 may commit the length
// of a file before its data, and the missing sectors then read as zeros. A snapshot of a running Broker's volume looks the same.
//
// A bad entry begins an unwritten end only if all of this holds. Anything else is damage, and refuses the start.
//  - The last stop was not clean.
//  - The entry lies in the last kUnsyncedBytesMax of its file, and the journal has nothing for it or behind it.
//  - From its first byte, or from a sector boundary inside it, the rest of that sector is zero.
//  - No intact record behind it says that it had been durable. Without a journal, each of them must say that it had not.
// The frames of a WAL say neither. Cutting them costs redeliveries, but no message.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/io/file_read.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/record.h"
#include "core/storage/write/tail_sync.h"

namespace rq::storage {

inline constexpr std::uint64_t kUnsyncedBytesMax = kTailBytes + kRecordHeaderBytes + kPayloadBytesMax;

// What the end of a segment holds, from a record that a scan has refused.
struct SegmentEnd {
  bool zeroed = false;               // That record is not intact, and has a sector of zeros.
  std::uint32_t messages = 0;        // in that record, if its header still fits this place
  std::uint64_t intact_records = 0;  // behind it
  bool was_durable = false;          // One of those says so of the bad record.
  bool has_silent_record = false;    // One of those does not say what was durable.
  Position last_position = 0;        // the highest in those, or 0
};

struct UncleanStop {
  const JournalRuns& replayed;
  bool has_journal = false;

  bool may_be_unsynced(const std::string& path, std::uint64_t offset, std::uint64_t file_bytes) const;
  bool explains(const SegmentEnd& end) const;
};

// `rest` is the file from the entry's `offset` on.
bool has_unwritten_sector(ConstBuf rest, std::uint64_t offset, std::uint64_t entry_bytes);

// Finds a SegmentEnd in pieces of the file, without I/O and with constant memory.
class SegmentEndSearch {
 public:
  static constexpr std::uint64_t kSectorBytes = 512;

  // The bad record is at `offset`, and should have had this index.
  SegmentEndSearch(std::uint64_t offset, std::uint64_t file_bytes, LogIndex index)
      : offset_(offset), file_bytes_(file_bytes), index_(index), at_(offset) {}
  bool done() const { return at_ >= file_bytes_; }
  std::uint64_t wanted() const { return at_; }
  void take(ConstBuf piece);  // the file from wanted() on: at least a sector, or all that is left
  const SegmentEnd& found() const { return found_; }

 private:
  enum class Phase : std::uint8_t { bad_header, sectors, headers, payload };
  void look_at_sector(ConstBuf rest);
  void look_for_header(ConstBuf rest);
  void take_payload(ConstBuf rest);
  void take_intact_record();

  std::uint64_t offset_, file_bytes_;
  LogIndex index_;
  std::uint64_t at_;
  Phase phase_ = Phase::bad_header;
  SegmentEnd found_;
  std::uint64_t wasted_bytes_ = 0;  // of candidates that were not intact

  // The candidate.
  RecordHeader header_;
  std::uint64_t begin_ = 0, end_ = 0;
  std::uint32_t crc_ = 0;
  Position last_position_ = 0;
};

// Runs that search on a file. Polled as in file_read.h.
class SegmentEndRead {
 public:
  SegmentEndRead(std::string path, std::uint64_t offset, std::uint64_t file_bytes, LogIndex index)
      : path_(std::move(path)), file_bytes_(file_bytes), search_(offset, file_bytes, index) {}
  bool poll(io::DiskCall call);

  // After the end.
  const io::Error& error() const { return error_; }
  const SegmentEnd& found() const { return search_.found(); }  // with zeros for what could not be read

 private:
  enum class State : std::uint8_t { start, open, read, close } state_ = State::start;
  std::string path_;
  std::uint64_t file_bytes_;
  SegmentEndSearch search_;
  std::vector<std::byte> piece_;
  std::uint64_t piece_bytes_ = 1 << 20;
  io::FileId file_ = io::FileId::none;
  io::Error error_;
};

}  // namespace rq::storage
