#include "core/queue/jobs/freeing_moves.h"

#include <algorithm>

namespace rq::queue {
namespace {

constexpr std::size_t kStepsMax = 4'096;  // over all Channels of the Topic, because a refused Channel asks every second

// The end of the last segment that only dead messages keep.
Position kept_by_dead_through(const Topic& topic) {
  const storage::TopicLog& log = *topic.disk();
  Position live = topic.manifest->unrouted_from.value_or(log.next_position());
  if (!topic.provisional.empty()) live = std::min(live, topic.provisional.lowest_start() + 1);
  for (const auto& [name, lane] : topic.lanes())
    if (!lane->ephemeral()) live = std::min(live, lane->channel().only_dead_below(1 + kStepsMax / topic.lanes().size()));
  if (live > log.written()) return log.written();
  const auto kept = std::ranges::lower_bound(log.sealed(), live, {}, &storage::SegmentInfo::last_position);
  return kept == log.sealed().begin() ? 0 : std::prev(kept)->last_position;
}

}  // namespace

FreeingMoves FreeingMoves::of(ChannelLane& lane) {
  const Topic& topic = lane.topic();
  if (lane.in_memory()) return {};
  const storage::TopicLog& log = *topic.disk();
  const Position first = topic.retention.backlog_from();
  if (log.sealed_bytes_between(0, first) > 0) return {};  // I2
  const Position through = kept_by_dead_through(topic);
  if (through < first) return {};
  std::uint64_t copies = 0, channels = 0;
  for (const auto& [name, each] : topic.lanes()) {
    if (each->ephemeral() || each->channel().ack_floor() >= through) continue;
    copies += std::min(each->channel().dead_count(), through - each->channel().ack_floor());
    ++channels;
  }
  // One Channel cannot copy more than is stored. With several, each message stands for the size of all, which is not in memory.
  const std::uint64_t freed = log.segment_bytes_from(first) - log.segment_bytes_from(through + 1);
  const Position segment_end = log.sealed().empty() ? through : log.sealed().front().last_position;  // I2
  return {segment_end, channels > 1 ? freed / std::max<std::uint64_t>(copies, 1) : freed};
}

}  // namespace rq::queue
