// What the unfinished messages of a Topic cost: how long they have waited, and the disk that they keep from collection. Each
// figure takes a few searches per Channel and reads nothing.
#include <algorithm>

#include "core/queue/topic.h"

namespace rq::queue {

void Topic::measure_backlog(TopicStats& stats, Now now) {
  if (stats.unrouted_depth > 0)
    if (const std::int64_t since_ns = log_->stored_since(routed_through()); since_ns <= now.wall.ns)
      stats.oldest_unrouted_ms = since_ns / kMillisecond;
  const Position end = log_->next_position();
  Position unfinished_from = end, needed_from = end;  // over all durable Channels
  for (ChannelStats& row : stats.channels) {
    Channel& channel = lane(row.name)->channel();
    // Without a ready consumer the cursor may stand before delayed messages, which only their count tells from waiting ones.
    const bool waits = row.depth > row.in_flight_count + row.deferred_count;
    const Position waiting = waits ? channel.lowest_waiting(*log_, now).value_or(end) : end;
    if (const std::int64_t since_ns = log_->stored_since(waiting - 1); since_ns < now.wall.ns)
      row.waiting_seconds = static_cast<std::uint64_t>((now.wall.ns - since_ns) / kSecond);
    if (disk_ == nullptr || row.ephemeral) continue;
    const Position unfinished = channel.ack_floor() + 1;
    // What the Channel would still need if its delayed messages were gone.
    const Position needed = row.deferred_count == 0 ? unfinished : std::min(waiting, channel.lowest_in_flight().value_or(end));
    row.retained_bytes = disk_->sealed_bytes_between(unfinished, end);
    row.delayed_retained_bytes = disk_->sealed_bytes_between(unfinished, needed);
    unfinished_from = std::min(unfinished_from, unfinished);
    needed_from = std::min(needed_from, needed);
  }
  if (disk_ != nullptr)
    stats.delayed_retained_bytes = disk_->sealed_bytes_between(unfinished_from, std::min(needed_from, bootstrap_start(now)));
}

}  // namespace rq::queue
