#include "core/queue/scrub.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/compaction.h"
#include "core/queue/topic.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kIntervalSecondsMax = 1ull << 33;

}  // namespace

Scrub::Scrub(Shared& shared) : shared_(shared), pace_(shared.options.scrub_bytes_per_second) {
  io::bind<&Scrub::on_op>(op_, this);
}

void Scrub::request(WaiterId waiter) {
  waiting_.push_back(waiter);
  if (ended_) answer(waiting_, {Code::exiting, "exiting"});
}

void Scrub::answer(std::vector<WaiterId>& waiters, const Outcome& outcome) {
  for (WaiterId waiter : waiters) shared_.events.scrubbed.push_back({waiter, outcome, outcome.ok() ? records_ : 0});
  waiters.clear();
}

void Scrub::end(const Outcome& outcome) {
  ended_ = true;
  next_pass_ = Instant::never();
  answer(serving_, outcome);
  answer(waiting_, outcome);
}

Instant Scrub::next_deadline(Now now) const {
  if (op_.in_flight) return Instant::never();
  if (running_) return ended_ ? now.mono : std::max(pace_.ready_at(), now.mono);
  return ended_ ? Instant::never() : next_pass_;
}

void Scrub::begin_pass(Now now) {
  running_ = true;
  began_ = now.mono;
  pace_ = ScrubPace(shared_.options.scrub_bytes_per_second);
  records_ = 0;
  topic_.clear();
  serving_.swap(waiting_);
}

void Scrub::end_pass(Now now) {
  running_ = false;
  if (ended_) return;
  shared_.metrics.scrub_us.add_us(microseconds_between(began_, now.mono));
  shared_.host.log.log(io::Level::info, "scrub_done", "records=" + std::to_string(records_));
  answer(serving_, {});
  const auto interval = static_cast<std::int64_t>(std::min(shared_.options.scrub_interval_seconds, kIntervalSecondsMax));
  next_pass_ = now.mono + interval * kSecond;
}

// The lowest segment under lease of the Topic where the pass is, or of the next one that has any. False at the end of the pass.
// Its check does not begin while its files change.
bool Scrub::next_segment(const Topics& topics) {
  auto at = topics.find(topic_);
  if (at == topics.end() || at->second->owner() != owner_ || at->second->disk() == nullptr ||
      at->second->disk()->leased() == nullptr) {
    for (at = topics.upper_bound(topic_); at != topics.end(); ++at)
      if (at->second->live() && at->second->disk() != nullptr && at->second->disk()->lease_sealed()) break;
    if (at == topics.end()) return false;
    topic_ = at->first;
    owner_ = at->second->owner();
  }
  const storage::SegmentInfo& segment = *at->second->disk()->leased();
  if (!at->second->disk()->settled(segment.base)) return true;
  check_.begin(shared_.paths.segment(topic_, segment.base), shared_.paths.sidecar(topic_, segment.base), segment);
  counted_ = 0;
  checking_ = true;
  return true;
}

// Collection's boundary costs a look at every Channel, so it is only found when a read is due.
bool Scrub::delays_removal(const Topic& topic, Now now) const {
  if (!pace_.yielded() || io::planted(shared_.host, "scrub_keeps_finished_segments")) return false;
  const storage::SegmentInfo& segment = *topic.disk()->leased();
  return shared_.compaction->waits_to_replace(topic, segment.base) ||
         (now.mono >= pace_.ready_at() && segment.last_position < topic.collection.needed_from(now));
}

void Scrub::end_segment(Topic& topic, Now now) {
  checking_ = false;
  const bool skipped = std::exchange(skipping_, false);
  if (ended_ || !topic.live()) {
    RQ_SOMETIMES(!ended_, "scrub: a Topic is deleted while its segments are read");
    topic.disk()->release_leases();
    topic.mark();
    return;
  }
  if (check_.out_of_handles()) return pace_.pause_until(now.mono + storage::ScriptRetries::kAfterNs);
  if (check_.fault()) {
    storage::Fault fault = *check_.fault();
    fault.file = shared_.paths.relative(fault.file);
    fault.what = "scrub of Topic " + topic.name() + ": " + fault.what;
    shared_.set_fault(fault);
    return;
  }
  RQ_SOMETIMES(skipped, "scrub: a segment is skipped because its removal waits");
  if (!skipped) records_ += check_.records();
  topic.disk()->release_leased();
  if (topic.removes_prefix()) topic.mark();  // an eviction may wait for it
}

void Scrub::advance(Now now, const Topics& topics) {
  const std::uint64_t slow = shared_.committer.slow_bytes() - std::exchange(slow_bytes_, shared_.committer.slow_bytes());
  if (running_ && !io::planted(shared_.host, "scrub_ignores_slow_commits")) pace_.note_slow_commits(slow, now.mono);
  while (!op_.in_flight && !shared_.fault) {
    if (!running_) {
      if (ended_ || (waiting_.empty() && now.mono < next_pass_)) return;
      begin_pass(now);
    }
    if (!checking_) {
      const auto at = topics.find(topic_);
      const bool holds = at != topics.end() && at->second->owner() == owner_ && at->second->disk() != nullptr &&
                         at->second->disk()->leased() != nullptr;
      if (holds && (ended_ || !at->second->live())) {
        end_segment(*at->second, now);
        continue;
      }
      if (!ended_ && now.mono < pace_.ready_at()) return;
      if (ended_ || !next_segment(topics)) {
        end_pass(now);
        continue;
      }
      if (!checking_) return pace_.pause_until(now.mono + storage::ScriptRetries::kAfterNs);
    }
    Topic& topic = *topics.at(topic_);  // its deletion waits for the lease
    skipping_ = skipping_ || (topic.live() && delays_removal(topic, now));
    if (ended_ || !topic.live() || skipping_) {
      check_.give_up();
    } else if (now.mono < pace_.ready_at()) {
      return;
    }
    if (check_.poll({shared_.host.disk, op_})) end_segment(topic, now);
    pace_.note_read(check_.bytes_read() - std::exchange(counted_, check_.bytes_read()), now.mono);
  }
}

}  // namespace rq::queue
