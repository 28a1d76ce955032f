#include "core/queue/jobs/collection_ticks.h"

#include <algorithm>

namespace rq::queue {

void CollectionTicks::run(Now now) {
  if (visits_left_ == 0) {
    begun_ = true;
    compaction_.begin();
    visits_left_ = kTopicsMax;
    tick_ends_ = now.mono + kPeriodNs;
  }
  bool writes = false;
  auto at = topics_.upper_bound(after_);
  for (; !writes && visits_left_ > 0 && at != topics_.end(); --visits_left_, ++at) {
    writes = visit(*at->second, now);
    after_ = at->first;
  }
  if (at == topics_.end()) {
    after_.clear();
    visits_left_ = 0;
  }
  next_at_ = now.mono + (shared_.committer.slow(now.mono) ? 2 : 1) * kSpacingNs;
  if (visits_left_ == 0) next_at_ = std::max(next_at_, tick_ends_);
}

bool CollectionTicks::visit(Topic& topic, Now now) {
  const bool wrote_before = topic.work.writing();
  other_owners_.release_unclaimed(topic, now);
  topic.history.review();
  topic.collection.start(now);
  topic.readers.save(now);
  topic.redriven.retry();
  topic.cancelled.review();
  topic.unique.review(now);
  topic.limit.log_drops(now);
  compaction_.look_at(topic);
  return topic.work.writing() && !wrote_before;
}

}  // namespace rq::queue
