// Scrub: reads every sealed segment of every Topic at a bounded rate and checks it against what was recorded at sealing. A pass
// goes through the Topics by name; it begins at its time, and at once when somebody asks for one.
//
//  I1 One segment at a time, one call in flight, at most 1 MiB of memory.
//  I2 The sealed segments of a Topic are leased when the pass reaches it, and given back one by one: collection, eviction and the
//     deletion of the Topic wait for what is leased. A Topic that is being deleted gets its leases back at the next completion.
//  I3 Whatever does not match is a storage fault that names file, offset and position.
//  I4 A pass that has yielded to commits (scrub_pace.h) skips the segments that collection or compaction is about to remove.
//     Otherwise its leases would fill the disk of a busy Broker.
#pragma once

#include <string>
#include <vector>

#include "core/queue/jobs/compaction.h"
#include "core/queue/jobs/scrub_pace.h"
#include "core/storage/recovery/segment_check.h"

namespace rq::queue {

class Scrub final : public Job {
 public:
  Scrub(Shared& shared, const TopicTable& topics, const Compaction& compaction);

  void schedule(Instant first) { next_pass_ = first; }
  // A pass of its own for this waiter, behind the one that runs. One ScrubDone follows.
  void request(WaiterId waiter);
  void advance(Now now) override;
  // Every waiter gets the outcome; the pass ends, and no further one begins.
  void fail_all(const Outcome& outcome) override;

  Instant next_deadline(Now now) const override;
  bool idle() const override { return !running_ && !op_.in_flight; }  // nothing is open
  bool asked() const override { return !waiting_.empty() || !serving_.empty(); }

 private:
  void on_op(io::Op&) {}
  void begin_pass(Now now);
  Topic* leaseholder() const;  // the Topic where the pass is, while it has leases
  bool next_segment();
  bool delays_removal(const Topic& topic, Now now) const;
  void end_segment(Topic& topic, Now now);
  void end_pass(Now now);
  void answer(std::vector<WaiterId>& waiters, const Outcome& outcome);

  Shared& shared_;
  const TopicTable& topics_;
  const Compaction& compaction_;
  io::Op op_;
  storage::SegmentCheck check_;
  std::vector<WaiterId> waiting_, serving_;  // for the next pass; for this one
  Instant next_pass_ = Instant::never();
  bool running_ = false;
  bool checking_ = false;  // check_ has a segment
  bool skipping_ = false;  // that segment
  bool ended_ = false;
  Instant began_{};
  ScrubPace pace_;
  std::uint64_t slow_bytes_ = 0;      // of the Committer's count: already in pace_
  std::uint64_t counted_ = 0;         // of check_.bytes_read(): already in pace_
  std::uint64_t records_ = 0;         // of this pass
  std::string topic_;                 // where the pass is; the segment's Topic while checking_
  TopicId topic_id_ = TopicId::none;  // of that Topic: another one may have its name by now
};

}  // namespace rq::queue
