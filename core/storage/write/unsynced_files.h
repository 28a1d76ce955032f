// The files whose newest bytes are durable only in the journal, and the pace at which they are synced in the background.
//
// Each batch costs the device a commit of the file system's metadata, while many files or bytes at once delay the journal's
// writes. So the files go oldest first, in small batches, spread evenly over what the oldest one has left of the journal's room
// or of kAgeMaxNs. In a steady state every file is then synced once in about half a lap.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/storage/format/journal_format.h"

namespace rq::storage {

class UnsyncedFiles {
 public:
  using FileId = std::uint32_t;  // small numbers
  static constexpr std::size_t kBatchFiles = 24, kHurriedBatchFiles = 128;
  static constexpr std::uint64_t kBatchBytes = 512 << 10;  // A file that has this much is due at once.
  // Half of this is less than the 30 s after which Linux writes back all old pages in one burst.
  static constexpr std::int64_t kAgeMaxNs = 50 * kSecond;

  struct File {
    FileId id = 0;
    Sequence since = 0;  // the group of its oldest entry; 0: it has none
    Instant at{};
    std::uint64_t bytes = 0;
  };
  void add(const File& entry);  // A file that is there already keeps its place.
  File take(FileId id);
  bool contains(FileId id) const { return id < files_.size() && files_[id].since != 0; }
  std::size_t size() const { return order_.size(); }
  std::uint64_t bytes() const { return bytes_; }
  std::optional<Sequence> oldest() const { return order_.empty() ? std::nullopt : std::optional(order_.begin()->first); }

  // The files to sync now. No entry should get further than `room` blocks behind `head`; a room of 0 turns pacing off.
  std::vector<FileId> due(Sequence head, std::uint64_t room, Instant now);
  Instant next_due() const;  // if the head stands still

 private:
  std::vector<File> files_;  // by id
  std::set<std::pair<Sequence, FileId>> order_;
  std::set<FileId> large_;
  std::uint64_t bytes_ = 0;
  Sequence last_head_ = 0;  // at the last paced batch
  Instant last_at_{};
};

}  // namespace rq::storage
