#include "core/queue/jobs/space_release.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

namespace rq::queue {
namespace {

struct SpareSegment {
  Topic* topic;
  const storage::SegmentInfo* segment;
  bool in_window, is_history;
  bool needs_compaction;  // It lies behind an unfinished message.
};

// Compaction takes a segment only together with the missing positions behind it.
Position end_of_segment(const Topic& topic, const storage::SegmentInfo& segment) {
  return std::max(segment.last_position, topic.disk()->next_present(segment.last_position + 1) - 1);
}

struct Reach {
  Position collectable, compactable;  // below these
  bool takes(const Topic& topic, const storage::SegmentInfo& segment) const {
    return segment.last_position < collectable || end_of_segment(topic, segment) < compactable;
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
  if (std::ranges::all_of(topic.disk()->sealed(), add)) add(topic.disk()->active());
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
  for (const auto& [topic, segment, in_window, is_history, needs_compaction] : spare) {
    if (leaving >= bytes) break;
    const std::uint64_t gain =
        needs_compaction ? compaction.expected_gain(*topic, *segment) : topic->disk()->file_bytes(*segment);
    if (gain == 0) continue;
    leaving += gain;
    needs_compaction ? compaction.look_at(*topic) : topic->collection.hurry_through(segment->last_position);
    if (in_window) {
      topic->retention.give_up_window_through(end_of_segment(*topic, *segment));
      shared.metrics.window_released_bytes += gain;
    }
    if (!is_history) continue;
    topic->history.give_up_through(end_of_segment(*topic, *segment));
    released[topic->name()] += gain;
    shared.metrics.history_released_bytes += gain;
  }
  for (const auto& [name, gain] : released)
    shared.host.log.log(io::Level::warn, "history_released",
                        fmt::format(R"(bytes={} reason="the volume is short of space" topic={})", gain, name));
  return leaving;
}

}  // namespace rq::queue
