#include "core/storage/recovery/log_rewrite.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/storage/format/paths.h"

namespace rq::storage {

LogRewrite::LogRewrite(io::Host& host, ReplayedDisk& source, ScriptRetries* retries, void* self, Done done)
    : host_(host), source_(source), retries_(retries), self_(self), done_(done) {
  io::bind<&LogRewrite::on_call>(op_, this);
}

void LogRewrite::start(Job job) {
  RQ_CHECK(job.from <= job.end);
  job_ = std::move(job);
  at_ = job_.from;
  fault_.reset();
  read_piece();
}

void LogRewrite::read_piece() {
  state_ = State::open;
  source_.open(op_, job_.path, io::OpenMode::read);
}

void LogRewrite::on_call(io::Op& op) {
  constexpr std::uint64_t kRewritePieceBytes = 1 << 20;
  if (op.error && !fault_) fault_ = fault_of(job_.path, op.error, at_);
  switch (state_) {
    case State::open:
      if (fault_) return done_(self_);
      script_.reset();  // It holds the piece before.
      file_ = op.file();
      piece_.resize(std::min(kRewritePieceBytes, job_.end - at_));
      state_ = State::read;
      return source_.read(op_, file_, at_, std::as_writable_bytes(std::span(piece_)));
    case State::read:
      if (!fault_ && op.value != piece_.size()) fault_ = Fault{job_.path, at_, "file became shorter while it was read"};
      state_ = State::close;
      return source_.close(op_, file_);
    case State::close:
      return fault_ ? done_(self_) : write_piece();
  }
}

void LogRewrite::write_piece() {
  script_ = std::make_unique<Script>(host_, this, &LogRewrite::on_written, retries_);
  const std::uint64_t at = std::exchange(at_, at_ + piece_.size());
  const bool saves = !job_.save_as.empty();
  const std::string target = saves ? temporary_of(job_.path) : job_.path;
  if (saves && at == job_.from) script_->write_new(target, {});
  script_->write_at(target, saves ? at - job_.from : at, std::exchange(piece_, {}));
  if (at_ == job_.end && saves) {
    script_->rename(target, job_.save_as);
    script_->sync_dir(parent_of(target));
  }
  if (at_ == job_.end && job_.cut) script_->truncate(job_.path, job_.end);
  script_->start();
}

void LogRewrite::on_written(void* self, Script& script) {
  LogRewrite& rewrite = *static_cast<LogRewrite*>(self);
  if (script.failed()) rewrite.fault_ = script.fault();
  if (rewrite.fault_ || rewrite.at_ == rewrite.job_.end) return rewrite.done_(rewrite.self_);
  rewrite.read_piece();
}

}  // namespace rq::storage
