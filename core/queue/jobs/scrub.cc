#include "core/queue/jobs/scrub.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kIntervalSecondsMax = 1ull << 33;

}  // namespace

Scrub::Scrub(Shared& shared, const TopicTable& topics, const Compaction& compaction)
    : shared_(shared), topics_(topics), compaction_(compaction), pace_(shared.options.scrub_bytes_per_second) {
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

void Scrub::fail_all(const Outcome& outcome) {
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

Topic* Scrub::leaseholder() const {
  Topic* topic = topics_.find(topic_id_);
  return topic != nullptr && topic->disk() != nullptr && topic->disk()->leased() != nullptr ? topic : nullptr;
}

// The lowest segment under lease of the Topic where the pass is, or of the next one that has any. False at the end of the pass.
// Its check does not begin while its files change.
bool Scrub::next_segment() {
  if (leaseholder() == nullptr) {
    auto at = topics_.upper_bound(topic_);
    for (; at != topics_.end(); ++at)
      if (at->second->live() && at->second->disk() != nullptr && at->second->disk()->lease_sealed()) break;
    if (at == topics_.end()) return false;
    topic_ = at->first;
    topic_id_ = at->second->id();
  }
  const storage::TopicLog& log = *topics_.at(topic_id_).disk();
  const storage::SegmentInfo& segment = *log.leased();
  if (!log.settled(segment.base)) return true;
  check_.begin(shared_.paths.segment(topic_, segment.base), shared_.paths.sidecar(topic_, segment.base), segment);
  counted_ = 0;
  checking_ = true;
  return true;
}

// Collection's boundary costs a look at every Channel, so it is only found when a read is due.
bool Scrub::delays_removal(const Topic& topic, Now now) const {
  if (!pace_.yielded()) return false;
  const storage::SegmentInfo& segment = *topic.disk()->leased();
  return compaction_.waits_to_replace(topic, segment.base) ||
         (now.mono >= pace_.ready_at() && segment.last_position < topic.retention.collectable_below(now));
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

void Scrub::advance(Now now) {
  const std::uint64_t slow = shared_.committer.slow_bytes() - std::exchange(slow_bytes_, shared_.committer.slow_bytes());
  if (running_) pace_.note_slow_commits(slow, now.mono);
  while (!op_.in_flight && !shared_.fault) {
    if (!running_) {
      if (ended_ || (waiting_.empty() && now.mono < next_pass_)) return;
      begin_pass(now);
    }
    if (!checking_) {
      if (Topic* topic = leaseholder(); topic != nullptr && (ended_ || !topic->live())) {
        end_segment(*topic, now);
        continue;
      }
      if (!ended_ && now.mono < pace_.ready_at()) return;
      if (ended_ || !next_segment()) {
        end_pass(now);
        continue;
      }
      if (!checking_) return pace_.pause_until(now.mono + storage::ScriptRetries::kAfterNs);
    }
    Topic& topic = topics_.at(topic_id_);  // its deletion waits for the lease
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
