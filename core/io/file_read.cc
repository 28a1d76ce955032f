#include "core/io/file_read.h"

#include <algorithm>

namespace rq::io {

void FileRead::begin(std::string path, std::uint64_t bytes_max, bool prefix) {
  *this = FileRead();
  path_ = std::move(path);
  bytes_max_ = bytes_max;
  prefix_ = prefix;
}

bool FileRead::finish(Result result) {
  result_ = result;
  return true;
}

bool FileRead::poll(DiskCall call) {
  const Error error = state_ == State::start ? Error{} : call.op.error;
  switch (state_) {
    case State::start:
      state_ = State::stat;
      call.disk.stat(call.op, path_, true, stat_);
      return false;
    case State::stat:
      if (error.code == Errc::not_found) return finish(Result::missing);
      if (error) {
        error_ = error;
        return finish(Result::failed);
      }
      if (stat_.bytes > bytes_max_ && !prefix_) return finish(Result::too_large);
      state_ = State::open;
      call.disk.open(call.op, path_, OpenMode::read);
      return false;
    case State::open:
      if (error) {
        error_ = error;
        return finish(Result::failed);
      }
      file_ = call.op.file();
      content_.resize(prefix_ ? std::min(stat_.bytes, bytes_max_) : stat_.bytes + 1);
      state_ = State::read;
      call.disk.read(call.op, file_, 0, std::as_writable_bytes(std::span(content_.data(), content_.size())));
      return false;
    case State::read:
      // The extra byte shows that a longer file has taken its place since the stat. Its first part alone might be valid too.
      if (!error && !prefix_ && call.op.value == content_.size() && content_.size() <= bytes_max_) {
        content_.resize(std::min(2 * content_.size(), bytes_max_ + 1));
        call.disk.read(call.op, file_, 0, std::as_writable_bytes(std::span(content_.data(), content_.size())));
        return false;
      }
      if (error && error.code != Errc::eof) error_ = error;
      content_.resize(error ? 0 : call.op.value);
      state_ = State::close;
      call.disk.close(call.op, file_);
      return false;
    case State::close:
      return finish(error_ ? Result::failed : content_.size() > bytes_max_ ? Result::too_large : Result::ok);
  }
  return true;
}

}  // namespace rq::io
