// Which segment is compacted next, and which of its messages are live.
#include <algorithm>

#include "core/queue/jobs/compaction.h"
#include "core/storage/format/record.h"

namespace rq::queue {
namespace {
constexpr std::uint64_t kRunsPerLook = 8'192;  // A look goes on in a later turn after so many runs of live messages.
constexpr std::uint64_t kRunCostBytes = 16;

// The index of the active segment is in memory, so its live messages can be measured at once.
std::uint64_t gain_of_active(storage::TopicLog& log, const storage::PositionSet& live) {
  const std::uint64_t whole = log.active().bytes;
  std::uint64_t kept = 0;
  live.for_each_range([&](const storage::Range& run) {
    if (kept <= whole / 2)
      kept += storage::kRecordHeaderBytes + log.bytes_before(run.last + 1).value() - log.bytes_before(run.first).value();
  });
  return kept <= whole / 2 ? whole - kept : 0;
}

}  // namespace

void Compaction::look_at(const Topic& topic) {
  if (!allowed_ || shared_.options.feature_level < storage::kJournalLevel) return;
  if (topic.disk() == nullptr || topic.disk()->sealed().empty()) return;
  const std::vector<storage::SegmentInfo>& sealed = topic.disk()->sealed();
  if (sealed.size() > 1 || sealed.back().base <= topic.compaction.hurried_through) wanted_.emplace(topic.id(), 0);
}

void Compaction::hurry(Topic& topic, const storage::SegmentInfo& segment) {
  topic.compaction.hurried_through = std::max(topic.compaction.hurried_through, segment.base);
  look_at(topic);
}

void Compaction::on_rotated(const Topic& topic) {
  if (begun_) look_at(topic);
}

// The Topics take turns.
bool Compaction::choose(Now now) {
  if (wanted_.empty()) return false;
  auto turn = wanted_.upper_bound(last_topic_);
  if (turn == wanted_.end()) turn = wanted_.begin();
  last_topic_ = turn->first;
  Topic* topic = topics_.find(turn->first);
  runs_walked_ = 0;
  const std::optional<storage::LogIndex> rest =
      topic != nullptr && topic->live() ? choose_in(*topic, turn->second, now) : std::nullopt;
  rest ? void(turn->second = *rest) : void(wanted_.erase(turn));
  charge(runs_walked_ * kRunCostBytes, now);
  return true;
}

// Returns where the look at this Topic goes on, unless it has ended.
std::optional<storage::LogIndex> Compaction::choose_in(Topic& topic, storage::LogIndex from, Now now) {
  if (from == 0) topic.collection.start(now);  // It removes a finished prefix without making holes.
  if (topic.removes_prefix()) return std::nullopt;
  const std::vector<storage::SegmentInfo>& sealed = topic.disk()->sealed();
  CompactionNotes& notes = topic.compaction;
  if (!sealed.empty()) notes.measured.erase(notes.measured.begin(), notes.measured.lower_bound(sealed.front().base));
  const Position limit = topic.retention.compactable_below(now);  // I1
  auto at = std::ranges::lower_bound(sealed, from, {}, &storage::SegmentInfo::base);
  for (; at != sealed.end() && topic.disk()->settled(at->base); ++at) {
    const Position end = topic.disk()->end_of(*at);
    if (at->base > notes.hurried_through && (end >= limit || std::next(at) == sealed.end())) break;  // I5
    if (end >= limit && notes.gain_bytes(at->base) > 0) continue;
    if (runs_walked_ >= kRunsPerLook) return at->base;
    std::optional<storage::PositionSet> live = live_set(topic, *at);
    if (!live) continue;
    Task& task = task_.emplace(Task{});
    task.topic = &topic;
    task.segment = *at;
    task.holes_through = end;
    task.live = std::move(*live);
    task.first_new_lane = shared_.next_serial;
    for (const auto& [name, lane] : topic.lanes()) task.commands.emplace_back(lane->serial(), lane->commands_given());
    hold(true);
    return at->base + 1;
  }
  return std::nullopt;
}

// Until a sealed segment is measured, it takes its messages for equally large.
std::optional<std::uint64_t> Compaction::expected_gain(const Topic& topic, const storage::SegmentInfo& segment) {
  if (!allowed_ || shared_.options.feature_level < storage::kJournalLevel) return 0;
  const std::optional<storage::PositionSet> live = live_set(topic, segment);
  if (!live || (!live->empty() && shared_.reserve.free() <= too_little_room_)) return 0;
  if (segment.base == topic.disk()->active().base) return gain_of_active(*topic.disk(), *live);
  if (const std::uint64_t measured = topic.compaction.gain_bytes(segment.base); measured > 0) return measured;
  if (2 * live->size() > segment.message_count) return std::nullopt;
  return topic.disk()->file_bytes(segment) / segment.message_count * (segment.message_count - live->size());
}

// Empty if the segment is in use, or has too many live messages. An ephemeral Channel counts as well, since the length of its
// queue is bounded.
std::optional<storage::PositionSet> Compaction::live_set(const Topic& topic, const storage::SegmentInfo& segment) {
  // The scrub's lease is no reason to pass a segment over, since both may come at the same moment of every period.
  if (topic.retention.has_intent_in(segment)) return std::nullopt;
  const auto known = topic.compaction.measured.find(segment.base);
  const std::uint64_t most = known != topic.compaction.measured.end() ? known->second.live_max : segment.message_count - 1;
  storage::PositionSet live;
  for (const auto& [name, lane] : topic.lanes()) {
    const Channel& channel = lane->channel();
    for (Position first = channel.next_unfinished(segment.first_position); first <= segment.last_position; ++runs_walked_) {
      const Position end = std::min(channel.next_finished(first), segment.last_position + 1);
      live.insert(storage::Range{first, end - 1});
      if (live.size() > most) return std::nullopt;
      first = channel.next_unfinished(end);
    }
  }
  return live;
}

// A segment that would not halve is measured again only when so many more messages are finished that it might.
bool Compaction::worth_it() {
  const Task& task = *task_;
  const std::uint64_t half = task.segment.bytes / 2;
  CompactionNotes::Measured& measured = task.topic->compaction.measured[task.segment.base];
  if (task.size.bytes > half) {
    const std::uint64_t more = (task.size.bytes - half + task.size.largest - 1) / task.size.largest;
    measured = {.live_max = task.size.messages - std::min(task.size.messages, more)};
    return false;
  }
  measured = {.live_max = task.segment.message_count - 1, .gain_bytes = task.segment.bytes - task.size.bytes};
  const std::uint64_t sidecar = storage::sidecar_bytes(task.size.records, task.size.messages);
  const bool fits =
      task.live.empty() || (sidecar <= storage::kSidecarBytesMax && task.size.bytes + sidecar <= shared_.reserve.free() / 2);
  if (!task.live.empty()) too_little_room_ = fits ? 0 : shared_.reserve.free();
  return fits;
}

// While the segment was measured, a Channel may have started in it, or the bootstrap window may have grown back over it.
bool Compaction::still_chosen(Now now) const {
  const Task& task = *task_;
  const auto is_new = [&](const auto& entry) {
    return entry.second->serial() >= task.first_new_lane && entry.second->channel().ack_floor() < task.holes_through;
  };
  return task.holes_through < task.topic->retention.compactable_below(now) && std::ranges::none_of(task.topic->lanes(), is_new);
}

}  // namespace rq::queue
