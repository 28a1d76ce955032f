#include "core/queue/jobs/freeing_moves.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/record.h"

namespace rq::queue {
namespace {

constexpr std::size_t kStepsMax = 4'096;  // over all Channels of the Topic, because a refused Channel asks every second

// Copies also need indexes, origins and whole blocks, and other files grow meanwhile.
std::uint64_t with_margin(std::uint64_t bytes) { return bytes + std::min<std::uint64_t>(bytes / 8, 4 << 20); }

std::size_t steps_per_channel(const Topic& topic) { return 1 + kStepsMax / topic.lanes().size(); }

// The end of the last segment that only dead messages keep.
Position kept_by_dead_through(const Topic& topic) {
  const storage::TopicLog& log = *topic.disk();
  Position live = topic.manifest->unrouted_from.value_or(log.next_position());
  if (!topic.provisional.empty()) live = std::min(live, topic.provisional.lowest_start() + 1);
  for (const auto& [name, lane] : topic.lanes())
    if (!lane->ephemeral()) live = std::min(live, lane->channel().only_dead_below(steps_per_channel(topic)));
  if (live > log.written()) return log.written();
  const auto kept = std::ranges::lower_bound(log.sealed(), live, {}, &storage::SegmentInfo::last_position);
  return kept == log.sealed().begin() ? 0 : std::prev(kept)->last_position;
}

const storage::SegmentInfo& oldest_segment_of(const storage::TopicLog& log) {
  return log.sealed().empty() ? log.active() : log.sealed().front();
}

}  // namespace

std::optional<Position> FreeingMoves::through(ChannelLane& lane, Now now) {
  if (lane.in_memory()) return 0;
  const Topic& topic = lane.topic();
  if (!measure_ && turn_lasts(now)) {  // I3
    RQ_SOMETIMES(topic.id() != turn_.topic, "dead letters: a Topic waits for its turn beyond the budget");
    return topic.id() == turn_.topic && kept_by_dead_through(topic) >= turn_.through ? turn_.through : 0;
  }
  if (!measure_) measure_ = begin_measure(topic);
  if (!measure_) return 0;
  for (auto at = topic.lanes().lower_bound(measure_->channel); at != topic.lanes().end(); ++at)
    if (!at->second->ephemeral() && !at->second->removing && !measure_channel(*at->second)) return std::nullopt;
  const Measure sum = *std::exchange(measure_, std::nullopt);
  const bool frees_enough = sum.messages > 0 && sum.body_bytes / sum.messages <= sum.mean_bytes_max;
  return sum.fits && frees_enough ? sum.through : 0;  // I4
}

// Only a move that has succeeded takes the turn, so a Topic whose letters are refused for another reason holds up nobody.
void FreeingMoves::end_move(TopicId topic, Position copied_through, Now now) {
  measure_.reset();
  if (copied_through != 0) turn_ = {topic, copied_through, now.mono};
}

bool FreeingMoves::turn_lasts(Now now) const {
  const Topic* topic = topics_.find(turn_.topic);
  if (topic == nullptr || !topic->live()) return false;
  const std::int64_t waited_ns = now.mono - turn_.copied_at;
  if (topic->retention.backlog_from() <= turn_.through) return waited_ns < kStallNs;
  if (waited_ns - kCollectionNs >= shared_.window.configured_ns()) return false;
  const storage::TopicLog& log = *topic->disk();
  if (log.earliest_position() > turn_.through) return topic->collection.leaving_bytes() > 0;
  return oldest_segment_of(log).last_position <= turn_.through;  // Later publishes may have joined an active segment.
}

std::optional<FreeingMoves::Measure> FreeingMoves::begin_measure(const Topic& topic) {
  const storage::TopicLog& log = *topic.disk();
  const Position first = topic.retention.backlog_from();
  if (log.sealed_bytes_between(0, first) > 0) return std::nullopt;  // I2
  const Position last = kept_by_dead_through(topic);
  if (last < first) return std::nullopt;
  std::uint64_t copies = 0, channels = 0;
  for (const auto& [name, each] : topic.lanes()) {
    if (each->ephemeral() || each->channel().ack_floor() >= last) continue;
    copies += std::min(each->channel().dead_count(), last - each->channel().ack_floor());
    ++channels;
  }
  // One Channel cannot copy more than is stored. With several, the messages of this segment stand for the size of all.
  const std::uint64_t freed = log.segment_bytes_from(first) - log.segment_bytes_from(last + 1);
  const storage::SegmentInfo& segment = oldest_segment_of(log);
  return Measure{.through = log.sealed().empty() ? last : segment.last_position,
                 .segment_bytes = segment.bytes,
                 .mean_bytes_max = channels > 1 ? freed / std::max<std::uint64_t>(copies, 1) : freed};
}

// When the steps are used up, the rest of the segment counts as dead.
bool FreeingMoves::measure_channel(ChannelLane& lane) {
  Measure& sum = *measure_;
  if (sum.channel != lane.channel().name()) {
    sum.channel = lane.channel().name();
    sum.from = 0;
    sum.steps = 0;
  }
  while (sum.fits && sum.from <= sum.through) {
    MessageMeta message;
    const Lookup lookup = lane.channel().next_dead(*lane.topic().log(), sum.from, message);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::absent || message.position > sum.through) break;
    sum.from = message.position + 1;
    ++sum.messages;
    sum.body_bytes += message.body_bytes;
    const bool is_last = ++sum.steps == steps_per_channel(lane.topic());
    if (is_last) sum.copy_bytes += sum.segment_bytes - std::min(sum.segment_bytes, message.body_offset + message.body_bytes);
    sum.fits = shared_.copies.fits_after(with_margin(sum.copy_bytes), 2 * std::uint64_t{message.body_bytes});  // with an intent
    sum.copy_bytes += storage::kBatchItemBytes + message.body_bytes;
    if (is_last) break;
  }
  lane.mark();  // It may have dropped messages that the log has lost.
  return true;
}

}  // namespace rq::queue
