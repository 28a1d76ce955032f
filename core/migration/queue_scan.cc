#include "core/migration/queue_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::migration {

Pull QueueScan::next(Entry& out) {
  for (; file_ < topic_.files.size(); ++file_, begun_ = false) {
    const UnreadFile& file = topic_.files[file_];
    if (!std::exchange(begun_, true)) {
      at_ = buffer_at_ = file.from;
      buffer_.clear();
    }
    if (const Pull pulled = next_in(file, out); pulled != Pull::end) return pulled;
  }
  return Pull::end;
}

Pull QueueScan::next_in(const UnreadFile& file, Entry& out) {
  while (at_ < file.bytes) {
    const std::uint64_t left = file.bytes - at_;
    if (at_ + std::min<std::uint64_t>(left, kNsqdHeaderBytes) > buffer_at_ + buffer_.size()) {
      buffer_at_ = at_;
      buffer_.resize(std::min(left, std::max<std::uint64_t>(job_.options.bounds.read_bytes, kNsqdHeaderBytes)));
      job_.disk.read(job_.nsqd_file(file.name), at_, writable(buffer_));
      return Pull::wait;
    }
    NsqdRecord record;
    if (const char* defect = decode_nsqd_record(bytes_of(buffer_).subspan(at_ - buffer_at_), left, record)) {
      give_up(file, defect);
      return Pull::end;
    }
    if (doubtful_) break;
    const std::uint64_t body_at = at_ + kNsqdHeaderBytes;
    out = {record.timestamp_ns, record.id, record.body_bytes, file_, body_at << Entry::kAttemptsBits | record.attempts};
    advance_to(body_at + record.body_bytes);
    if (record.body_bytes <= job_.options.max_message_bytes) return Pull::item;
    doubtful_ = out;
  }
  if (!doubtful_) return Pull::end;
  out = *doubtful_;
  doubtful_.reset();
  return Pull::item;
}

void QueueScan::give_up(const UnreadFile& file, const char* defect) {
  std::uint64_t offset = at_;
  if (doubtful_) {
    offset = doubtful_->body_offset() - kNsqdHeaderBytes;
    defect = "the record is above the limit for messages, and no record follows it";
    doubtful_.reset();
  }
  job_.tell({file.name, offset, fmt::format("{}; the last {} bytes of the file are left out", defect, file.bytes - offset)});
  advance_to(file.bytes);
}

void QueueScan::advance_to(std::uint64_t at) { job_.tally.scanned_bytes += at - std::exchange(at_, at); }

}  // namespace rq::migration
