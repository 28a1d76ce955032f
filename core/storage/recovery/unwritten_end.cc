#include "core/storage/recovery/unwritten_end.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace rq::storage {

bool UncleanStop::may_be_unsynced(const std::string& path, std::uint64_t offset, std::uint64_t file_bytes) const {
  if (offset >= file_bytes || file_bytes - offset > kUnsyncedBytesMax) return false;
  const auto run = replayed.find(path);
  return run == replayed.end() || run->second.end() <= offset;
}

bool UncleanStop::explains(const SegmentEnd& end) const {
  const bool contradicted = end.was_durable || (end.has_silent_record && !has_journal);
  return end.zeroed && !contradicted;
}

bool has_unwritten_sector(ConstBuf rest, std::uint64_t offset, std::uint64_t entry_bytes) {
  constexpr std::uint64_t kSectorBytes = SegmentEndSearch::kSectorBytes;
  for (std::uint64_t at = 0; at < std::min<std::uint64_t>(entry_bytes, rest.size());) {
    const std::uint64_t bytes = std::min<std::uint64_t>(kSectorBytes - (offset + at) % kSectorBytes, rest.size() - at);
    if (std::ranges::all_of(rest.subspan(at, bytes), [](std::byte each) { return each == std::byte{0}; })) return true;
    at += bytes;
  }
  return false;
}

void SegmentEndSearch::take(ConstBuf piece) {
  const std::uint64_t first = at_, end = first + piece.size();
  RQ_CHECK(end == file_bytes_ || (end < file_bytes_ && piece.size() >= kSectorBytes));
  while (!done() && at_ >= first && std::min(at_ + kSectorBytes, file_bytes_) <= end) {
    const ConstBuf rest = piece.subspan(at_ - first);
    switch (phase_) {
      case Phase::bad_header: {
        const bool has_length = scan_record_header(rest, file_bytes_ - at_, header_) == RecordScan::record;
        end_ = std::min(file_bytes_, at_ + (has_length ? header_.encoded_bytes() : kRecordHeaderBytes));
        phase_ = Phase::sectors;
        break;
      }
      case Phase::sectors:
        look_at_sector(rest);
        break;
      case Phase::headers:
        look_for_header(rest);
        break;
      case Phase::payload:
        take_payload(rest);
        break;
    }
  }
}

void SegmentEndSearch::look_at_sector(ConstBuf rest) {
  found_.zeroed = has_unwritten_sector(rest, at_, 1);
  at_ += kSectorBytes - at_ % kSectorBytes;
  if (!found_.zeroed && at_ < end_) return;
  at_ = offset_;
  phase_ = Phase::headers;
}

// No length can be trusted behind a bad record, so every magic number is a candidate.
void SegmentEndSearch::look_for_header(ConstBuf rest) {
  if (scan_record_header(rest, file_bytes_ - at_, header_) != RecordScan::record) {
    at_ += std::min(text_of(rest).find(kRecordMagic.front(), 1), rest.size());
    return;
  }
  const ConstBuf payload = rest.subspan(kRecordHeaderBytes);
  const bool has_messages = header_.kind == RecordKind::publish_batch && header_.encoded_bytes() >= batch_frame_bytes(1);
  last_position_ = has_messages ? load64(payload.data() + 4) + load32(payload.data()) - 1 : 0;
  if (has_messages && at_ == offset_ && header_.index == index_ &&
      batch_frame_bytes(load32(payload.data())) < header_.encoded_bytes())
    found_.messages = load32(payload.data());
  begin_ = at_;
  end_ = at_ + header_.encoded_bytes();
  crc_ = header_.header_crc;
  at_ += kRecordHeaderBytes;
  phase_ = Phase::payload;
  take_payload(payload);
}

void SegmentEndSearch::take_payload(ConstBuf rest) {
  rest = rest.first(std::min<std::uint64_t>(rest.size(), end_ - at_));
  crc_ = crc32c(rest, crc_);
  at_ += rest.size();
  if (at_ < end_) return;
  phase_ = Phase::headers;
  if (crc_ == header_.crc) return take_intact_record();
  at_ = begin_ + 1;
  // Real records do not overlap. A body that is full of headers would take quadratic time, so it counts as damage.
  constexpr std::uint64_t kPassesMax = 8;
  wasted_bytes_ += end_ - begin_;
  if (wasted_bytes_ / kPassesMax <= file_bytes_ - offset_) return;
  found_.zeroed = false;
  at_ = file_bytes_;
}

void SegmentEndSearch::take_intact_record() {
  if (begin_ == offset_) {  // It was refused for something that no power loss causes.
    found_.zeroed = false;
    return;
  }
  ++found_.intact_records;
  // A message body may hold a record of another log, which says nothing about this one.
  if (header_.index <= index_ || header_.index - index_ > (begin_ - offset_) / kRecordHeaderBytes) return;
  found_.last_position = std::max(found_.last_position, last_position_);
  const std::optional<std::uint64_t> unsynced = unsynced_before(header_.flags);
  if (!unsynced) found_.has_silent_record = true;
  if (unsynced && *unsynced < header_.index - index_) found_.was_durable = true;
}

bool SegmentEndRead::poll(io::DiskCall call) {
  constexpr std::uint64_t kReadBlockBytes = 4'096;
  switch (state_) {
    case State::start:
      state_ = State::open;
      call.disk.open(call.op, path_, io::OpenMode::read);
      return false;
    case State::open:
      error_ = call.op.error;
      if (error_) return true;
      file_ = call.op.file();
      break;
    case State::read:
      if (call.op.error || call.op.value != piece_.size()) {
        error_ = call.op.error ? call.op.error : io::Error{io::Errc::eof, 0, "read"};
        if (std::exchange(piece_bytes_, kReadBlockBytes) != kReadBlockBytes) break;  // It goes on block by block.
        std::ranges::fill(piece_, std::byte{0});
      }
      search_.take(piece_);
      break;
    case State::close:
      return true;
  }
  if (search_.done()) {
    state_ = State::close;
    call.disk.close(call.op, file_);
    return false;
  }
  state_ = State::read;
  piece_.resize(std::min(piece_bytes_, file_bytes_ - search_.wanted()));
  call.disk.read(call.op, file_, search_.wanted(), piece_);
  return false;
}

}  // namespace rq::storage
