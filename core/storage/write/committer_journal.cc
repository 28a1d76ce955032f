// The Committer at feature level 3: which commits go through the journal, the background sync, and retirements. The invariants
// that the comments name are those of journal.h.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/write/committer_jobs.h"

namespace rq::storage {
namespace {

// From here on, writing the bytes twice costs more than the writes of metadata that the file's own fsync needs.
constexpr std::uint64_t kLargeAppendBytes = 128 << 10;
constexpr std::uint64_t kStartSteps = 16;  // The start moves about so many times in a lap.

}  // namespace

void Committer::use_journal(ScriptRetries& retries, const DataPaths& paths, const JournalHeader& header) {
  journaling_ = std::make_unique<Journaling>(host_, retries, paths, header, this);
  Journaling& j = *journaling_;
  j.group_blocks_max = std::min(kJournalGroupBlocksMax, header.blocks / 4);
  j.large_bytes = std::min(kLargeAppendBytes, j.group_blocks_max * kJournalBlockBytes / 2);
  io::bind<&Committer::on_synced>(j.sync_op, this);
}

bool Committer::journal_empty() const {
  return !journaling_ || (journaling_->groups.empty() && journaling_->journal.empty() && !journaling_->sync_op.in_flight);
}

std::size_t Committer::journaled_files() const {
  return journaling_ && journaling_->takes_commits ? journaling_->unsynced.size() : 0;
}

JournalMetrics Committer::journal_metrics() const {
  if (!journaling_) return {};
  const Journal& journal = journaling_->journal;
  JournalMetrics metrics = journaling_->metrics;
  metrics.size_bytes = journal.blocks() * kJournalBlockBytes;
  metrics.used_bytes = (journal.head() - journal.start()) * kJournalBlockBytes;
  metrics.written_bytes = (journal.head() - 1) * kJournalBlockBytes;
  metrics.unsynced_files = journaling_->unsynced.size() + journaling_->syncing.size();
  return metrics;
}

// --- the copy of what no barrier covers yet

void Committer::copy_for_journal(Log& log, const Slice& bytes) {
  if (log.copy_from != log.covered || log.appended - log.covered > journaling_->large_bytes) {
    log.copy.clear();
    log.copy_from = kNoCopy;
  } else if (!log.copy.empty() && log.copy.back().joins(bytes)) {
    log.copy.back().extend(bytes.size());
  } else {
    log.copy.push_back(bytes);
  }
}

bool Committer::takes_journal(const Log& log) const {
  return journaling_ && journaling_->takes_commits && log.copy_from == log.covered &&  // I4
         (journaling_->takes_new_files || journaling_->unsynced.contains(log.id));
}

bool Committer::fits_journal(LogId id, std::uint64_t more_bytes) const {
  const Log& log = logs_[id];
  return takes_journal(log) && log.appended - log.covered + more_bytes <= journaling_->large_bytes;
}

bool Committer::has_unsynced_entries(const Log& log) const {
  return journaling_ && (log.syncing || journaling_->unsynced.contains(log.id));
}

void Committer::note_synced(const Log& log) {
  if (journaling_) journaling_->unsynced.take(log.id);
}

// --- groups

// After a power loss, a replay has to find space for every byte that is only in the journal.
void Committer::assess_journal(Now now) {
  Journaling& j = *journaling_;
  j.journal.open(now.mono);
  const std::uint64_t space = reserve_ != nullptr ? reserve_->for_replay() : UINT64_MAX;
  std::uint64_t needed =
      j.unsynced.bytes() + (j.unsynced.size() + Journal::kWritersMax * j.group_blocks_max) * kJournalBlockBytes;
  for (const UnsyncedFiles::File& file : j.syncing) needed += file.bytes + kJournalBlockBytes;
  const bool gathering = !j.groups.empty() && j.groups.back().end == 0;
  j.has_room = j.journal.is_open() && j.journal.free_blocks() >= (gathering ? 2 : 1) * j.group_blocks_max;
  RQ_SOMETIMES(j.journal.is_open() && !j.has_room, "journal: it is full, and commits sync their own files");
  j.takes_commits = j.has_room && !own_files_ && needed <= space;
  j.takes_new_files = j.unsynced.size() + j.syncing.size() < handles_.limit() - handles_.limit() / 4 && !retry_opens_;
  const bool paced = j.takes_commits && j.takes_new_files;
  j.room = paced ? std::min(j.journal.blocks() - 2 * j.group_blocks_max, space / kJournalBlockBytes) : 0;
}

Instant Committer::earliest_group() const {
  if (!journaling_->groups.empty()) return journaling_->groups.back().started + kNextBarrierAfterNs;
  return arrived_ < expected_ ? hold_until_ : Instant{};
}

// A group first gathers: the appends of its logs are submitted, and write_group() waits for their results.
void Committer::start_group(Now now) {
  Journaling& j = *journaling_;
  const bool writer_free = j.groups.empty() || (j.groups.size() < Journal::kWritersMax && j.groups.back().end != 0);
  if (!j.has_room || !writer_free || now.mono < earliest_group() || (waiting_.empty() && j.retiring.empty())) return;
  Group& group = j.next;
  std::uint64_t bytes = 0;
  const auto fits = [&](const Log& log, std::uint64_t data) {
    const std::uint64_t with = bytes + JournalGroup::entry_bytes(j.relative(log), data);
    if (JournalGroup::blocks_for(with) > j.group_blocks_max) return false;
    bytes = with;
    return true;
  };
  for (const LogId id : j.retiring) {
    Log& log = logs_[id];
    if (log.in_barrier || has_unsynced_entries(log) || !fits(log, 0)) continue;  // I6
    log.in_barrier = true;
    group.retirements.push_back(id);
  }
  const auto may_join = [&](const Log& log) {
    return log.life == Life::active && log.durable < log.wanted && may_start(log, now) && takes_journal(log);
  };
  const auto starts_one = [&](LogId id) { return now.mono >= logs_[id].patient_until && may_join(logs_[id]); };
  if (bytes == 0 && std::ranges::none_of(waiting_, starts_one)) return;
  std::erase_if(waiting_, [&](LogId id) {
    Log& log = logs_[id];
    if (!may_join(log) || !fits(log, log.appended - log.covered)) return false;
    group.parts.push_back({id, log.covered, log.appended, group.pieces.size(), log.copy.size()});
    group.pieces.insert(group.pieces.end(), std::make_move_iterator(log.copy.begin()), std::make_move_iterator(log.copy.end()));
    enter_barrier(log);
    if (log.role == Role::segment) expected_ = 0;
    return true;
  });
  if (bytes == 0) return;
  group.started = now.mono;
  j.groups.push_back(std::exchange(j.next, std::move(j.spare)));
}

void Committer::write_group(Now now) {
  Journaling& j = *journaling_;
  if (j.groups.empty() || j.groups.back().end != 0) return;
  Group& group = j.groups.back();
  const auto written = [&](const Group::Part& part) { return logs_[part.log].written >= part.covered; };
  const auto ended = [&](const Group::Part& part) { return written(part) || logs_[part.log].lacks_space(); };
  if (!std::ranges::all_of(group.parts, ended)) return;
  JournalGroup& encoded = j.journal.begin_group();
  const Sequence sequence = j.journal.head();
  std::erase_if(group.parts, [&](const Group::Part& part) {
    Log& log = logs_[part.log];
    if (!written(part) || log.life != Life::active) {  // I4
      leave_barrier(log, std::nullopt);
      return true;
    }
    std::span<const Slice> pieces = std::span(group.pieces).subspan(part.first_piece, part.pieces);
    encoded.add_append(j.relative(log), part.from, static_cast<std::uint32_t>(part.covered - part.from));
    for (const Slice& piece : pieces) encoded.add_bytes(piece.bytes());
    j.unsynced.add({part.log, sequence, now.mono, part.covered - part.from});
    log.last_entry = sequence;
    return false;
  });
  group.pieces.clear();
  for (const LogId id : group.retirements) encoded.add_retirement(j.relative(logs_[id]));
  j.journal.write_group();
  group.end = j.journal.head();
  ++barriers_;
  ++j.metrics.groups;
}

void Committer::on_journal(void* self) {
  Committer& c = *static_cast<Committer*>(self);
  Journaling& j = *c.journaling_;
  if (!c.fault_) c.fault_ = j.journal.fault();
  while (!c.fault_ && !j.groups.empty() && j.groups.front().end != 0 && j.groups.front().end <= j.journal.durable()) {
    Group& group = j.groups.front();
    const std::uint64_t took_us = c.note_end(group.started);
    const auto has = [&](Role role) {
      return std::ranges::any_of(group.parts, [&](const Group::Part& part) { return c.logs_[part.log].role == role; });
    };
    if (has(Role::segment)) c.segment_barrier_us_.add_us(took_us);
    if (has(Role::wal)) c.wal_barrier_us_.add_us(took_us);
    j.metrics.wait_us.add_us(took_us, static_cast<std::uint32_t>(group.parts.size()));
    for (const Group::Part& part : group.parts) {
      if (took_us >= kSlowBarrierUs) c.slow_bytes_ += 2 * (part.covered - part.from);
      c.leave_barrier(c.logs_[part.log], part.covered);
    }
    for (const LogId id : group.retirements) {
      c.logs_[id].last_entry = 0;
      c.leave_barrier(c.logs_[id], std::nullopt);
    }
    group.parts.clear();
    group.retirements.clear();
    group.end = 0;
    j.spare = std::move(group);
    j.groups.erase(j.groups.begin());
  }
}

// --- retirements

bool Committer::retire(LogId id, Retirement& waiter) {
  Log& log = logs_[id];
  if (!journaling_) return true;
  RQ_CHECK(log.retirement == nullptr && log.durable == log.appended);
  if (log.last_entry < journaling_->journal.start()) return true;
  RQ_SOMETIMES(true, "journal: a file is retired");
  log.retirement = &waiter;
  journaling_->retiring.push_back(id);
  return false;
}

void Committer::end_retirements() {
  Journaling& j = *journaling_;
  for (const LogId id : std::exchange(j.retiring, {})) {
    Log& log = logs_[id];
    if (log.last_entry >= j.journal.start() || log.in_barrier) {
      j.retiring.push_back(id);
      continue;
    }
    Retirement& waiter = *std::exchange(log.retirement, nullptr);
    waiter.done(waiter.self);
  }
}

// --- the background sync

void Committer::sync_in_background(Now now) {
  Journaling& j = *journaling_;
  if (j.sync_op.in_flight) return;
  std::vector<LogId> due;
  for (const LogId id : j.retiring)
    if (j.unsynced.contains(id) && due.size() < UnsyncedFiles::kHurriedBatchFiles) due.push_back(id);
  if (due.empty()) due = j.unsynced.due(j.journal.head(), j.room, now.mono);
  std::vector<io::BarrierFile> files;
  for (const LogId id : due) {
    Log& log = logs_[id];
    if (log.lacks_space()) continue;  // Cutting it back syncs it.
    log.syncing = true;
    j.syncing.push_back(j.unsynced.take(id));
    files.push_back({log.handle.file(), io::Durability::data});
  }
  if (files.empty()) return;
  j.metrics.file_syncs += files.size();
  host_.disk.barrier(j.sync_op, files);
}

void Committer::on_synced(io::Op& op) {
  Journaling& j = *journaling_;
  const bool again =
      op.error.code == io::Errc::no_space &&
      std::ranges::any_of(j.syncing, [this](const UnsyncedFiles::File& file) { return logs_[file.id].lacks_space(); });
  if (op.error && !again) {
    fail(logs_[j.syncing.front().id].path, op.error);
    fault_->what += " (the background sync of " + std::to_string(j.syncing.size()) + " files)";
  }
  for (const UnsyncedFiles::File& file : std::exchange(j.syncing, {})) {
    Log& log = logs_[file.id];
    log.syncing = false;
    if (again) j.unsynced.add(file);
    if (log.lacks_space() && log.life == Life::active && !fault_) cut_back(log);
    release_if_idle(log);
    drop_if_done(log);
  }
}

void Committer::move_journal_start() {
  Journaling& j = *journaling_;
  Sequence start = std::min(j.journal.durable(), j.unsynced.oldest().value_or(UINT64_MAX));  // I5
  for (const UnsyncedFiles::File& file : j.syncing) start = std::min(start, file.since);
  const std::uint64_t gain = start - j.journal.start();
  if (gain > 0 && (gain >= j.journal.blocks() / kStartSteps || j.room == 0 || start == j.journal.head()))
    j.journal.move_start(start);
}

Instant Committer::next_background_sync() const {
  if (!journaling_ || journaling_->sync_op.in_flight) return Instant::never();
  const Instant due = journaling_->unsynced.next_due();
  return due > now_ ? due : Instant::never();
}

}  // namespace rq::storage
