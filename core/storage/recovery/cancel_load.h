// Reads a Topic's log of cancellations without changing it, and compares it with the stored messages. Polled as in file_read.h.
//
//  I1 A record counts only if the Topic has a message with its position and its id. So one that has outlived its message, while
//     an older release ran or in a salvage, hides no other.
//  I2 A torn or unwritten end is cut, also after a clean stop, because that may have been the stop of an older release.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/io/file_read.h"
#include "core/storage/format/cancel_records.h"

namespace rq::storage {

std::string cancel_log_name();  // in the directory of the Channels

class CancelLoad {
 public:
  void begin(const std::string& channels_dir);
  bool poll(io::DiskCall call);

  // After the end.
  const std::string& path() const { return path_; }
  const std::optional<Fault>& fault() const { return fault_; }  // With an offset, the frames before it are intact.
  std::uint64_t good_bytes() const { return good_bytes_; }
  std::uint64_t file_bytes() const { return file_.file_bytes(); }
  bool end_may_have_frames() const { return end_may_have_frames_; }

  // Then every stored message. They ascend, except where a file is read again.
  void on_message(const MessageMeta& message);
  Cancellations take(const std::vector<Range>& absent, Position next_position);  // A torn record may have shown messages too.

 private:
  struct Claim {
    CancelledRun run;
    CancelledSet* set;  // in found_
  };
  void decode(ConstBuf rest);

  std::string path_;
  io::FileRead file_;
  std::optional<Fault> fault_;
  std::uint64_t good_bytes_ = 0;
  bool end_may_have_frames_ = false;
  std::vector<Claim> claims_;  // by their first position
  std::size_t next_claim_ = 0;
  std::vector<Claim> open_;  // They cover the latest message.
  Position latest_ = 0;
  Cancellations found_;
};

}  // namespace rq::storage
