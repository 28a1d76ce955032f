#include "core/storage/replayed_disk.h"

#include <algorithm>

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
  op.done(op);
}

void ReplayedDisk::open(io::Op& op, std::string_view path, io::OpenMode mode) {
  RQ_CHECK(mode == io::OpenMode::read);
  open_ = run_of(path);
  disk_.open(op, path, mode);
}

void ReplayedDisk::read(io::Op& op, io::FileId file, std::uint64_t at, MutBuf into) {
  at_ = at;
  into_ = into;
  if (open_ != nullptr) intercept(op, &ReplayedDisk::correct_read);
  disk_.read(op, file, at, into);
}

// A run never begins behind the end of its file, so the two leave no hole.
void ReplayedDisk::correct_read(io::Op& op) {
  const std::uint64_t first = std::max(at_, open_->offset), end = std::min(at_ + into_.size(), open_->end());
  if (first >= end || (op.error && op.error.code != io::Errc::eof)) return;
  std::memcpy(into_.data() + (first - at_), open_->bytes.data() + (first - open_->offset), end - first);
  op.error = {};
  op.value = std::max(op.value, end - at_);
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
