// Reads a Topic's unique IDs without changing anything: first its log of IDs, and then the noop records that the scan of the
// active segment comes by. Polled as in file_read.h.
//
//  I1 A noop record counts only if its own publish follows it whole.
//  I2 No ID names a job that was lost, or a repeat would be told that the job is stored.
//  I3 A replacement counts only if the Topic has a message with its position and its id. So it never cancels another job.
//  I4 A torn or unwritten end of the log is cut, also after a clean stop, because that may have been the stop of an older
//     release.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <string>
#include <vector>

#include "core/io/file_read.h"
#include "core/storage/format/image.h"

namespace rq::storage {

std::string unique_log_name();  // in the directory of the Channels

class UniqueLoad {
 public:
  void begin(const std::string& channels_dir, std::uint64_t file_bytes);  // only if there is a log
  bool poll(io::DiskCall call);

  // After the end.
  const std::optional<Fault>& fault() const { return fault_; }  // With an offset and no errc, the frames before it are intact.
  std::optional<std::uint64_t> good_bytes() const { return path_.empty() ? std::nullopt : std::optional(good_bytes_); }
  bool needs_cut() const { return good_bytes_ < file_bytes_; }

  // Then every stored message, and the records of the active segment.
  void on_message(const MessageMeta& message);
  void begin_active_segment();  // It may be scanned twice.
  void on_noop(ConstBuf piece) { payload_ += text_of(piece); }
  void on_record(MessageId first_id);  // which is intact; 0 if it has no messages

  // Completes an image that has its cancellations. Returns the frames that the log lacks.
  std::string take(TopicImage& image, const PositionSet& lost);

 private:
  enum class State : std::uint8_t { start, open, read, close };
  void decode_log();
  void apply_frame();

  State state_ = State::start;
  std::string path_;
  std::uint64_t file_bytes_ = 0, good_bytes_ = 0;
  io::FileId file_ = io::FileId::none;
  std::string unread_;       // the file from `good_bytes_` on, as far as it has been read or is being read
  std::size_t reading_ = 0;  // So many bytes at its end are being read.
  bool ended_ = false;
  std::optional<Fault> fault_;

  UniqueFrame frame_;
  UniqueTable table_;
  MessageId through_ = 0;
  boost::unordered_flat_map<MessageId, Position> claims_;  // the replacements in the log, until their messages come by
  std::vector<UniqueEntry> replaced_;
  std::string payload_, noop_;  // of the record that is being scanned, and of the one before it
  std::string unsaved_;         // the frames of the noop records that count and that the log lacks
};

}  // namespace rq::storage
