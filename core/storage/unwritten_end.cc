#include "core/storage/unwritten_end.h"

#include <algorithm>
#include <span>

#include "core/storage/record.h"
#include "core/storage/tail_sync.h"

namespace rq::storage {

bool may_be_unwritten(const JournalRuns* runs, const std::string& path, std::uint64_t offset, std::uint64_t file_bytes) {
  if (runs == nullptr || offset >= file_bytes || file_bytes - offset > kTailBytes) return false;
  const auto run = runs->find(path);
  return run == runs->end() || run->second.end() <= offset;
}

bool has_unwritten_sector(ConstBuf rest, std::uint64_t offset, std::uint64_t entry_bytes) {
  constexpr std::uint64_t kSectorBytes = 512;
  for (std::uint64_t at = 0; at < std::min<std::uint64_t>(entry_bytes, rest.size());) {
    const std::uint64_t bytes = std::min<std::uint64_t>(kSectorBytes - (offset + at) % kSectorBytes, rest.size() - at);
    if (std::ranges::all_of(rest.subspan(at, bytes), [](std::byte each) { return each == std::byte{0}; })) return true;
    at += bytes;
  }
  return false;
}

void UnwrittenRecordCheck::begin(std::string path, std::uint64_t offset, std::uint64_t file_bytes) {
  *this = UnwrittenRecordCheck();
  path_ = std::move(path);
  offset_ = offset;
  rest_.resize(file_bytes - offset);
}

bool UnwrittenRecordCheck::poll(io::DiskCall call) {
  if (state_ == State::start) {
    state_ = State::open;
    call.disk.open(call.op, path_, io::OpenMode::read);
    return false;
  }
  if (state_ == State::close || (state_ == State::open && call.op.error)) return true;
  const bool failed = state_ == State::read && (call.op.error || call.op.value == 0);
  if (state_ == State::open) file_ = call.op.file();
  if (state_ == State::read && !failed) read_ += call.op.value;
  if (!failed && read_ < rest_.size()) {
    state_ = State::read;
    call.disk.read(call.op, file_, offset_ + read_, std::as_writable_bytes(std::span(rest_)).subspan(read_));
    return false;
  }
  RecordHeader header;
  const ConstBuf rest = bytes_of(rest_);
  const bool has_length = scan_record_header(rest.first(std::min<std::size_t>(kRecordHeaderBytes, rest.size())), rest.size(),
                                             header) == RecordScan::record;
  unwritten_ = !failed && has_unwritten_sector(rest, offset_, has_length ? header.encoded_bytes() : kRecordHeaderBytes);
  rest_ = {};
  state_ = State::close;
  call.disk.close(call.op, file_);
  return false;
}

}  // namespace rq::storage
