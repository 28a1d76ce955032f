// Writes the log of an imported Topic. Each message is a record of its own, because a record has one timestamp. All segments are
// sealed and the active one is empty, so the Broker opens the log without reading it or keeping its index in memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/slice.h"
#include "core/migration/job.h"
#include "core/storage/format/sidecar.h"

namespace rq::migration {

// The size of a log, from the lengths of its bodies. A sidecar can only be written in pieces if its count is known before.
struct LogPlan {
  void add(std::uint32_t body_bytes, std::uint64_t max_segment_bytes);

  std::vector<std::uint64_t> segments;  // the messages in each
  std::uint64_t messages = 0, bytes = 0, last_segment_bytes = 0;
  std::uint32_t largest_body = 0;
};

class LogWriter {
 public:
  LogWriter(Job& job, std::string topic, const LogPlan& plan);

  void add(std::int64_t timestamp_ns, const Slice& body);  // unless due()
  bool due() const;                                        // enough is pending, or a segment is complete
  void write();                                            // starts a step

 private:
  Job& job_;
  const std::string topic_;
  const LogPlan& plan_;
  storage::Position position_ = 1;  // of the next message, and the index of its record
  std::size_t segment_ = 0;
  storage::LogIndex base_ = 1;
  std::uint64_t left_ = 0, segment_bytes_ = 0;  // messages that the segment still gets, and its bytes that are written
  std::uint32_t segment_crc_ = 0;
  std::string pending_;
  std::optional<storage::SidecarPieces> sidecar_;
  std::vector<storage::MessageMeta> metas_;
};

}  // namespace rq::migration
