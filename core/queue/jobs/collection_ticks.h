// Visits up to 128 Topics every five seconds, for garbage collection and the other work that has no event of its own.
//
//  I1 The visits that write to the disk are spread over the tick, so that commits find no burst of fsyncs before them.
//  I2 While commits are slow, those visits are twice as far apart. Freeing scarce space does not wait for a visit.
#pragma once

#include <string>

#include "core/queue/jobs/compaction.h"
#include "core/queue/jobs/other_owners.h"

namespace rq::queue {

class CollectionTicks {
 public:
  static constexpr std::int64_t kPeriodNs = 5 * kSecond;
  static constexpr std::int64_t kTopicsMax = 128;  // per tick
  static constexpr std::int64_t kSpacingNs = kPeriodNs / kTopicsMax;

  CollectionTicks(Shared& shared, TopicTable& topics, OtherOwners& other_owners, Compaction& compaction)
      : shared_(shared), topics_(topics), other_owners_(other_owners), compaction_(compaction) {}

  void schedule(Instant first) { next_at_ = first; }
  Instant next_at() const { return next_at_; }
  void run(Now now);                     // when next_at() has come
  bool begun() const { return begun_; }  // The first tick has come.

 private:
  bool visit(Topic& topic, Now now);  // True if that has begun to write.

  Shared& shared_;
  TopicTable& topics_;
  OtherOwners& other_owners_;
  Compaction& compaction_;
  Instant next_at_ = Instant::never(), tick_ends_{};
  std::int64_t visits_left_ = 0;  // in this tick
  std::string after_;             // the Topic that was visited last
  bool begun_ = false;
};

}  // namespace rq::queue
