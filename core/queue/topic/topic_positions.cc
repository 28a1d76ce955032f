// Which positions of a Topic belong to whom.
#include <algorithm>

#include "core/queue/topic/topic.h"
#include "core/queue/topic/withheld.h"

namespace rq::queue {

Position Topic::finished_through() const {
  Position finished = lanes_.empty() ? 0 : log_->written();
  for (const auto& [name, lane] : lanes_) finished = std::min(finished, lane->channel().ack_floor());
  return finished;
}

Position Topic::passed_through() const {
  Position passed = lanes_.empty() ? 0 : log_->written();
  for (const auto& [name, lane] : lanes_) passed = std::min(passed, lane->channel().passed_through());
  return passed;
}

Position Topic::routed_through() const {
  if (manifest->unrouted_from) return *manifest->unrouted_from - 1;
  // A Channel that was emptied or created during the pause starts behind what the Topic held, and will never get that.
  return paused() ? std::max({paused_at_, manifest->expired_through, finished_through()}) : log_->deliverable();
}

std::uint64_t Topic::unrouted_depth() const {
  if (!log_) return 0;
  if (memory.in_use() && manifest->unrouted_from) return log_->stored_messages();
  const Position deliverable = log_->deliverable(), after = routed_through();
  if (after >= deliverable) return 0;
  const std::uint64_t stored = deliverable - after - log_->absent_count(after + 1, deliverable);
  return stored - (manifest->unrouted_from ? std::min(stored, Withheld(*this, {}).count_between(after, deliverable)) : 0);
}

}  // namespace rq::queue
