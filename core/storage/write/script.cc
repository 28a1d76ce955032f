#include "core/storage/write/script.h"

#include <fmt/format.h>

#include <cerrno>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/paths.h"
#include "core/storage/write/committer.h"

namespace rq::storage {

std::string describe(const io::Error& error) {
  const std::string_view reason = error.os == EROFS ? "read-only file system" : io::errc_name(error.code);
  if (error.os != 0) return fmt::format("{}: {} (errno {})", error.op, reason, error.os);
  return fmt::format("{}: {}", error.op, reason);
}

// A short read or a wrong checksum has no errno. It is a defect of the file, so its Fault has no Errc.
Fault fault_of(std::string path, const io::Error& error, std::optional<std::uint64_t> offset) {
  const bool of_system = error.os != 0 || error.code == io::Errc::no_space;
  return {std::move(path), offset, describe(error), of_system ? error.code : io::Errc::ok, error.os == EROFS};
}

Script::Script(io::Host& host, void* self, Done done, ScriptRetries* retries)
    : host_(host), self_(self), done_(done), retries_(retries) {
  for (io::Op& op : ops_) io::bind<&Script::on_done>(op, this);
  if (retries_ != nullptr) ++retries_->scripts_;
  space_.self = this;
  space_.answered = [](void* script, bool given) { static_cast<Script*>(script)->on_space(given); };
}

Script::~Script() {
  if (retries_ == nullptr) return;
  --retries_->scripts_;
  std::erase(retries_->waiting_, this);  // A script can be destroyed while it waits, with its process.
  if (retries_->reserve() != nullptr) retries_->reserve()->forget(space_);
}

ScriptRetries::~ScriptRetries() { RQ_CHECK(scripts_ == 0); }

void ScriptRetries::run() {
  std::vector<Script*> scripts;
  scripts.swap(waiting_);
  for (Script* script : scripts) script->next();
}

void Script::add(Kind kind, std::string path, std::string other, std::uint64_t number) {
  RQ_CHECK(!running_);
  steps_.push_back({kind, std::move(path), std::move(other), number});
}

void Script::make_dir(std::string path) { add(Kind::make_dir, std::move(path)); }
void Script::sync_dir(std::string path) { add(Kind::sync_dir, std::move(path)); }
void Script::unlink(std::string path) { add(Kind::unlink, std::move(path)); }
void Script::remove_dir(std::string path) { add(Kind::remove_dir, std::move(path)); }
void Script::remove_files(std::string dir) { add(Kind::list, std::move(dir)); }

void Script::set_aside_files(std::string dir) { add(Kind::list_to_set_aside, std::move(dir)); }

void Script::write_new(std::string path, std::string content) {
  add(Kind::open_create, path);
  if (!content.empty()) add(Kind::append, path, std::move(content));
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::write_new_later(std::string path) {
  add(Kind::open_create, path);
  add(Kind::hold, {});
  add(Kind::append, path);
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::create_new(std::string path) {
  add(Kind::open_new, path);
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::replace_file(std::string path, std::string content) {
  std::string temporary = temporary_of(path);
  write_new(temporary, std::move(content));
  add(Kind::rename, std::move(temporary), path);
  add(Kind::sync_dir, parent_of(path));
}

void Script::replace_file(std::string path, std::unique_ptr<ScriptContent> content) {
  const std::string temporary = temporary_of(path);
  add(Kind::open_create, temporary);
  add(Kind::close, temporary);
  add(Kind::open_rewrite, temporary);
  add(Kind::pieces, temporary, {}, contents_.size());
  contents_.push_back(std::move(content));
  add(Kind::barrier_own, temporary);
  add(Kind::close, temporary);
  add(Kind::rename, temporary, path);
  add(Kind::sync_dir, parent_of(path));
}

void Script::rename(std::string from, std::string to) { add(Kind::rename, std::move(from), std::move(to)); }

void Script::truncate(std::string path, std::uint64_t bytes) {
  add(Kind::open_rewrite, path);
  add(Kind::truncate, path, {}, bytes);
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::append_to(std::string path, std::string content) {
  add(Kind::open_append, path);
  add(Kind::append, path, std::move(content));
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::write_at(std::string path, std::uint64_t at, std::string content) {
  add(Kind::open_rewrite, path);
  add(Kind::rewrite_own, path, std::move(content), at);
  add(Kind::barrier_own, path);
  add(Kind::close, std::move(path));
}

void Script::barrier(io::FileId file) { add(Kind::barrier_other, {}, {}, static_cast<std::uint64_t>(file)); }

void Script::rewrite(io::FileId file, std::uint64_t at, std::string content) {
  RQ_CHECK(at == 0);
  add(Kind::rewrite, {}, std::move(content), static_cast<std::uint64_t>(file));
  add(Kind::barrier_other, {}, {}, static_cast<std::uint64_t>(file));
}

void Script::retire(Committer& committer, std::uint32_t log) {
  if (!committer.has_journal()) return;
  committer_ = &committer;
  retirement_.self = this;
  retirement_.done = [](void* self) {
    Script& script = *static_cast<Script*>(self);
    if (--script.retiring_ == 0) script.next();
  };
  add(Kind::retire, {}, {}, log);
}

// True if there is nothing to wait for.
bool Script::retire_logs() {
  for (; steps_.at(at_).kind == Kind::retire; ++at_)
    if (!committer_->retire(static_cast<Committer::LogId>(steps_[at_].number), retirement_)) ++retiring_;
  return retiring_ == 0;
}

void Script::hold() { add(Kind::hold, {}); }

void Script::start() {
  RQ_CHECK(!running_ && at_ == 0);
  if (steps_.empty()) add(Kind::nothing, {});
  running_ = true;
  next();
}

void Script::release(std::size_t holds) {
  released_ = std::max(released_, holds);
  if (!held_ || holds_ > released_) return;
  held_ = false;
  passed_ = ++at_;
  next();
}

void Script::supply(std::string content) {
  RQ_CHECK(held_ && steps_[at_ + 1].kind == Kind::append);
  steps_[at_ + 1].other = std::move(content);
}

void Script::next() {
  for (; steps_[at_].kind == Kind::hold; ++at_) {
    if (at_ < passed_) continue;
    held_ = ++holds_ > released_;
    if (!held_) continue;
    if (when_held_ != nullptr) when_held_(self_, *this);
    return;
  }
  if (!retire_logs()) return;
  const Step& step = steps_[at_];
  if (own_ != io::FileId::none && step.kind != Kind::pieces) return run_on_own_file();
  io::Op& op = ops_.front();
  op.tag = at_;
  ++in_flight_;
  run(op, step);
}

// Everything up to the close of the file, in one go.
void Script::run_on_own_file() {
  std::size_t end = at_;
  while (steps_[end++].kind != Kind::close) {
  }
  const std::size_t first = std::exchange(at_, end - 1);
  RQ_CHECK(end - first <= kOpsMax);
  in_flight_ = end - first;
  for (std::size_t i = first; i < end; ++i) {
    io::Op& op = ops_[i - first];
    op.tag = i;
    run(op, steps_[i]);
  }
}

void Script::run(io::Op& op, const Step& step) {
  switch (step.kind) {
    case Kind::make_dir:
      return host_.disk.make_dir(op, step.path);
    case Kind::sync_dir:
      return host_.disk.sync_dir(op, step.path);
    case Kind::unlink:
      return host_.disk.unlink(op, step.path);
    case Kind::remove_dir:
      return host_.disk.remove_dir(op, step.path);
    case Kind::list:
    case Kind::list_to_set_aside:
      entries_.clear();
      return host_.disk.list(op, step.path, entries_);
    case Kind::open_create:
      return host_.disk.open(op, step.path, io::OpenMode::create);
    case Kind::open_new:
      return host_.disk.open(op, step.path, io::OpenMode::append_new);
    case Kind::open_rewrite:
      if (const Step& then = steps_[at_ + 1]; then.kind == Kind::pieces)
        return host_.disk.open(op, step.path, contents_[then.number]->open_mode());
      return host_.disk.open(op, step.path, io::OpenMode::rewrite);
    case Kind::open_append:
      return host_.disk.open(op, step.path, io::OpenMode::append);
    case Kind::append: {
      const ConstBuf content = bytes_of(step.other);
      return host_.disk.append(op, own_, {&content, 1});
    }
    case Kind::truncate:
      return host_.disk.truncate(op, own_, step.number);
    case Kind::barrier_own: {
      const io::BarrierFile file{own_, io::Durability::full};
      return host_.disk.barrier(op, {&file, 1});
    }
    case Kind::barrier_other: {
      const io::BarrierFile file{static_cast<io::FileId>(step.number), io::Durability::full};
      return host_.disk.barrier(op, {&file, 1});
    }
    case Kind::rewrite:
      return host_.disk.rewrite(op, static_cast<io::FileId>(step.number), 0, bytes_of(step.other));
    case Kind::rewrite_own:
      return host_.disk.rewrite(op, own_, step.number, bytes_of(step.other));
    case Kind::pieces: {
      std::uint64_t at = 0;
      if (contents_[step.number]->syncs_each_piece() && !piece_.empty()) {
        piece_.clear();
        const io::BarrierFile file{own_, io::Durability::data};
        return host_.disk.barrier(op, {&file, 1});
      }
      if (contents_[step.number]->next(at, piece_)) return host_.disk.rewrite(op, own_, at, bytes_of(piece_));
      piece_ = {};
      ++at_;
      --in_flight_;
      return next();
    }
    case Kind::close:
      return host_.disk.close(op, std::exchange(own_, io::FileId::none));
    case Kind::rename:
      return host_.disk.rename(op, step.path, step.other);
    case Kind::hold:
    case Kind::retire:
    case Kind::nothing:
      return host_.disk.barrier(op, {});
  }
}

void Script::on_done(io::Op& op) {
  const std::size_t at = static_cast<std::size_t>(op.tag);
  const Kind kind = steps_[at].kind;
  --in_flight_;
  if (op.error.code == io::Errc::no_handles && retries_ != nullptr && retries_->for_handles()) {
    RQ_SOMETIMES(true, "script: out of file handles, tried again");
    retries_->add(*this);
    return;
  }
  const bool missing_is_fine = kind == Kind::unlink || kind == Kind::remove_dir || kind == Kind::list;
  const bool kept = kind == Kind::remove_dir && op.error.code == io::Errc::exists;
  if (op.error && !kept && !(missing_is_fine && op.error.code == io::Errc::not_found)) {
    fail(at, op.error);
  } else if (!op.error) {
    on_success(op, at);
  }
  if (in_flight_ > 0) return;
  if (error_ && own_ != io::FileId::none) {  // a piece failed
    ++in_flight_;
    host_.disk.close(op, std::exchange(own_, io::FileId::none));
    return;
  }
  if (may_repeat()) return ask_for_space();
  if (error_) return end();
  if (kind == Kind::pieces) return next();
  if (wanted_ > 0) return retries_->reserve()->ask(space_, std::exchange(wanted_, 0), own_);
  if (at_ >= failed_at_ && std::exchange(repeats_, 0) > 0) retries_->reserve()->forget(space_);
  if (++at_ == steps_.size()) return end();
  next();
}

void Script::end() {
  if (space_.waits()) retries_->reserve()->forget(space_);
  running_ = false;
  done_(self_, *this);
}

// Not what was appended to an existing file, which may be there in part, and nothing on a handle of somebody else, which refuses
// everything from now on.
bool Script::may_repeat() const {
  if (error_.code != io::Errc::no_space || refused_ || retries_ == nullptr || retries_->reserve() == nullptr) return false;
  const Kind kind = steps_[failed_at_].kind;
  const bool appended = opened_at_ != kNotOpen && steps_[opened_at_].kind == Kind::open_append;
  return !appended && kind != Kind::barrier_other && kind != Kind::rewrite;
}

// A file is opened anew, and gets the space before anything is written to it. More is asked for each time, since the length of a
// file that is made piece by piece is not known.
void Script::ask_for_space() {
  constexpr unsigned kDoublingsMax = 6;
  constexpr std::size_t kDoubledBytesMax = 4'096;  // Of a known length only a margin grows, or no reserve would be enough.
  const std::size_t known = steps_[failed_at_].other.size(), doubled = std::min(known, kDoubledBytesMax);
  wanted_ = known - doubled + ((doubled + piece_.size() + 1) << std::min(repeats_++, kDoublingsMax));
  error_ = {};
  if (opened_at_ == kNotOpen) return retries_->reserve()->ask(space_, std::exchange(wanted_, 0));
  at_ = std::exchange(opened_at_, kNotOpen);
  // Space behind the end of a file is of no use for changing a block that it shares with a copy. So every second try frees some.
  const Kind failed = steps_[failed_at_].kind;
  if ((failed == Kind::rewrite_own || failed == Kind::truncate) && repeats_ % 2 == 0)
    return retries_->reserve()->ask(space_, std::exchange(wanted_, 0));
  if (steps_[at_ + 1].kind == Kind::pieces) contents_[steps_[at_ + 1].number]->begin_again();
  next();
}

void Script::on_space(bool given) {
  if (given) {
    if (own_ != io::FileId::none) ++at_;
    return next();
  }
  error_ = {io::Errc::no_space, 0, "reserve"};
  if (own_ == io::FileId::none) return end();
  refused_ = true;
  ++in_flight_;
  host_.disk.close(ops_.front(), std::exchange(own_, io::FileId::none));
}

void Script::on_success(const io::Op& op, std::size_t at) {
  const Step& step = steps_[at];
  switch (step.kind) {
    case Kind::open_create:
    case Kind::open_new:
    case Kind::open_rewrite:
    case Kind::open_append:
      own_ = op.file();
      opened_at_ = at;
      return;
    case Kind::close:
      if (!error_) opened_at_ = kNotOpen;
      return;
    case Kind::append:
      if (op.value != step.other.size()) fail(at, {io::Errc::io, 0, "append (short)"});
      return;
    case Kind::list:
    case Kind::list_to_set_aside: {
      const std::vector<Step> clearing = steps_that_clear(step);
      steps_.insert(steps_.begin() + static_cast<std::ptrdiff_t>(at) + 1, clearing.begin(), clearing.end());
      return;
    }
    default:
      return;
  }
}

std::vector<Script::Step> Script::steps_that_clear(const Step& listing) const {
  std::set<std::string> taken;
  for (const io::DirEntry& entry : entries_) taken.insert(listing.path + "/" + entry.name);
  std::vector<Step> steps;
  for (const io::DirEntry& entry : entries_) {
    if (entry.kind == io::FileKind::directory) continue;
    const std::string path = listing.path + "/" + entry.name;
    if (listing.kind == Kind::list || entry.bytes == 0) {
      steps.push_back({Kind::unlink, path, {}, 0});
    } else if (entry.name.find(".salvage") == std::string::npos) {
      steps.push_back({Kind::rename, path, salvage_name(path, taken), 0});
    }
  }
  return steps;
}

// The first step that failed counts.
void Script::fail(std::size_t at, const io::Error& error) {
  RQ_SOMETIMES(true, "script: a step fails");
  if (error_ && failed_at_ <= at) return;
  error_ = error;
  failed_at_ = at;
}

Fault Script::fault() const { return fault_of(steps_[failed_at_].path, error_); }

}  // namespace rq::storage
