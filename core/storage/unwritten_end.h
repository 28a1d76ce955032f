// Recognises the end of a log that a power loss left with its new length and without its bytes. ext4 may commit the length of a
// file before its data, and the missing sectors then read as zeros. At feature level 3 that is ordinary, because segments and
// WALs are synced late. The replay fills in what was acknowledged, and this finds what is left behind it.
//
// A bad entry counts as unwritten only if all of this holds. Anything else is damage, and refuses the start.
//  - The directory has a journal, and its last stop was not clean.
//  - The entry lies in the last kTailBytes of its file, and the journal has nothing for it or behind it.
//  - From its first byte, or from a sector boundary inside it, the rest of that sector is zero.
#pragma once

#include <cstdint>
#include <string>

#include "core/io/file_read.h"
#include "core/storage/journal_format.h"

namespace rq::storage {

// `runs` is null unless the first condition holds.
bool may_be_unwritten(const JournalRuns* runs, const std::string& path, std::uint64_t offset, std::uint64_t file_bytes);
// `rest` is the file from the entry's `offset` on.
bool has_unwritten_sector(ConstBuf rest, std::uint64_t offset, std::uint64_t entry_bytes);

// Reads the end of a segment, and judges the record at its start. Polled as in file_read.h.
class UnwrittenRecordCheck {
 public:
  void begin(std::string path, std::uint64_t offset, std::uint64_t file_bytes);
  bool poll(io::DiskCall call);
  bool unwritten() const { return unwritten_; }  // false if it could not be read

 private:
  enum class State : std::uint8_t { start, open, read, close } state_ = State::start;
  std::string path_, rest_;
  std::uint64_t offset_ = 0, read_ = 0;
  io::FileId file_ = io::FileId::none;
  bool unwritten_ = false;
};

}  // namespace rq::storage
