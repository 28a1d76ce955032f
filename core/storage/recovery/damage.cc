#include "core/storage/recovery/damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "core/base/hex.h"
#include "core/nsq/names.h"
#include "core/storage/format/paths.h"

namespace rq::storage {
namespace {

// The gap from its first position above `floor` that is not in `finished`.
std::optional<Range> needed_of(Range gap, Position floor, const PositionSet& finished) {
  if (gap.last <= floor) return std::nullopt;
  gap.first = finished.next_clear(std::max(gap.first, floor + 1));
  return gap.first <= gap.last ? std::optional(gap) : std::nullopt;
}

std::optional<Range> first_needed(const TopicImage& topic, Position floor, const PositionSet& finished) {
  for (const Range& gap : topic.absent)
    if (const std::optional<Range> needed = needed_of(gap, std::max(floor, topic.expired_through), finished)) return needed;
  return std::nullopt;
}

}  // namespace

bool holds_topic_data(std::span<const io::DirEntry> entries) {
  return std::ranges::any_of(entries, [](const io::DirEntry& entry) {
    LogIndex base = 0;
    return entry.name.ends_with(kCheckpointSuffix) ||
           (entry.bytes > 0 && parse_segment_name(entry.name, base) == SegmentName::segment);
  });
}

LoneWals wals_without_checkpoint(std::span<const io::DirEntry> entries) {
  constexpr std::string_view kWalSuffix = ".wal";
  std::set<std::string_view> names;
  for (const io::DirEntry& entry : entries) names.insert(entry.name);
  LoneWals stems;
  for (const io::DirEntry& entry : entries) {
    const std::string_view name = entry.name;
    if (!name.ends_with(kWalSuffix)) continue;
    std::string stem(name.substr(0, name.size() - kWalSuffix.size()));
    const std::optional<std::string> channel = from_hex(stem);
    if (!channel || !nsq::valid_name(*channel) || nsq::ephemeral_name(*channel)) continue;
    if (names.contains(stem + std::string(kCheckpointSuffix))) continue;
    const bool is_new = entry.bytes == 0 && names.contains(stem + std::string(kFirstCheckpointSuffix));
    (is_new ? stems.being_created : stems.lost).push_back(std::move(stem));
  }
  return stems;
}

PositionSet missing_positions(const TopicImage& topic) {
  PositionSet lost;
  const auto add = [&](Position floor, const PositionSet& finished) {
    for (const Range& gap : topic.absent)
      if (const std::optional<Range> needed = needed_of(gap, std::max(floor, topic.expired_through), finished))
        lost.insert(*needed);
  };
  for (const ChannelImage& channel : topic.channels) add(std::max(channel.ack_floor, channel.barrier), channel.acknowledged);
  if (topic.channels.empty() && topic.unrouted_from) add(std::max<Position>(*topic.unrouted_from, 1) - 1, {});
  return lost;
}

std::vector<std::string> missing_messages(const TopicImage& topic) {
  std::vector<std::string> lines;
  for (const ChannelImage& channel : topic.channels)
    if (const auto lost = first_needed(topic, std::max(channel.ack_floor, channel.barrier), channel.acknowledged))
      lines.push_back(fmt::format("positions {} to {} are not in the log, and Channel {} has not finished them", lost->first,
                                  lost->last, channel.name));
  if (!topic.channels.empty() || !topic.unrouted_from) return lines;
  if (const auto lost = first_needed(topic, std::max<Position>(*topic.unrouted_from, 1) - 1, {}))
    lines.push_back(fmt::format("positions {} to {} are not in the log, and no Channel has read them", lost->first, lost->last));
  return lines;
}

std::optional<std::string> missing_last_records(const TopicImage& topic) {
  const SegmentInfo& active = topic.active.info;
  if (active.record_count > 0 || topic.sealed.empty()) return std::nullopt;
  if (topic.sealed.back().last_position <= topic.holes_through) return std::nullopt;
  if (active.base <= std::max(topic.next_index, topic.sealed.back().base + 1)) return std::nullopt;
  return fmt::format("records are missing between {} and {}, so the messages after position {} are not in the log",
                     segment_file_name(topic.sealed.back().base), segment_file_name(active.base),
                     topic.sealed.back().last_position);
}

}  // namespace rq::storage
