// Which segment is compacted next, and which of its messages are live.
#include <algorithm>

#include "core/queue/jobs/compaction.h"

namespace rq::queue {
namespace {
constexpr std::uint64_t kRunsPerLook = 8'192;  // A look goes on in a later turn after so many runs of live messages.
constexpr std::uint64_t kRunCostBytes = 16;
}  // namespace

void Compaction::look_at(const Topic& topic) {
  if (!allowed_ || shared_.options.feature_level < storage::kJournalLevel) return;
  if (topic.disk() != nullptr && topic.disk()->sealed().size() > 1) wanted_.emplace(topic.id(), 0);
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
  if (!sealed.empty()) topic.compact_at.erase(topic.compact_at.begin(), topic.compact_at.lower_bound(sealed.front().base));
  const Position limit = topic.retention.compactable_below(now);  // I1
  auto at = std::ranges::lower_bound(sealed, from, {}, &storage::SegmentInfo::base);
  for (; sealed.end() - at > 1 && std::next(at)->first_position <= limit; ++at) {
    if (runs_walked_ >= kRunsPerLook) return at->base;
    std::optional<storage::PositionSet> live = live_set(topic, *at);
    if (!live) continue;
    Task& task = task_.emplace(Task{});
    task.topic = &topic;
    task.segment = *at;
    task.holes_through = std::next(at)->first_position - 1;
    task.live = std::move(*live);
    task.first_new_lane = shared_.next_serial;
    for (const auto& [name, lane] : topic.lanes()) task.commands.emplace_back(lane->serial(), lane->commands_given());
    hold(true);
    return at->base + 1;
  }
  return std::nullopt;
}

// It takes the messages of a segment for equally large. Where that is wrong, measuring the segment sets compact_at.
std::uint64_t Compaction::expected_gain(const Topic& topic, const storage::SegmentInfo& segment) {
  const std::vector<storage::SegmentInfo>& sealed = topic.disk()->sealed();
  if (!allowed_ || shared_.options.feature_level < storage::kJournalLevel || sealed.empty() || segment.base >= sealed.back().base)
    return 0;
  const std::optional<storage::PositionSet> live = live_set(topic, segment);
  if (!live || 2 * live->size() > segment.message_count) return 0;
  if (!live->empty() && shared_.reserve.free() <= too_little_room_) return 0;
  return topic.disk()->file_bytes(segment) / segment.message_count * (segment.message_count - live->size());
}

// Empty if the segment is in use, or has too many live messages. An ephemeral Channel counts as well, since the length of its
// queue is bounded.
std::optional<storage::PositionSet> Compaction::live_set(const Topic& topic, const storage::SegmentInfo& segment) {
  // The scrub's lease is no reason to pass a segment over, since both may come at the same moment of every period.
  if (topic.retention.has_intent_in(segment)) return std::nullopt;
  const auto known = topic.compact_at.find(segment.base);
  const std::uint64_t most = known != topic.compact_at.end() ? known->second : segment.message_count - 1;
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
  if (task.size.bytes > half) {
    const std::uint64_t more = (task.size.bytes - half + task.size.largest - 1) / task.size.largest;
    task.topic->compact_at[task.segment.base] = task.size.messages - std::min(task.size.messages, more);
    return false;
  }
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
