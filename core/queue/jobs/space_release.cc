#include "core/queue/jobs/space_release.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

namespace rq::queue {
namespace {

constexpr std::uint64_t kWorthSealingBytes = 32 << 10;  // The two files that compaction leaves take a block each.
constexpr std::uint64_t kBusyTailsVolumeParts = 64;
constexpr std::int64_t kQuietTailNs = 5 * kSecond;
constexpr std::uint32_t kSealsPerRelease = 32;

struct SpareSegment {
  Topic* topic;
  const storage::SegmentInfo* segment;
  bool in_window = false, is_history = false;
  bool needs_compaction = true;  // It lies behind an unfinished message.
  bool ahead_of_time = false;    // It can only be sealed yet.
};

struct Reach {
  Position collectable, compactable;  // below these
  bool takes(const Topic& topic, const storage::SegmentInfo& segment) const {
    return segment.last_position < collectable || topic.disk()->end_of(segment) < compactable;
  }
};

Reach reach_of(const Topic& topic, Retention::Spare spare, Now now) {
  return {topic.retention.collectable_below(now, spare), topic.retention.compactable_below(now, spare)};
}

void add_spare_segments(Topic& topic, Now now, std::vector<SpareSegment>& out) {
  const Reach all = reach_of(topic, Retention::Spare::nothing, now),
              beside_window = reach_of(topic, Retention::Spare::window, now);
  const Position history = std::max(topic.history.first(now), topic.manifest->expired_through + 1);
  const auto add = [&](const storage::SegmentInfo& segment) {
    if (segment.message_count == 0 || !all.takes(topic, segment)) return false;
    const bool needs_compaction = segment.last_position >= all.collectable;
    const bool in_window =
        needs_compaction ? !beside_window.takes(topic, segment) : segment.last_position >= beside_window.collectable;
    out.push_back({&topic, &segment, in_window, segment.last_position >= history, needs_compaction});
    return true;
  };
  const storage::SegmentInfo& active = topic.disk()->active();
  if (!std::ranges::all_of(topic.disk()->sealed(), add) || add(active) || active.message_count == 0) return;
  const Position middle = active.first_position + active.message_count / 2;
  if (middle < beside_window.compactable)
    out.push_back({.topic = &topic, .segment = &active, .is_history = middle >= history, .ahead_of_time = true});
}

// A volume can stay short for days, so a Topic that is still published to must not leave a small file at every look.
bool worth_sealing(const Shared& shared, const storage::TopicLog& log, std::uint64_t gain, Now now) {
  const bool busy = std::abs(now.wall.ns - log.last_timestamp_ns()) < kQuietTailNs;
  const std::uint64_t share = busy ? shared.reserve.volume_bytes() / kBusyTailsVolumeParts / shared.logs.logs.size() : 0;
  return gain > std::min(std::max(share, kWorthSealingBytes), shared.options.max_segment_bytes / 4) &&
         log.active_sidecar_bytes() <= shared.reserve.free() / 2;
}

// Starts what frees the segment, and returns about how many bytes that will be.
std::uint64_t start_release(Shared& shared, Compaction& compaction, const SpareSegment& spare, std::uint32_t& seals, Now now) {
  Topic& topic = *spare.topic;
  const storage::SegmentInfo& segment = *spare.segment;
  if (!spare.needs_compaction) {
    topic.collection.hurry_through(segment.last_position);
    return topic.disk()->file_bytes(segment);
  }
  const std::optional<std::uint64_t> gain = compaction.expected_gain(topic, segment);
  if (gain == 0u) return 0;
  if (&segment == &topic.disk()->active()) {
    if (!worth_sealing(shared, *topic.disk(), gain.value(), now)) return 0;
    if (!topic.metadata.sealing() && ++seals <= kSealsPerRelease) shared.metadata.seal(topic.metadata);
    if (spare.ahead_of_time) return 0;
  }
  compaction.hurry(topic, segment);
  return gain.value_or(0);
}

}  // namespace

std::uint64_t release_space(Shared& shared, const TopicTable& topics, Compaction& compaction, std::uint64_t bytes, Now now) {
  std::vector<SpareSegment> spare;
  std::uint64_t leaving = 0;
  for (const auto& [name, topic] : topics) {
    if (!topic->live() || topic->disk() == nullptr) continue;
    leaving += topic->collection.leaving_bytes();
    add_spare_segments(*topic, now, spare);
  }
  std::ranges::stable_sort(spare, {}, [](const SpareSegment& each) {
    return std::tuple(each.in_window, each.is_history, each.segment->last_timestamp_ns);
  });
  std::map<std::string_view, std::uint64_t> released;
  std::uint32_t seals = 0;
  for (const SpareSegment& each : spare) {
    if (leaving >= bytes) break;
    const std::uint64_t gain = start_release(shared, compaction, each, seals, now);
    if (gain == 0) continue;
    leaving += gain;
    Topic* topic = each.topic;
    const Position end = topic->disk()->end_of(*each.segment);
    if (each.in_window) {
      topic->retention.give_up_window_through(end);
      shared.metrics.window_released_bytes += gain;
    }
    if (!each.is_history) continue;
    topic->history.give_up_through(end);
    topic->history.note_release(each.segment->last_timestamp_ns);
    released[topic->name()] += gain;
    shared.metrics.history_released_bytes += gain;
  }
  for (const auto& [name, gain] : released)
    shared.host.log.log(io::Level::warn, "history_released",
                        fmt::format(R"(bytes={} reason="the volume is short of space" topic={})", gain, name));
  return leaving;
}

bool shorten_unverified_channels(const TopicTable& topics) {
  bool shortened = false;
  for (const auto& [name, topic] : topics) shortened = (topic->live() && topic->provisional_keeper.give_way()) || shortened;
  return shortened;
}

bool window_delays_release(const Shared& shared, const TopicTable& topics, Compaction& compaction, std::int64_t refused_ns,
                           Now now) {
  if (refused_ns - kQuietTailNs > shared.window.configured_ns()) return false;
  for (const auto& entry : topics) {
    const Topic& topic = *entry.second;
    if (!topic.live() || topic.disk() == nullptr) continue;
    const Reach later = reach_of(topic, Retention::Spare::later, now);
    const auto frees = [&](const storage::SegmentInfo& segment) {
      if (segment.message_count == 0 || !later.takes(topic, segment)) return false;
      return segment.last_position < later.collectable || compaction.expected_gain(topic, segment) != 0u;
    };
    if (std::ranges::any_of(topic.disk()->sealed(), frees) || frees(topic.disk()->active())) return true;
  }
  return false;
}

}  // namespace rq::queue
