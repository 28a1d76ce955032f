#include "core/storage/write/committer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/write/committer_jobs.h"
#include "core/storage/write/script.h"

namespace rq::storage {

Committer::Committer(io::Host& host, std::size_t handles_max, SpaceReserve* reserve)
    : host_(host), reserve_(reserve), handles_(host.disk, std::max<std::size_t>(handles_max, 4)) {}
Committer::~Committer() = default;

Committer::LogId Committer::add(std::string path, std::uint64_t bytes, Role role, std::uint64_t owner, std::uint64_t sub) {
  LogId id;
  if (!free_.empty()) {
    id = free_.back();
    free_.pop_back();
  } else {
    id = static_cast<LogId>(logs_.size());
    logs_.emplace_back();
  }
  Log& log = logs_[id];
  RQ_CHECK(log.life == Life::free && log.handle.state() == WriteHandles::State::closed);
  log.path = std::move(path);
  log.role = role;
  log.life = Life::active;
  log.reports_writes = false;
  log.room_until = 0;
  log.handle.op.done = &Committer::on_handle;
  log.cut_op.done = &Committer::on_cut_back;
  log.space_request.answered = &Committer::on_space;
  log.handle.op.self = log.cut_op.self = log.space_request.self = &log;
  log.appended = log.submitted = log.written = log.covered = log.durable = log.wanted = bytes;
  log.copy_from = bytes;
  log.last_entry = 0;
  log.owner = owner;
  log.sub = sub;
  log.committer = this;
  log.id = id;
  return id;
}

void Committer::close(LogId id) {
  Log& log = logs_[id];
  RQ_CHECK(log.life == Life::active);
  unpark(log);
  log.life = Life::ending;
  log.pieces.clear();
  log.copy = {};
  drop_if_done(log);
}

bool Committer::idle(LogId id) const {
  const Log& log = logs_[id];
  return log.durable == log.appended && log.in_flight == 0 && !log.in_barrier &&
         log.handle.state() != WriteHandles::State::opening;
}

bool Committer::all_idle() const {
  for (const Log& log : logs_)
    if (log.life == Life::active && !idle(log.id)) return false;
  return true;
}

void Committer::append(LogId id, Slice bytes) {
  Log& log = logs_[id];
  RQ_CHECK(log.life == Life::active && !bytes.empty());
  log.appended += bytes.size();
  if (journaling_) copy_for_journal(log, bytes);
  if (!log.dirty) {
    log.dirty = true;
    dirty_.push_back(id);
    handles_.mark_busy(log.handle);
  }
  if (!log.pieces.empty() && log.pieces.back().joins(bytes)) {
    log.pieces.back().extend(bytes.size());
  } else {
    log.pieces.push_back(std::move(bytes));
  }
}

void Committer::keep_room(LogId id) { logs_[id].room_until = logs_[id].appended; }
void Committer::report_writes(LogId id) { logs_[id].reports_writes = true; }

void Committer::want_barrier(LogId id, Instant not_before, Instant patient_until) {
  Log& log = logs_[id];
  if (not_before < log.not_before) unpark(log);
  log.wanted = log.appended;
  log.not_before = log.wish != Wish::none ? std::min(log.not_before, not_before) : not_before;
  log.patient_until = log.wish != Wish::none ? std::min(log.patient_until, patient_until) : patient_until;
  wait_for_barrier(log);
}

void Committer::wait_for_barrier(Log& log) {
  if (log.wish != Wish::none || log.durable >= log.wanted) return;
  log.wish = Wish::waiting;
  waiting_.push_back(log.id);
}

void Committer::reset(LogId id) {
  Log& log = logs_[id];
  RQ_CHECK(idle(id));
  RQ_VERIFY(!journaling_ || log.last_entry < journaling_->journal.start());  // I6 of journal.h
  log.appended = log.submitted = log.written = log.covered = log.durable = log.wanted = log.copy_from = 0;
}

void Committer::note_answered(std::uint32_t answered, Now now) {
  expected_ = answered;
  arrived_ = 0;
  hold_until_ = now.mono + hold_ns(answered);
}

void Committer::fail(const std::string& path, const io::Error& error) {
  if (!fault_) fault_ = Fault{path, std::nullopt, describe(error)};
}

void Committer::locate_fault(const std::string& path, std::uint64_t offset) {
  if (fault_ && fault_->file == path && !fault_->offset) fault_->offset = offset;
}

void Committer::settle(Now now) {
  now_ = now.mono;
  if (fault_) return;
  unpark_due_logs();
  submit_appends();
  if (journaling_) {
    assess_journal(now);
    end_retirements();
    write_group(now);
    start_group(now);
    write_group(now);  // at once, if its appends were written before
    sync_in_background(now);
    move_journal_start();
  }
  retry_opens_ = false;  // only now, because the journal has to know of it
  // The roles take turns at being first, since the first one may take the last place.
  const bool wals_first = last_role_ == Role::segment;
  start_barriers(wals_first ? Role::wal : Role::segment, now);
  start_barriers(wals_first ? Role::segment : Role::wal, now);
  park_held_logs();
  std::erase_if(dirty_, [this](LogId id) { return !logs_[id].dirty || logs_[id].wish == Wish::parked; });
}

void Committer::submit_appends() {
  std::erase_if(dirty_, [this](LogId id) {
    Log& log = logs_[id];
    if (log.life != Life::active) {
      log.dirty = false;
      drop_if_done(log);
    } else if (log.handle.state() == WriteHandles::State::closed) {
      handles_.open(log.handle, log.path);
    } else if (log.handle.is_open() && !log.lacks_space() && !waits_for_its_barrier(log)) {
      submit(log);
    }
    return !log.dirty;
  });
}

// An append that goes out ahead of its barrier is one more job and answers nobody; one large enough to be worth writing meanwhile
// is.
bool Committer::waits_for_its_barrier(const Log& log) const {
  return log.wish != Wish::none && !log.reports_writes && log.appended - log.submitted < kEarlyAppendBytes;
}

void Committer::on_handle(io::Op& op) noexcept {
  Log& log = *static_cast<Log*>(op.self);
  Committer& c = *log.committer;
  const WriteHandles::Outcome outcome = c.handles_.complete(log.handle);
  if (outcome == WriteHandles::Outcome::retry) c.retry_opens_ = true;
  if (outcome == WriteHandles::Outcome::failed) c.fail(log.path, op.error);
  c.release_if_idle(log);
  c.drop_if_done(log);
}

// It keeps a few, because a new connection may take what it gives up, and then no log could be written any more.
void Committer::yield_handle() {
  constexpr std::size_t kKeptHandles = 4;
  std::size_t open = 0;
  for (const Log& log : logs_)
    if (log.handle.is_open() && ++open > kKeptHandles) break;
  if (fault_ || open <= kKeptHandles) return;
  handles_.evict();
  retry_opens_ = true;
}

void Committer::release_if_idle(Log& log) {
  if (!log.dirty && idle(log.id) && !has_unsynced_entries(log)) handles_.mark_idle(log.handle);
}

void Committer::drop_if_done(Log& log) {
  if (log.life != Life::ending || log.in_flight > 0 || log.in_barrier || log.syncing || log.space == Space::cutting_back) return;
  if (log.handle.state() == WriteHandles::State::opening || log.handle.state() == WriteHandles::State::closing) return;
  note_synced(log);  // Nobody needs what the journal has of it.
  if (log.space_request.waits()) reserve_->forget(log.space_request);
  if (std::exchange(log.space, Space::enough) != Space::enough) log.again = {};
  if (log.handle.is_open()) return handles_.close(log.handle);
  if (log.dirty || log.wish != Wish::none) return;  // A list still names it, and it is dropped when that list is walked.
  log.life = Life::free;
  log.pieces = {};
  log.path.clear();
  free_.push_back(log.id);
}

void Committer::submit(Log& log) {
  RQ_CHECK(log.handle.is_open() && !log.lacks_space());
  AppendJob* job;
  if (!free_append_jobs_.empty()) {
    job = free_append_jobs_.back();
    free_append_jobs_.pop_back();
  } else {
    append_jobs_.push_back(std::make_unique<AppendJob>());
    job = append_jobs_.back().get();
    job->committer = this;
    job->op.done = &Committer::on_appended;
    job->op.self = job;
  }
  job->log = log.id;
  job->pieces.swap(log.pieces);
  log.pieces.clear();
  job->bytes = 0;
  job->bufs.clear();
  for (const Slice& piece : job->pieces) {
    job->bufs.push_back(piece.bytes());
    job->bytes += piece.size();
  }
  log.dirty = false;
  log.submitted += job->bytes;
  RQ_CHECK(log.submitted == log.appended);
  ++log.in_flight;
  ++appends_;
  appended_bytes_ += job->bytes;
  host_.disk.append(job->op, log.handle.file(), job->bufs);
}

void Committer::on_appended(io::Op& op) noexcept {
  AppendJob& job = *static_cast<AppendJob*>(op.self);
  Committer& c = *job.committer;
  Log& log = c.logs_[job.log];
  --log.in_flight;
  if (log.lacks_space() || (op.error.code == io::Errc::no_space && c.may_wait_for_space(log))) {
    c.set_aside(log, job);
    return;
  }
  if (op.error) {
    c.fail(log.path, op.error);
    c.locate_fault(log.path, log.written);
  } else if (op.value != job.bytes) {
    c.fail(log.path, {io::Errc::io, 0, "append (short)"});
    c.locate_fault(log.path, log.written + op.value);
  }
  if (log.space_request.waits()) c.reserve_->forget(log.space_request);
  log.written += op.value;  // appends to one file take effect in order
  if (log.reports_writes && log.life == Life::active && !c.fault_) c.advances_.push_back({log.id, log.owner, log.sub, log.role});
  job.pieces.clear();
  c.free_append_jobs_.push_back(&job);
  c.release_if_idle(log);
  c.drop_if_done(log);
}

bool Committer::may_wait_for_space(const Log& log) const {
  return reserve_ != nullptr && !fault_ && log.life == Life::active && (log.role == Role::wal || log.written < log.room_until);
}

// I5. What was submitted behind a failed append has failed as well.
void Committer::set_aside(Log& log, AppendJob& job) {
  RQ_SOMETIMES(true, "committer: an append finds no space and waits for some");
  log.space = Space::lacking;
  log.again.insert(log.again.end(), std::make_move_iterator(job.pieces.begin()), std::make_move_iterator(job.pieces.end()));
  job.pieces.clear();
  free_append_jobs_.push_back(&job);
  if (log.life != Life::active) return drop_if_done(log);
  cut_back(log);
}

// The file is cut back first, so that nothing comes between what is given and the append that needs it.
void Committer::cut_back(Log& log) {
  if (log.in_flight > 0 || log.in_barrier || log.syncing) return;
  RQ_VERIFY(log.space == Space::lacking);
  log.space = Space::cutting_back;
  host_.disk.truncate(log.cut_op, log.handle.file(), log.written);
}

void Committer::on_cut_back(io::Op& op) noexcept {
  Log& log = *static_cast<Log*>(op.self);
  Committer& c = *log.committer;
  log.space = Space::asking;
  if (op.error) c.fail(log.path, op.error);
  if (log.life != Life::active) return c.drop_if_done(log);
  if (!c.fault_) c.note_synced(log);  // A truncation syncs what it keeps.
  if (!c.fault_) c.reserve_->ask(log.space_request, log.submitted - log.written, log.handle.file());
}

void Committer::on_space(void* self, bool given) {
  Log& log = *static_cast<Log*>(self);
  Committer& c = *log.committer;
  if (given) return c.repeat_appends(log);
  c.fail(log.path, {io::Errc::no_space, 0, "append"});
  c.locate_fault(log.path, log.written);
}

void Committer::repeat_appends(Log& log) {
  RQ_VERIFY(log.space == Space::asking);
  log.space = Space::enough;
  log.submitted = log.written;
  log.covered = log.durable;
  log.again.insert(log.again.end(), std::make_move_iterator(log.pieces.begin()), std::make_move_iterator(log.pieces.end()));
  log.pieces = std::exchange(log.again, {});
  if (!std::exchange(log.dirty, true)) dirty_.push_back(log.id);
}

}  // namespace rq::storage
