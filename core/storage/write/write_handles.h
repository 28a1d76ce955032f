// The cache of the handles through which the Committer appends. It keeps their number below a limit by closing the handle that
// has been idle for the longest time. A busy handle is never closed, so the number exceeds the limit while more than that are
// busy.
//
//   closed -> opening -> busy <-> idle       A failed open leads back to `closed`.
//   busy or idle -> closing -> closed
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/io/ports.h"

namespace rq::storage {

class WriteHandles {
 public:
  enum class State : std::uint8_t { closed, opening, busy, idle, closing };

  class Handle {
   public:
    State state() const { return state_; }
    bool is_open() const { return file_ != io::FileId::none; }
    io::FileId file() const { return file_; }  // none unless it is busy or idle

    io::Op op;  // Its owner binds this, and calls complete() when it is done.

   private:
    friend class WriteHandles;
    State state_ = State::closed;
    io::FileId file_ = io::FileId::none;
    Handle *older_ = nullptr, *newer_ = nullptr;  // while it is idle
  };

  WriteHandles(io::Disk& disk, std::size_t limit) : disk_(disk), limit_(limit) {}

  void open(Handle& handle, const std::string& path);
  void close(Handle& handle);
  void evict();  // closes the handle that has been idle for the longest time, if any
  // `retry` means that the process is out of handles, and the caller should open the file again soon.
  enum class Outcome : std::uint8_t { done, retry, failed };
  Outcome complete(Handle& handle);

  // Both do nothing unless the handle is in the other of the two states.
  void mark_idle(Handle& handle);
  void mark_busy(Handle& handle);

  std::size_t limit() const { return limit_; }
  // The owner says how many of its handles are not closed, and how many of those are idle.
  void check_invariants(std::size_t held, std::size_t idle) const;

 private:
  io::Disk& disk_;
  const std::size_t limit_;
  std::size_t held_ = 0;
  Handle *oldest_ = nullptr, *newest_ = nullptr;
};

}  // namespace rq::storage
