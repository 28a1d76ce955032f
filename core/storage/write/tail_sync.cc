#include "core/storage/write/tail_sync.h"

#include <algorithm>
#include <utility>

#include "core/storage/write/script.h"

namespace rq::storage {
namespace {

constexpr std::uint64_t kSyncPieceBytes = 1 << 20;

}  // namespace

void TailSync::fail(const io::Error& error) {
  if (!fault_) fault_ = fault_of(state_ == State::barrier ? batch_path_ : tail_->path, error);
}

bool TailSync::poll(io::DiskCall call) {
  const io::Error error = state_ == State::idle ? io::Error{} : call.op.error;
  switch (state_) {
    case State::idle:
    case State::give_up:
      return open_next(call);
    case State::open:
      if (error.code == io::Errc::no_handles && !files_.empty()) return flush(call);  // tail_ is tried again
      if (error.code == io::Errc::no_handles) {
        starved_ = fault_of(tail_->path, error);
        tails_.push_back(*tail_);
        return true;
      }
      if (error) {
        fail(error);
        return flush(call);
      }
      if (files_.empty()) batch_path_ = tail_->path;
      files_.push_back({call.op.file(), io::Durability::full});
      at_ = tail_->rewrite_from;
      return go_on(call);
    case State::read:
      if (error || call.op.value != piece_) {
        fail(error ? error : io::Error{io::Errc::eof, 0, "read"});
        return flush(call);
      }
      state_ = State::rewrite;
      call.disk.rewrite(call.op, files_.back().file, at_, ConstBuf(buffer_).first(piece_));
      return false;
    case State::cut:
    case State::rewrite:
      if (error.code == io::Errc::no_space) {
        without_space_.push_back(*std::exchange(tail_, nullptr));
        close_one(call);
        state_ = State::give_up;
        return false;
      }
      if (error) {
        fail(error);
        return flush(call);
      }
      if (state_ == State::rewrite) at_ += piece_;
      return go_on(call);
    case State::barrier:
      if (error) fail(error);
      return close_one(call);
    case State::close:
      return files_.empty() ? open_next(call) : close_one(call);
  }
  return true;
}

bool TailSync::open_next(io::DiskCall call) {
  if (fault_ || files_.size() >= kTailBatchFiles) return flush(call);
  if (tail_ == nullptr) {
    if (next_ == tails_.size()) return flush(call);
    tail_ = &tails_[next_++];
  }
  state_ = State::open;
  call.disk.open(call.op, tail_->path, io::OpenMode::rewrite);
  return false;
}

bool TailSync::go_on(io::DiskCall call) {
  if (at_ < tail_->bytes) {
    piece_ = std::min(tail_->bytes - at_, kSyncPieceBytes);
    buffer_.resize(std::max<std::size_t>(buffer_.size(), piece_));
    state_ = State::read;
    call.disk.read(call.op, files_.back().file, at_, MutBuf(buffer_).first(piece_));
    return false;
  }
  // The truncation syncs what it keeps, which covers the pages of a failed fsync only after they have been rewritten.
  if (tail_->cut && state_ != State::cut) {
    state_ = State::cut;
    call.disk.truncate(call.op, files_.back().file, tail_->bytes);
    return false;
  }
  tail_ = nullptr;
  return open_next(call);
}

bool TailSync::flush(io::DiskCall call) {
  if (files_.empty()) return true;
  if (fault_) return close_one(call);
  state_ = State::barrier;
  call.disk.barrier(call.op, files_);
  return false;
}

bool TailSync::close_one(io::DiskCall call) {
  const io::FileId file = files_.back().file;
  files_.pop_back();
  state_ = State::close;
  call.disk.close(call.op, file);
  return false;
}

}  // namespace rq::storage
