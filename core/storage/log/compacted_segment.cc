#include "core/storage/log/compacted_segment.h"

#include <algorithm>
#include <utility>

#include "core/storage/format/paths.h"
#include "core/storage/format/record.h"

namespace rq::storage {

bool CompactedSize::add(const MessageMeta& message) {
  const bool begins = messages == 0 || message.position != last_.position + 1 || message.log_index != last_.log_index ||
                      record_bytes_ >= kRecordBytes;
  const std::uint64_t added = (begins ? batch_frame_bytes(1) : kBatchItemBytes) + message.body_bytes;
  record_bytes_ = (begins ? 0 : record_bytes_) + added;
  records += begins ? 1 : 0;
  ++messages;
  bytes += added;
  largest = std::max(largest, batch_frame_bytes(1) + message.body_bytes);
  last_ = message;
  return begins;
}

CompactedSegment::CompactedSegment(const std::string& segment_path, const std::string& sidecar_path, const SegmentInfo& old,
                                   const CompactedSize& size, bool has_keys)
    : segment_path_(temporary_of(segment_path)),
      sidecar_path_(temporary_of(sidecar_path)),
      messages_(size.messages),
      pieces_(size.records, size.messages, has_keys) {
  info_.base = old.base;
  info_.first_index = old.first_index;
}

void CompactedSegment::add(const MessageMeta& message, Slice body) {
  if (added_.add(message)) {
    end_record();
    first_ = message;
  }
  bodies_.push_back(std::move(body));
  if (!complete()) return;
  end_record();
  info_.end_messages();
}

void CompactedSegment::end_record() {
  if (bodies_.empty()) return;
  const BatchFields fields{info_.first_index + info_.record_count++,
                           first_.timestamp_ns,
                           first_.id,
                           first_.available_at_ms,
                           first_.position,
                           kRecordCompacted};
  std::string frame;
  std::vector<MessageMeta> metas;
  const EncodedBatch encoded = put_batch_frame(frame, fields, bodies_, info_.bytes, &metas);
  std::vector<ConstBuf> parts;
  add_batch_pieces(parts, bytes_of(frame), bodies_);
  for (const ConstBuf part : parts) put_bytes(pending_, part);
  bodies_.clear();
  pieces_.add_record({fields.index, info_.bytes, encoded.encoded_bytes});
  for (const MessageMeta& meta : metas) {
    pieces_.add_message(meta);
    info_.add_message(meta);
  }
  info_.crc = crc32c_combine(info_.crc, encoded.crc, encoded.encoded_bytes);
  info_.bytes += encoded.encoded_bytes;
}

void CompactedSegment::add_steps(Script& script) {
  if (std::exchange(created_, true)) {
    script.append_to(segment_path_, std::exchange(pending_, {}));
  } else {
    script.write_new(segment_path_, std::exchange(pending_, {}));
    script.write_new(sidecar_path_, {});
  }
  std::uint64_t at = 0;
  for (std::string piece; pieces_.take(at, piece);) script.write_at(sidecar_path_, at, piece);
  if (complete()) script.write_at(sidecar_path_, 0, pieces_.header(info_.bytes, info_.crc));
}

}  // namespace rq::storage
