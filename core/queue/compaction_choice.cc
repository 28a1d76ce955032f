// Which segment is compacted next, and which of its messages are live.
#include <algorithm>

#include "core/queue/compaction.h"
#include "core/queue/dead_letters.h"
#include "core/queue/topic.h"

namespace rq::queue {
namespace {
constexpr std::uint64_t kRunsPerLook = 8'192;  // A look goes on in a later turn after so many runs of live messages.
constexpr std::uint64_t kRunCostBytes = 16;
}  // namespace

void Compaction::look_at(const Topic& topic) {
  if (!allowed_ || shared_.options.feature_level < storage::kJournalLevel) return;
  if (topic.disk() != nullptr && topic.disk()->sealed().size() > 1) wanted_.emplace(topic.owner(), 0);
}

void Compaction::on_rotated(const Topic& topic) {
  if (begun_) look_at(topic);
}

// The Topics take turns.
bool Compaction::choose(Now now) {
  if (wanted_.empty()) return false;
  auto turn = wanted_.upper_bound(last_owner_);
  if (turn == wanted_.end()) turn = wanted_.begin();
  last_owner_ = turn->first;
  const auto topic = topics_.find(turn->first);
  runs_walked_ = 0;
  const std::optional<storage::LogIndex> rest =
      topic != topics_.end() && topic->second->live() ? choose_in(*topic->second, turn->second, now) : std::nullopt;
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
  const Position limit = protected_from(topic, now);
  auto at = std::ranges::lower_bound(sealed, from, {}, &storage::SegmentInfo::base);
  for (; sealed.end() - at > 1 && std::next(at)->first_position <= limit; ++at) {
    if (runs_walked_ >= kRunsPerLook) return at->base;
    // The scrub's lease is no reason to pass a segment over, since both may come at the same moment of every period.
    if (shared_.dead_letters->needs(topic, {at->first_position, at->last_position})) continue;
    const auto known = topic.compact_at.find(at->base);
    std::optional<storage::PositionSet> live =
        live_set(topic, *at, known != topic.compact_at.end() ? known->second : at->message_count - 1);
    if (!live) continue;
    Job& job = job_.emplace(Job{});
    job.topic = &topic;
    job.segment = *at;
    job.holes_through = std::next(at)->first_position - 1;
    job.live = std::move(*live);
    job.first_new_lane = shared_.next_serial;
    for (const auto& [name, lane] : topic.lanes()) job.commands.emplace_back(lane->serial(), lane->commands_given());
    hold(true);
    return at->base + 1;
  }
  return std::nullopt;
}

// I1. Without a durable Channel, every message belongs to the first one that comes.
Position Compaction::protected_from(const Topic& topic, Now now) const {
  if (topic.manifest->unrouted_from) return 0;
  Position limit = std::max(topic.collection.kept_from(now), topic.manifest->expired_through + 1);
  for (const auto& [name, lane] : topic.lanes())
    if (!lane->ephemeral()) limit = std::min(limit, lane->channel().furthest() + 1);
  if (topic.provisional.empty() || io::planted(shared_.host, "compact_past_a_provisional_channel")) return limit;
  return std::min(limit, topic.provisional_floor(topic.provisional.lowest_start()) + 1);
}

// Empty if there are more than `most`. An ephemeral Channel counts as well, since the length of its queue is bounded.
std::optional<storage::PositionSet> Compaction::live_set(const Topic& topic, const storage::SegmentInfo& segment,
                                                         std::uint64_t most) {
  storage::PositionSet live;
  for (const auto& [name, lane] : topic.lanes()) {
    if (topic.lanes().size() > 1 && name == topic.lanes().begin()->first && io::planted(shared_.host, "compact_past_a_channel"))
      continue;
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
  const Job& job = *job_;
  const std::uint64_t half = io::planted(shared_.host, "compact_only_empty_segments") ? 0 : job.segment.bytes / 2;
  if (job.size.bytes > half) {
    const std::uint64_t more = (job.size.bytes - half + job.size.largest - 1) / job.size.largest;
    job.topic->compact_at[job.segment.base] = job.size.messages - std::min(job.size.messages, more);
    return false;
  }
  const std::uint64_t sidecar = storage::sidecar_bytes(job.size.records, job.size.messages);
  return job.live.empty() || (sidecar <= storage::kSidecarBytesMax && job.size.bytes + sidecar <= shared_.reserve.free() / 2);
}

// While the segment was measured, a Channel may have started in it, or the bootstrap window may have grown back over it.
bool Compaction::still_chosen(Now now) const {
  const Job& job = *job_;
  const auto is_new = [&](const auto& entry) {
    return entry.second->serial() >= job.first_new_lane && entry.second->channel().ack_floor() < job.holes_through;
  };
  return job.holes_through < protected_from(*job.topic, now) && std::ranges::none_of(job.topic->lanes(), is_new);
}

}  // namespace rq::queue
