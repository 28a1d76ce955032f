#include "core/storage/recovery/replayed_disk.h"

#include <algorithm>

#include "core/base/crc32c.h"

namespace rq::storage {

const JournalRun* ReplayedDisk::run_of(std::string_view path) const {
  const auto found = runs_.find(path);
  return found == runs_.end() ? nullptr : &found->second;
}

void ReplayedDisk::intercept(io::Op& op, Correction correction) {
  correction_ = correction;
  done_ = op.done;
  self_ = op.self;
  io::bind<&ReplayedDisk::on_done>(op, this);
}

void ReplayedDisk::on_done(io::Op& op) {
  op.done = done_;
  op.self = self_;
  (this->*correction_)(op);
  if (!op.in_flight) op.done(op);
}

void ReplayedDisk::open(io::Op& op, std::string_view path, io::OpenMode mode) {
  RQ_CHECK(mode == io::OpenMode::read);
  open_ = run_of(path);
  disk_.open(op, path, mode);
}

void ReplayedDisk::read(io::Op& op, io::FileId file, std::uint64_t at, MutBuf into) {
  at_ = at;
  into_ = into;
  next_ = open_ != nullptr ? std::max(at, open_->offset) : 0;
  end_ = open_ != nullptr ? std::min(at + into.size(), open_->end()) : 0;
  if (next_ >= end_) return disk_.read(op, file, at, into);
  bytes_read_ = end_ - at;
  if (end_ - next_ == into.size()) return open_journal(op);
  intercept(op, &ReplayedDisk::correct_read);
  disk_.read(op, file, at, into);
}

// A run never begins behind the end of its file, so the two leave no hole.
void ReplayedDisk::correct_read(io::Op& op) {
  if (op.error && op.error.code != io::Errc::eof) return;
  bytes_read_ = std::max(bytes_read_, op.value);
  open_journal(op);
}

void ReplayedDisk::open_journal(io::Op& op) {
  error_ = {};
  intercept(op, &ReplayedDisk::on_journal_open);
  disk_.open(op, journal_path_, io::OpenMode::read);
}

void ReplayedDisk::on_journal_open(io::Op& op) {
  if (op.error) {
    op.error = {op.error.code, op.error.os, "open of the journal for its bytes"};
    return;
  }
  journal_ = op.file();
  read_extent(op);
}

void ReplayedDisk::read_extent(io::Op& op) {
  if (error_ || next_ == end_) {
    intercept(op, &ReplayedDisk::end_read);
    return disk_.close(op, journal_);
  }
  extent_ = *std::ranges::upper_bound(open_->extents, next_ - open_->offset, {}, &JournalRun::Extent::end);
  intercept(op, &ReplayedDisk::on_extent);
  disk_.read(op, journal_, extent_.at, MutBuf(block_).first(extent_.bytes));
}

void ReplayedDisk::on_extent(io::Op& op) {
  const ConstBuf bytes = ConstBuf(block_).first(extent_.bytes);
  if (op.error || crc32c(bytes) != extent_.crc) {
    error_ = {io::Errc::io, op.error.os, "read of its bytes in the journal"};
  } else {
    const ConstBuf rest = bytes.last(open_->offset + extent_.end - next_);
    const std::size_t wanted = std::min<std::uint64_t>(rest.size(), end_ - next_);
    std::memcpy(into_.data() + (next_ - at_), rest.data(), wanted);
    next_ += wanted;
  }
  read_extent(op);
}

void ReplayedDisk::end_read(io::Op& op) {
  op.error = error_;
  op.value = bytes_read_;
}

void ReplayedDisk::stat(io::Op& op, std::string_view path, bool follow, io::Stat& out) {
  path_ = path;
  stat_ = &out;
  intercept(op, &ReplayedDisk::correct_stat);
  disk_.stat(op, path, follow, out);
}

void ReplayedDisk::correct_stat(io::Op&) {
  if (const JournalRun* run = run_of(path_)) stat_->bytes = std::max(stat_->bytes, run->end());
}

void ReplayedDisk::list(io::Op& op, std::string_view dir, std::vector<io::DirEntry>& out) {
  path_ = dir;
  entries_ = &out;
  if (!runs_.empty()) intercept(op, &ReplayedDisk::correct_list);
  disk_.list(op, dir, out);
}

void ReplayedDisk::correct_list(io::Op&) {
  for (io::DirEntry& entry : *entries_)
    if (const JournalRun* run = run_of(path_ + "/" + entry.name)) entry.bytes = std::max(entry.bytes, run->end());
}

}  // namespace rq::storage
