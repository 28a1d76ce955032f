#include "core/queue/jobs/history_release.h"

#include <algorithm>
#include <vector>

namespace rq::queue {
namespace {

struct HistorySegment {
  std::int64_t newest_ns;
  Topic* topic;
  Position last;
  std::uint64_t gain;  // 0 behind an unfinished message, where only compaction can use its release
};

void add_history_of(Topic& topic, Now now, std::vector<HistorySegment>& out) {
  const storage::TopicLog& log = *topic.disk();
  const Position end = topic.retention.window_from(now), removable = topic.retention.collectable_without_history(now);
  for (const storage::SegmentInfo& segment : log.sealed()) {
    if (segment.last_position >= end) return;
    out.push_back(
        {segment.last_timestamp_ns, &topic, segment.last_position, segment.last_position < removable ? segment.bytes : 0});
  }
  if (log.active_messages() > 0 && log.written() < std::min(end, removable))
    out.push_back({log.last_timestamp_ns(), &topic, log.written(), topic.limit.bytes_from(log.written())});
}

}  // namespace

std::uint64_t release_history(Shared& shared, const TopicTable& topics, Compaction& compaction, std::uint64_t bytes, Now now) {
  std::vector<HistorySegment> segments;
  for (const auto& [name, topic] : topics) {
    const declared::Entry* entry = topic->declared.entry();
    if (entry != nullptr && entry->keep_finished_seconds > 0 && topic->live() && topic->disk() != nullptr)
      add_history_of(*topic, now, segments);
  }
  std::ranges::stable_sort(segments, {}, &HistorySegment::newest_ns);
  std::uint64_t leaving = 0, released = 0;
  for (const HistorySegment& segment : segments) {
    if (leaving >= bytes) break;
    leaving += segment.gain;
    if (segment.last >= segment.topic->retention.kept_from(now)) {
      released += segment.gain;
      if (segment.gain == 0) compaction.look_at(*segment.topic);
    }
    segment.topic->collection.give_up_through(segment.last);
  }
  if (released > 0)
    shared.host.log.log(io::Level::warn, "history_released",
                        "bytes=" + std::to_string(released) + " reason=\"the volume is short of space\"");
  return leaving;
}

}  // namespace rq::queue
