// What holds for the Committer between two turns. The simulator and the tests call this.
#include <algorithm>
#include <vector>

#include "core/base/check.h"
#include "core/storage/write/committer_jobs.h"

namespace rq::storage {

void Committer::check_invariants() const {
  for (const Log& log : logs_)
    if (log.life != Life::free) check_log(log);
  check_lists();
  check_barriers();
  if (journaling_) check_journal();
}

void Committer::check_log(const Log& log) const {
  RQ_CHECK(log.durable <= log.covered && log.covered <= log.submitted && log.submitted <= log.appended);  // I1
  RQ_CHECK(log.written <= log.submitted && log.wanted <= log.appended);
  RQ_CHECK(log.cut_op.in_flight == (log.space == Space::cutting_back));  // I5
  RQ_CHECK(log.again.empty() == (log.space == Space::enough));
  RQ_CHECK(log.wish != Wish::parked || log.dirty);
  if (log.life != Life::active || fault_) return;
  RQ_CHECK(log.dirty == (log.submitted < log.appended) && log.dirty == !log.pieces.empty());
  RQ_CHECK(log.in_barrier || log.covered == log.durable);
  RQ_CHECK(log.wanted <= log.covered || log.wish != Wish::none);  // Otherwise somebody would wait for ever.
  RQ_CHECK(log.handle.state() != WriteHandles::State::idle || log.durable == log.appended);  // I4
}

// Each list names exactly the logs whose state says so, and each of them once.
void Committer::check_lists() const {
  struct Mentions {
    int free = 0, dirty = 0, waiting = 0, barriers = 0, syncing = 0, retiring = 0;
    bool wakes = false;
  };
  std::vector<Mentions> mentions(logs_.size());
  for (const LogId id : free_) ++mentions[id].free;
  for (const LogId id : dirty_) ++mentions[id].dirty;
  for (const LogId id : waiting_) ++mentions[id].waiting;
  for (auto parked = parked_; !parked.empty(); parked.pop())
    mentions[parked.top().log].wakes |= parked.top().until == logs_[parked.top().log].not_before;
  for (const auto& job : barrier_jobs_)
    if (job->running)
      for (const BarrierJob::Part& part : job->parts) ++mentions[part.log].barriers;
  if (journaling_) {
    for (const Group& group : journaling_->groups) {
      for (const Group::Part& part : group.parts) ++mentions[part.log].barriers;
      for (const LogId id : group.retirements) ++mentions[id].barriers;
    }
    for (const UnsyncedFiles::File& file : journaling_->syncing) ++mentions[file.id].syncing;
    for (const LogId id : journaling_->retiring) ++mentions[id].retiring;
  }
  std::size_t held_handles = 0, idle_handles = 0;
  for (const Log& log : logs_) {
    const Mentions& in = mentions[log.id];
    RQ_CHECK(in.free == (log.life == Life::free));
    RQ_CHECK(in.dirty == (log.dirty && log.wish != Wish::parked));
    RQ_CHECK(in.waiting == (log.wish == Wish::waiting));
    RQ_CHECK(in.wakes || log.wish != Wish::parked);
    RQ_CHECK(in.barriers == log.in_barrier);  // I2
    RQ_CHECK(in.syncing == log.syncing);
    RQ_CHECK(in.retiring == (log.retirement != nullptr));
    held_handles += log.handle.state() != WriteHandles::State::closed;
    idle_handles += log.handle.state() == WriteHandles::State::idle;
  }
  handles_.check_invariants(held_handles, idle_handles);
}

void Committer::check_barriers() const {
  std::size_t running = 0;
  for (const auto& job : barrier_jobs_) {
    if (!job->running) continue;
    ++running;
    for (const auto& other : barrier_jobs_)
      if (other != job && other->running && other->role == job->role && !job->may_overlap && other->started <= job->started)
        RQ_CHECK(job->started - other->started >= kNextBarrierAfterNs);  // I2
  }
  RQ_CHECK(running == running_barriers_ && running <= kBarriersMax);
}

// The numbers here are those of journal.h.
void Committer::check_journal() const {
  const Journaling& j = *journaling_;
  const Sequence start = j.journal.start(), durable = j.journal.durable(), head = j.journal.head();
  RQ_CHECK(start <= durable && durable <= head && head <= start + j.journal.blocks());  // I1
  if (fault_) return;

  // I1: the groups on their way fill the ring from `durable` to `head` in order, and only the newest can still be gathering.
  Sequence end = durable;
  for (const Group& group : j.groups) {
    const bool gathering = group.end == 0;
    RQ_CHECK(gathering ? &group == &j.groups.back() : group.end > end);
    end = std::max(end, group.end);
    for (const Group::Part& part : group.parts) {
      const Log& log = logs_[part.log];
      RQ_CHECK(part.from == log.durable && part.covered == log.covered);  // I4
      RQ_CHECK(gathering || part.covered <= log.written);                 // I4
    }
    for (const LogId id : group.retirements) RQ_CHECK(!has_unsynced_entries(logs_[id]));  // I6
  }
  RQ_CHECK(end == head && j.groups.size() <= Journal::kWritersMax);

  RQ_CHECK(start <= j.unsynced.oldest().value_or(start));                           // I5
  for (const UnsyncedFiles::File& file : j.syncing) RQ_CHECK(start <= file.since);  // I5
  for (const Log& log : logs_) {
    if (!has_unsynced_entries(log)) continue;
    RQ_CHECK(log.handle.state() == WriteHandles::State::busy);  // I5
    RQ_CHECK(log.last_entry >= start);                          // I6: retire() would wait for the sync.
  }
}

}  // namespace rq::storage
