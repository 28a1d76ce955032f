#include "core/storage/recovery/segment_gaps.h"

#include <algorithm>

namespace rq::storage {
namespace {

Position first_unfinished(const Manifest& manifest, const ChannelImage& channel, Position from) {
  const Position floor = std::max({channel.ack_floor, channel.barrier, manifest.expired_through});
  return floor == UINT64_MAX ? floor : channel.acknowledged.next_clear(std::max(from, floor + 1));
}

}  // namespace

std::vector<UnfinishedGap> unfinished_gaps(const Manifest& manifest, std::span<const SegmentInfo> segments,
                                           std::span<const ChannelImage> channels) {
  PositionSet lost;
  for (const Range& range : manifest.lost) lost.insert(range);
  std::vector<UnfinishedGap> gaps;
  for (std::size_t i = 1; i < segments.size(); ++i) {
    const SegmentInfo &before = segments[i - 1], &after = segments[i];
    if (after.first_index == before.first_index + before.record_count) continue;
    UnfinishedGap gap{before.base, after.base, {after.first_position, after.first_position - 1}};
    for (const ChannelImage& channel : channels) {
      Position first = first_unfinished(manifest, channel, before.last_position + 1);
      while (first < gap.positions.first && lost.contains(first))
        first = first_unfinished(manifest, channel, lost.next_clear(first));
      if (first >= gap.positions.first) continue;
      gap.positions.first = first;
      gap.channel = &channel;
    }
    if (gap.channel != nullptr) gaps.push_back(gap);
  }
  return gaps;
}

std::vector<Range> lost_ranges(const TopicImage& topic, std::vector<Range> uncovered) {
  std::erase_if(uncovered, [&](const Range& gap) {
    const auto needs = [&](const ChannelImage& channel) { return first_unfinished(topic, channel, gap.first) <= gap.last; };
    return gap.first == 1 || (gap.last <= topic.holes_through && std::ranges::none_of(topic.channels, needs));
  });
  return uncovered;
}

}  // namespace rq::storage
