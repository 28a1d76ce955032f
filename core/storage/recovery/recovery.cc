#include "core/storage/recovery/recovery.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/paths.h"
#include "core/storage/recovery/damage.h"
#include "core/storage/recovery/replay.h"
#include "core/storage/recovery/segment_gaps.h"

namespace rq::storage {
namespace {

// The highest position that a Channel knows of, also of messages that are lost.
Position highest_position(const ChannelImage& channel) {
  Position high = std::max(channel.ack_floor, channel.acknowledged.highest());
  if (!channel.requeued_until_ms.empty()) high = std::max(high, channel.requeued_until_ms.rbegin()->first);
  if (!channel.attempts.empty()) high = std::max(high, channel.attempts.rbegin()->first);
  return high;
}

Position first_stored(const TopicImage& topic) {
  return topic.sealed.empty() ? topic.active.info.first_position : topic.sealed.front().first_position;
}
Position last_stored(const TopicImage& topic) {
  if (topic.active.info.message_count > 0) return topic.active.info.last_position;
  return topic.sealed.empty() ? 0 : topic.sealed.back().last_position;
}

std::optional<Fault> raise_next_position(TopicPlan& plan) {
  TopicImage& topic = plan.image;
  const auto raise = [&topic](Position used) {
    if (used == UINT64_MAX) return false;
    topic.next_position = std::max(topic.next_position, used + 1);
    return true;
  };
  if (!raise(last_stored(topic)))
    return Fault{plan.dir + "/segments", std::nullopt, "no position is left after the last message"};
  for (const ChannelImage& channel : topic.channels)
    if (!raise(highest_position(channel)))
      return Fault{plan.dir, std::nullopt, "Channel " + channel.name + " names position 2^64-1: no position is left"};
  RQ_SOMETIMES(topic.next_position > last_stored(topic) + 1, "recovery: positions behind the tail are known but lost");
  return std::nullopt;
}

// The next message must start a new file when positions are missing behind the tail, or in it.
std::optional<Fault> seal_before_gap(TopicPlan& plan) {
  TopicImage& topic = plan.image;
  const SegmentInfo& tail = topic.active.info;
  if (tail.message_count == 0 || (topic.next_position == tail.last_position + 1 && !tail.has_holes())) return std::nullopt;
  if (tail.base == UINT64_MAX) return Fault{plan.dir + "/segments", std::nullopt, "no segment name is left"};
  plan.sidecars.push_back(tail.base);
  const LogIndex base = std::max(topic.next_index, tail.base + 1);  // must sort behind the sealed one
  topic.sealed.push_back(tail);
  topic.active = ActiveSegment();
  topic.active.info.base = base;
  plan.create_active = true;
  return std::nullopt;
}

void evict_expired(TopicPlan& plan) {
  TopicImage& topic = plan.image;
  std::size_t at = 0;
  for (TopicPlan::ChannelRepair& repair : plan.channels) {
    if (repair.remove) continue;
    ChannelImage& channel = topic.channels[at++];
    if (channel.ack_floor >= topic.expired_through) continue;
    WalCommand evict;
    evict.kind = WalCommand::Kind::evict;
    evict.position = topic.expired_through;
    apply(channel, evict);
    settle_channel(channel, topic.absent);
    if (channel.wal_commands < kWalCommandsMax) {
      repair.evict = true;
      ++channel.wal_commands;
      channel.wal_bytes += evict_frame(topic.expired_through).size();
    } else {
      repair.checkpoint = true;
      channel.wal_commands = 0;
      channel.wal_bytes = 0;
    }
  }
}

PositionSet without_absent(const PositionSet& positions, const std::vector<Range>& absent) {
  PositionSet present;
  auto gap = absent.begin();
  positions.for_each_range([&](Range rest) {
    while (gap != absent.end() && gap->last < rest.first) ++gap;
    for (; gap != absent.end() && gap->first <= rest.last; ++gap) {
      if (gap->first > rest.first) present.insert(Range{rest.first, gap->first - 1});
      if (gap->last >= rest.last) return;  // it may cover the next range as well
      rest.first = gap->last + 1;
    }
    present.insert(rest);
  });
  return present;
}

// Only the prefix and what lies above the holes stays absent. A hole is finished in every Channel instead, which makes it count
// once in a depth, and keeps every Channel from looking for it.
void finish_holes(TopicImage& topic) {
  std::erase_if(topic.absent, [&](Range& gap) {
    if (gap.first == 1 || gap.first > topic.holes_through) return false;
    const Range hole{gap.first, std::min(gap.last, topic.holes_through)};
    for (ChannelImage& channel : topic.channels) channel.acknowledged.insert(hole);
    if (!topic.without_checkpoint.empty()) topic.holes.insert(hole);
    gap.first = hole.last + 1;
    return gap.first > gap.last;
  });
  topic.absent.shrink_to_fit();
}

void set_boundary(TopicImage& topic) {
  if (!topic.channels.empty()) {
    topic.unrouted_from.reset();
    return;
  }
  const Position earliest = last_stored(topic) == 0 ? topic.next_position : first_stored(topic);
  const Position wanted =
      std::max({topic.unrouted_from.value_or(earliest), earliest, topic.expired_through + 1, topic.holes_through + 1});
  topic.unrouted_from = std::min(wanted, topic.next_position);
}

}  // namespace

std::string evict_frame(Position through) {
  WalCommand evict;
  evict.kind = WalCommand::Kind::evict;
  evict.position = through;
  std::string frame;
  put_wal_frame(frame, evict);
  return frame;
}

std::optional<Fault> check_segments(const TopicImage& topic, const std::string& segments_dir) {
  const SegmentInfo* previous = nullptr;  // the last one with records
  Position last_position = 0;
  const auto check = [&](const SegmentInfo& segment, bool active) -> std::optional<Fault> {
    const std::string path = segments_dir + "/" + segment_file_name(segment.base);
    if (!active && segment.message_count == 0) return Fault{path, 0, "sealed segment without messages"};
    if (segment.record_count > 0) {
      if (segment.first_index + (segment.record_count - 1) < segment.first_index)
        return Fault{path, 0, "record indexes overflow"};
      if (previous != nullptr && segment.first_index != previous->first_index + previous->record_count &&
          !follows_holes(segment.first_position, topic.holes_through))
        return Fault{path, 0,
                     "first record index " + std::to_string(segment.first_index) + " does not follow the last one of " +
                         segment_file_name(previous->base) + ", " +
                         std::to_string(previous->first_index + previous->record_count - 1)};
      previous = &segment;
    }
    if (segment.has_holes() && segment.last_position > topic.holes_through)
      return Fault{
          path, 0,
          "positions are missing in it, and the manifest allows holes only up to " + std::to_string(topic.holes_through)};
    if (segment.message_count > 0) {
      if (segment.first_position <= last_position)
        return Fault{path, 0,
                     "first position " + std::to_string(segment.first_position) + " is not above the last one before, " +
                         std::to_string(last_position)};
      last_position = segment.last_position;
    }
    return std::nullopt;
  };
  for (const SegmentInfo& segment : topic.sealed)
    if (std::optional<Fault> fault = check(segment, false)) return fault;
  return check(topic.active.info, true);
}

std::vector<Range> absent_ranges(const TopicImage& topic) {
  std::vector<Range> absent;
  Position from = 1;
  const auto cover = [&](const SegmentInfo& segment) {
    if (segment.message_count == 0) return;
    if (segment.first_position > from) absent.push_back({from, segment.first_position - 1});
    from = segment.last_position + 1;
  };
  for (const SegmentInfo& segment : topic.sealed) cover(segment);
  cover(topic.active.info);
  if (from < topic.next_position) absent.push_back({from, topic.next_position - 1});
  return absent;
}

void settle_channel(ChannelImage& channel, const std::vector<Range>& absent) {
  channel.acknowledged = without_absent(channel.acknowledged, absent);
  advance_floor(channel);
  for (const Range& gap : absent) {
    if (gap.first - 1 > channel.ack_floor) break;
    channel.ack_floor = std::max(channel.ack_floor, gap.last);
    advance_floor(channel);
  }
  const auto forget = [&](auto& map) {
    auto next_gap = absent.begin();
    std::erase_if(map, [&](const auto& entry) {
      const Position position = entry.first;
      while (next_gap != absent.end() && next_gap->last < position) ++next_gap;
      return position <= channel.ack_floor || (next_gap != absent.end() && next_gap->first <= position) ||
             channel.acknowledged.contains(position);
    });
  };
  forget(channel.requeued_until_ms);
  forget(channel.attempts);
}

std::optional<Fault> settle_topic(TopicPlan& plan, bool compacts) {
  TopicImage& topic = plan.image;
  if (std::optional<Fault> fault = raise_next_position(plan)) return fault;
  // Compaction numbers its records anew, but the active segment is still named after its first one.
  if (topic.active.info.record_count == 0 && follows_holes(topic.next_position, topic.holes_through))
    topic.next_index = std::max<LogIndex>(1, topic.active.info.base);
  const std::vector<Range> between = absent_ranges(topic);
  topic.absent.clear();
  std::ranges::merge(between, std::exchange(plan.holes, {}), std::back_inserter(topic.absent), {}, &Range::first, &Range::first);
  for (const std::string& line : missing_messages(topic)) plan.damage.push_back("segments: " + line);
  plan.lost = missing_positions(topic);
  if (compacts) topic.lost = lost_ranges(topic, between);
  finish_holes(topic);
  for (ChannelImage& channel : topic.channels) settle_channel(channel, topic.absent);
  if (std::optional<Fault> fault = seal_before_gap(plan)) return fault;
  evict_expired(plan);
  set_boundary(topic);
  plan.wanted = plan.stored;
  plan.wanted.lost = topic.lost;
  plan.wanted.next_position = topic.next_position;
  plan.wanted.unrouted_from = topic.unrouted_from;
  return std::nullopt;
}

void let_manifest_lag(TopicPlan& plan) {
  const SegmentInfo& active = plan.image.active.info;
  if (active.message_count == 0) return;
  Manifest raised = plan.stored;
  raised.next_position = active.last_position + 1;
  if (raised != plan.wanted) return;
  plan.image.next_position = plan.wanted.next_position = plan.stored.next_position;
}

Position next_position_of(const TopicImage& topic) { return std::max(topic.next_position, topic.active.info.last_position + 1); }

}  // namespace rq::storage
