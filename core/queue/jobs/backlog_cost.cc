#include "core/queue/jobs/backlog_cost.h"

#include <algorithm>
#include <limits>

#include "core/queue/topic/withheld.h"

namespace rq::queue {
namespace {

struct Waiting {
  Position lowest = 0;
  WallTime since{std::numeric_limits<std::int64_t>::max()};
};

Waiting waiting_in(Topic& topic, const ChannelStats& row, Now now) {
  const storage::MessageLog& log = *topic.log();
  Waiting waiting{.lowest = log.next_position()};
  // Without a ready consumer the cursor may stand before delayed messages, which only their count tells from waiting ones.
  if (row.depth <= row.in_flight_count + row.deferred_count) return waiting;
  ChannelLane* lane = topic.lane(row.name);
  waiting.since = topic.due_sample.first_due(now.wall, [&](Position position) {
    return position > row.ack_cursor && position <= log.deliverable() &&
           (lane == nullptr || lane->channel().is_fresh(position)) && log.next_present(position) == position;
  });
  if (lane != nullptr)
    return {lane->channel().lowest_waiting(log, now).value_or(waiting.lowest),
            std::min(waiting.since, lane->channel().waiting_since(log, now))};
  const Withheld withheld(topic, row.name);
  Position first = waiting.lowest = row.ack_cursor + 1;
  for (std::size_t runs = 0; runs < Channel::kWaitingRunsMax && first <= log.deliverable(); ++runs) {
    const Position end = withheld.next_set(first).value_or(log.deliverable() + 1);
    waiting.since = std::min(waiting.since, log.first_due({first, end - 1}));
    first = withheld.next_clear(end);
  }
  return waiting;
}

}  // namespace

void measure_backlog(Topic& topic, TopicStats& stats, Now now) {
  const storage::MessageLog& log = *topic.log();
  const storage::TopicLog* disk = topic.disk();
  if (stats.unrouted_depth > 0)
    if (const std::int64_t since_ns = log.stored_since(topic.routed_through()); since_ns <= now.wall.ns)
      stats.oldest_unrouted_ms = since_ns / kMillisecond;
  const Position end = log.next_position();
  Position unfinished_from = end, needed_from = end;  // over all durable Channels
  for (ChannelStats& row : stats.channels) {
    const Waiting waiting = waiting_in(topic, row, now);
    if (waiting.since < now.wall) row.waiting_seconds = static_cast<std::uint64_t>((now.wall.ns - waiting.since.ns) / kSecond);
    if (disk == nullptr || row.ephemeral) continue;
    const Position unfinished = row.ack_cursor + 1;
    const Position in_flight = row.provisional ? end : topic.lane(row.name)->channel().lowest_in_flight().value_or(end);
    // What the Channel would still need if its delayed messages were gone.
    const Position needed = row.deferred_count == 0 ? unfinished : std::min(waiting.lowest, in_flight);
    row.retained_bytes = disk->sealed_bytes_between(unfinished, end);
    row.delayed_retained_bytes = disk->sealed_bytes_between(unfinished, needed);
    unfinished_from = std::min(unfinished_from, unfinished);
    needed_from = std::min(needed_from, needed);
  }
  if (disk != nullptr)
    stats.delayed_retained_bytes =
        disk->sealed_bytes_between(unfinished_from, std::min(needed_from, topic.retention.kept_from(now)));
}

}  // namespace rq::queue
