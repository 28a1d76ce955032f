#include "core/migration/log_writer.h"

#include <algorithm>
#include <utility>

#include "core/storage/format/record.h"

namespace rq::migration {

void LogPlan::add(std::uint32_t body_bytes, std::uint64_t max_segment_bytes) {
  constexpr std::uint64_t kSegmentMessagesMax = 1 << 20;
  static_assert(storage::sidecar_bytes(kSegmentMessagesMax, kSegmentMessagesMax) <= storage::kSidecarBytesMax);
  const std::uint64_t record_bytes = storage::batch_frame_bytes(1) + body_bytes;
  if (segments.empty() || last_segment_bytes + record_bytes > max_segment_bytes || segments.back() == kSegmentMessagesMax) {
    segments.push_back(0);
    last_segment_bytes = 0;
    bytes += storage::sidecar_bytes(0, 0);
  }
  ++segments.back();
  ++messages;
  last_segment_bytes += record_bytes;
  bytes += record_bytes + storage::kLocationBytes + storage::kMetadataEntryBytes;
  largest_body = std::max(largest_body, body_bytes);
}

LogWriter::LogWriter(Job& job, std::string topic, const LogPlan& plan) : job_(job), topic_(std::move(topic)), plan_(plan) {}

void LogWriter::add(std::int64_t timestamp_ns, const Slice& body) {
  if (!sidecar_) {
    left_ = plan_.segments.at(segment_++);
    sidecar_.emplace(left_, left_, false);
    base_ = position_;
    segment_bytes_ = segment_crc_ = 0;
  }
  const storage::MessageId id = job_.options.node_id << 48 | job_.next_sequence();
  ++job_.tally.messages;
  const std::uint64_t offset = segment_bytes_ + pending_.size();
  metas_.clear();
  const storage::EncodedBatch encoded = storage::put_batch_frame(
      pending_, {position_, timestamp_ns, id, timestamp_ns / kMillisecond, position_}, {&body, 1}, offset, &metas_);
  put_bytes(pending_, body.bytes());
  sidecar_->add_record({position_++, offset, encoded.encoded_bytes});
  sidecar_->add_message(metas_.front());
  --left_;
}

bool LogWriter::due() const {
  return sidecar_ && (left_ == 0 || pending_.size() + sidecar_->pending_bytes() >= job_.options.bounds.write_bytes);
}

void LogWriter::write() {
  const std::string index = job_.target.sidecar(topic_, base_);
  storage::Script& script = job_.disk.new_script();
  const bool first = segment_bytes_ == 0, last = left_ == 0;
  job_.tally.written_bytes += pending_.size() + sidecar_->pending_bytes();
  segment_crc_ = crc32c(bytes_of(pending_), segment_crc_);
  segment_bytes_ += pending_.size();
  script.append_to(job_.target.segment(topic_, base_), std::exchange(pending_, {}));
  std::uint64_t at = 0;
  if (first && last) {  // One sync instead of four, which counts with many small Topics.
    std::string pieces;
    for (std::string piece; sidecar_->take(at, piece);) pieces += piece;
    script.write_new(index, sidecar_->header(segment_bytes_, segment_crc_) + pieces);
  } else {
    if (first) script.write_new(index, {});
    for (std::string piece; sidecar_->take(at, piece);) script.write_at(index, at, piece);
    if (last) script.write_at(index, 0, sidecar_->header(segment_bytes_, segment_crc_));
  }
  if (last) sidecar_.reset();
  script.start();
}

}  // namespace rq::migration
