#include "bench/soak/journal.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/check.h"

namespace rq::soak {

Journal::Journal(io::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {
  op_.done = [](io::Op&) noexcept {};  // settle() comes next and looks
}

void Journal::fail(const char* what, io::Error error) {
  step_ = Step::failed;
  error_ = fmt::format("--state {}: {}: {}", path_, what, io::errc_name(error.code));
}

void Journal::replace(std::string text) {
  RQ_CHECK(ready() || was_read());
  step_ = ready() ? Step::closing : Step::replacing;
  write_.begin(path_, std::move(text));
  appended_ = 0;
  if (step_ == Step::closing) return disk_.close(op_, std::exchange(file_, io::FileId::none));
  settle();
}

void Journal::append(std::string text) {
  RQ_CHECK(ready());
  text_ = std::move(text);
  written_ = 0;
  step_ = Step::appending;
  const ConstBuf all[] = {bytes_of(text_)};
  disk_.append(op_, file_, all);
}

void Journal::settle() {
  while (!op_.in_flight) {
    const Step before = step_;
    go_on();
    if (step_ == before) return;
  }
}

void Journal::go_on() {
  switch (step_) {
    case Step::start:
      step_ = Step::locking;
      return disk_.lock(op_, path_ + ".lock", io::LockKind::exclusive);
    case Step::locking:
      if (op_.error) return fail(op_.error.code == io::Errc::locked ? "another process goes on with it" : "lock", op_.error);
      read_.begin(path_, kFileBytesMax);
      step_ = Step::reading;
      [[fallthrough]];
    case Step::reading:
      if (!read_.poll({disk_, op_})) return;
      if (read_.result() == io::FileRead::Result::too_large) return fail("it is longer than 1 GiB", {});
      if (read_.result() == io::FileRead::Result::failed) return fail("read", read_.error());
      step_ = Step::read;
      return;
    case Step::closing:
      step_ = Step::replacing;
      [[fallthrough]];
    case Step::replacing:
      if (!write_.poll({disk_, op_})) return;
      if (write_.error()) return fail("write", write_.error());
      step_ = Step::opening;
      return disk_.open(op_, path_, io::OpenMode::append);
    case Step::opening:
      if (op_.error) return fail("open", op_.error);
      file_ = op_.file();
      step_ = Step::ready;
      return;
    case Step::appending: {
      if (op_.error) return fail("write", op_.error);
      written_ += op_.value;
      if (written_ < text_.size()) {
        const ConstBuf rest[] = {bytes_of(text_).subspan(written_)};
        return disk_.append(op_, file_, rest);
      }
      appended_ += written_;
      step_ = Step::syncing;
      const io::BarrierFile all[] = {{file_, io::Durability::data}};
      return disk_.barrier(op_, all);
    }
    case Step::syncing:
      if (op_.error) return fail("sync", op_.error);
      step_ = Step::ready;
      return;
    case Step::read:
    case Step::ready:
    case Step::failed:
      return;
  }
}

}  // namespace rq::soak
