// Makes the compacted copy of a sealed segment and its sidecar, piece by piece, as temporary files beside the old ones.
//
// Messages keep their ids, positions and times. Those that followed each other in one record stay in one record, up to a bound
// that keeps the memory small. The records are numbered anew from the segment's first index, and carry kRecordCompacted.
#pragma once

#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/storage/format/sidecar.h"
#include "core/storage/write/script.h"

namespace rq::storage {

// The size of the copy, from the metadata of its messages in ascending order.
class CompactedSize {
 public:
  bool add(const MessageMeta& message);  // true if it begins a record

  std::uint64_t records = 0, messages = 0, bytes = 0;
  std::uint64_t largest = 0;  // the most bytes that one message less can save

 private:
  static constexpr std::uint64_t kRecordBytes = 256 << 10;  // A record ends once it has this much.

  MessageMeta last_;
  std::uint64_t record_bytes_ = 0;
};

class CompactedSegment {
 public:
  // `size` is that of exactly the messages that will be added.
  CompactedSegment(const std::string& segment_path, const std::string& sidecar_path, const SegmentInfo& old,
                   const CompactedSize& size, bool has_keys);

  void add(const MessageMeta& message, Slice body);
  bool complete() const { return added_.messages == messages_; }
  std::uint64_t pending_bytes() const { return pending_.size() + pieces_.pending_bytes(); }
  // Writes and syncs what is pending. Once complete(), that finishes both files.
  void add_steps(Script& script);
  const SegmentInfo& info() const { return info_; }

 private:
  void end_record();

  const std::string segment_path_, sidecar_path_;
  const std::uint64_t messages_;
  CompactedSize added_;
  MessageMeta first_;          // of the open record
  std::vector<Slice> bodies_;  // likewise
  std::string pending_;
  SidecarPieces pieces_;
  SegmentInfo info_;
  bool created_ = false;
};

}  // namespace rq::storage
