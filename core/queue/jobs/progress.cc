#include "core/queue/jobs/progress.h"

#include <algorithm>

namespace rq::queue {

void measure_progress(const Shared& shared, const ChannelLane& lane, std::uint64_t requeued, ChannelStats& row, Now now) {
  constexpr std::int64_t kRecentNs = 10 * kSecond;
  for (const ConsumerId id : lane.consumers)
    row.unanswered_seconds = std::max(row.unanswered_seconds, shared.consumers.find(id)->unanswered_seconds(now.mono));
  // Requeues say nothing about today's consumers once their messages were emptied, have expired or are dead letters.
  const ChannelLane::Requeues& requeues = lane.requeues_since_finish;
  if (requeues.count == 0 || row.depth == 0 || (requeued == 0 && now.mono - requeues.last > kRecentNs)) return;
  row.requeues_since_finish = requeues.count;
  row.requeuing_seconds = microseconds_between(requeues.first, now.mono) / 1'000'000;
}

}  // namespace rq::queue
