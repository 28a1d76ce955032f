// Which logs share a barrier, when it starts, and what its end makes durable.
#include <algorithm>

#include "core/base/probe.h"
#include "core/storage/write/committer_jobs.h"

namespace rq::storage {

bool Committer::may_start(const Log& log, Now now) const {
  return !log.in_barrier && log.handle.is_open() && !log.lacks_space() && now.mono >= log.not_before;
}

void Committer::enter_barrier(Log& log) {
  RQ_CHECK(log.wish == Wish::waiting && !log.in_barrier);  // I2
  if (log.dirty) submit(log);
  log.wish = Wish::none;
  log.in_barrier = true;
  log.covered = log.copy_from = log.submitted;
  log.copy.clear();
}

void Committer::leave_barrier(Log& log, std::optional<std::uint64_t> durable) {
  RQ_CHECK(log.in_barrier);
  log.in_barrier = false;
  if (!fault_ && log.life == Life::active) {
    if (durable) {
      log.durable = *durable;
      advances_.push_back({log.id, log.owner, log.sub, log.role});
    } else {
      log.covered = log.durable;
    }
    wait_for_barrier(log);
    if (log.lacks_space()) cut_back(log);
  }
  release_if_idle(log);
  drop_if_done(log);
}

void Committer::start_barriers(Role role, Now now) {
  const auto concerned = [&](LogId id) {
    const Log& log = logs_[id];
    return log.role == role && (log.life != Life::active || log.durable >= log.wanted || !takes_journal(log));
  };
  if (std::ranges::none_of(waiting_, concerned)) return;
  std::vector<LogId> keep, small, large;
  std::uint64_t small_bytes = 0;
  for (LogId id : waiting_) {
    Log& log = logs_[id];
    if (log.life != Life::active || log.durable >= log.wanted) {
      log.wish = Wish::none;
      drop_if_done(log);
      continue;
    }
    if (log.role != role || !may_start(log, now) || takes_journal(log)) {
      keep.push_back(id);
      continue;
    }
    const std::uint64_t bytes = log.appended - log.covered;
    if (bytes > kLargeSetBytes) {
      large.push_back(id);
    } else {
      small.push_back(id);
      small_bytes += bytes;
    }
  }
  waiting_.swap(keep);
  const bool with_large = small_bytes > kLargeSetBytes || !large.empty();
  const bool due = with_large || now.mono >= earliest_start(role);
  if (!small.empty() && due && running_barriers_ < kBarriersMax) {
    RQ_SOMETIMES(last_start(role).has_value(), "committer: a second barrier overlaps a slow one");
    start_barrier(small, with_large, now);
    small.clear();
  }
  while (!large.empty() && running_barriers_ < kBarriersMax) {
    start_barrier({large.back()}, true, now);
    large.pop_back();
  }
  waiting_.insert(waiting_.end(), small.begin(), small.end());
  waiting_.insert(waiting_.end(), large.begin(), large.end());
}

std::optional<Instant> Committer::last_start(Role role) const {
  std::optional<Instant> last;
  for (const auto& job : barrier_jobs_)
    if (job->running && job->role == role) last = std::max(last.value_or(job->started), job->started);
  return last;
}

Instant Committer::earliest_start(Role role) const {
  if (const std::optional<Instant> last = last_start(role)) return *last + kNextBarrierAfterNs;
  return role == Role::segment && arrived_ < expected_ ? hold_until_ : Instant{};
}

void Committer::start_barrier(const std::vector<LogId>& logs, bool with_large, Now now) {
  BarrierJob* job = nullptr;
  for (const auto& candidate : barrier_jobs_)
    if (!candidate->running) job = candidate.get();
  if (job == nullptr) {
    barrier_jobs_.push_back(std::make_unique<BarrierJob>());
    job = barrier_jobs_.back().get();
    job->committer = this;
    job->op.done = &Committer::on_barrier;
    job->op.self = job;
  }
  job->parts.clear();
  std::vector<io::BarrierFile> files;
  for (LogId id : logs) {
    Log& log = logs_[id];
    enter_barrier(log);
    job->parts.push_back({id, log.submitted});
    files.push_back({log.handle.file(), io::Durability::data});
  }
  if (journaling_) journaling_->metrics.own_file_syncs += logs.size();
  ++running_barriers_;
  ++barriers_;
  job->role = last_role_ = logs_[logs.front()].role;
  if (job->role == Role::segment) expected_ = 0;
  job->running = true;
  job->started = now.mono;
  job->may_overlap = with_large;
  host_.disk.barrier(job->op, files);
}

std::uint64_t Committer::note_end(Instant started) {
  last_end_ = host_.clock.now();
  const auto took_us = static_cast<std::uint64_t>(std::max<std::int64_t>(0, last_end_ - started)) / 1'000;
  were_slow_ = static_cast<std::uint8_t>(were_slow_ << 1 | (took_us >= kSlowBarrierUs ? 1 : 0));
  return took_us;
}

void Committer::on_barrier(io::Op& op) noexcept {
  BarrierJob& job = *static_cast<BarrierJob*>(op.self);
  Committer& c = *job.committer;
  job.running = false;
  --c.running_barriers_;
  const std::uint64_t took_us = c.note_end(job.started);
  const bool again =
      op.error.code == io::Errc::no_space &&
      std::any_of(job.parts.begin(), job.parts.end(), [&c](const auto& part) { return c.logs_[part.log].lacks_space(); });
  if (op.error && !again) {
    const Log& first = c.logs_[job.parts.front().log];
    c.fail(first.path, op.error);
    c.locate_fault(first.path, first.durable);
    if (job.parts.size() > 1 && c.fault_->file == first.path)
      c.fault_->what += " (a barrier over " + std::to_string(job.parts.size()) + " files)";
  }
  for (const BarrierJob::Part& part : job.parts) {
    if (took_us >= kSlowBarrierUs) c.slow_bytes_ += part.covered - c.logs_[part.log].durable;
    if (!op.error) c.note_synced(c.logs_[part.log]);
    c.leave_barrier(c.logs_[part.log], again ? std::nullopt : std::optional(part.covered));
  }
  (job.role == Role::wal ? c.wal_barrier_us_ : c.segment_barrier_us_).add_us(took_us);
}

// With many Channels, hundreds of WALs are held at any time, and each turn would look at all of them.
void Committer::park_held_logs() {
  std::erase_if(waiting_, [this](LogId id) {
    Log& log = logs_[id];
    if (log.not_before <= now_ || !log.dirty || log.life != Life::active || !log.handle.is_open() ||
        log.durable != log.submitted || !takes_journal(log))
      return false;
    log.wish = Wish::parked;
    parked_.push({log.not_before, id});
    return true;
  });
}

void Committer::unpark_due_logs() {
  for (; !parked_.empty(); parked_.pop()) {
    Log& log = logs_[parked_.top().log];
    if (log.wish != Wish::parked || log.not_before != parked_.top().until) continue;
    if (log.not_before > now_) return;
    unpark(log);
  }
}

void Committer::unpark(Log& log) {
  if (log.wish != Wish::parked) return;
  log.wish = Wish::waiting;
  waiting_.push_back(log.id);
  dirty_.push_back(log.id);
}

Instant Committer::next_deadline() const {
  if (fault_) return Instant::never();
  if (retry_opens_) return now_ + kMillisecond;
  // A point that has passed is not a deadline: what could start then did start, the rest waits for a completion.
  Instant next = next_background_sync();
  const Instant group = journaling_ ? earliest_group() : Instant{};
  if (journaling_ && group > now_ && !journaling_->retiring.empty()) next = std::min(next, group);
  if (!parked_.empty()) next = std::min(next, std::max(parked_.top().until, logs_[parked_.top().log].patient_until));
  if (waiting_.empty()) return next;
  const Instant segments = earliest_start(Role::segment), wals = earliest_start(Role::wal);
  for (const LogId id : waiting_) {
    const Log& log = logs_[id];
    const Instant own = log.role == Role::wal ? wals : segments;
    const Instant start = std::max(log.not_before, takes_journal(log) ? std::max(group, log.patient_until) : own);
    if (!log.in_barrier && start > now_) next = std::min(next, start);
  }
  return next;
}

}  // namespace rq::storage
