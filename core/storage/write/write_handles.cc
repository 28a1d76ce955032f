#include "core/storage/write/write_handles.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"

namespace rq::storage {

void WriteHandles::open(Handle& handle, const std::string& path) {
  RQ_CHECK(handle.state_ == State::closed);
  if (held_ >= limit_) evict();
  handle.state_ = State::opening;
  ++held_;
  disk_.open(handle.op, path, io::OpenMode::append);
}

void WriteHandles::close(Handle& handle) {
  RQ_CHECK(handle.is_open());
  mark_busy(handle);
  handle.state_ = State::closing;
  disk_.close(handle.op, std::exchange(handle.file_, io::FileId::none));
}

WriteHandles::Outcome WriteHandles::complete(Handle& handle) {
  const bool opening = handle.state_ == State::opening;
  RQ_CHECK(opening || handle.state_ == State::closing);
  const io::Error& error = handle.op.error;
  if (opening && !error) {
    handle.state_ = State::busy;
    handle.file_ = handle.op.file();
    return Outcome::done;
  }
  handle.state_ = State::closed;
  --held_;
  if (!opening) return error && error.code != io::Errc::cancelled ? Outcome::failed : Outcome::done;
  if (error.code != io::Errc::no_handles) return Outcome::failed;
  RQ_SOMETIMES(true, "committer: out of file handles, evict and retry");
  evict();
  return Outcome::retry;
}

void WriteHandles::mark_idle(Handle& handle) {
  if (handle.state_ != State::busy) return;
  handle.state_ = State::idle;
  handle.older_ = newest_;
  handle.newer_ = nullptr;
  (newest_ == nullptr ? oldest_ : newest_->newer_) = &handle;
  newest_ = &handle;
}

void WriteHandles::mark_busy(Handle& handle) {
  if (handle.state_ != State::idle) return;
  handle.state_ = State::busy;
  (handle.older_ == nullptr ? oldest_ : handle.older_->newer_) = handle.newer_;
  (handle.newer_ == nullptr ? newest_ : handle.newer_->older_) = handle.older_;
}

void WriteHandles::evict() {
  if (oldest_ == nullptr) return;
  RQ_SOMETIMES(true, "committer: an idle write handle is closed to make room");
  close(*oldest_);
}

void WriteHandles::check_invariants(std::size_t held, std::size_t idle) const {
  std::size_t listed = 0;
  const Handle* previous = nullptr;
  for (const Handle* each = oldest_; each != nullptr; previous = std::exchange(each, each->newer_)) {
    RQ_CHECK(each->state_ == State::idle && each->older_ == previous);
    ++listed;
  }
  RQ_CHECK(previous == newest_ && listed == idle && held == held_);
}

}  // namespace rq::storage
