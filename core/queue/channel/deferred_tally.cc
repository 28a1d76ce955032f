#include "core/queue/channel/deferred_tally.h"

#include <algorithm>
#include <utility>

namespace rq::queue {
namespace {

// Each group goes into the one before it where `belongs` says so.
template <class Groups, class F>
void join_neighbours(Groups& groups, F belongs) {
  std::size_t kept = 0;
  for (const auto& group : groups) {
    if (kept > 0 && belongs(groups[kept - 1], group)) {
      groups[kept - 1].absorb(group);
    } else {
      groups[kept++] = group;
    }
  }
  groups.resize(kept);
}

}  // namespace

void DeferredTally::Group::absorb(const Group& other) {
  earliest = {std::min(earliest.wall, other.earliest.wall), std::min(earliest.mono, other.earliest.mono)};
  latest = {std::max(latest.wall, other.latest.wall), std::max(latest.mono, other.latest.mono)};
  positions = {std::min(positions.first, other.positions.first), std::max(positions.last, other.positions.last)};
  messages += other.messages;
}

std::uint64_t DeferredTally::Group::not_due(Now now) const {
  if (!earliest.reached(now)) return messages;
  if (latest.reached(now)) return 0;
  const auto left_ms = static_cast<std::uint64_t>(latest.wall.ms() - now.wall.ms());
  const auto span_ms = static_cast<std::uint64_t>(latest.wall.ms() - earliest.wall.ms());
  return left_ms >= span_ms ? messages : (messages * left_ms + span_ms / 2) / span_ms;
}

void DeferredTally::add(storage::Range positions, const MessageView::Due& due, Now now) {
  for (Position first = positions.first; first <= positions.last;) {
    const std::uint64_t number = first / kBlockPositions;
    const Position last = std::min(positions.last, (number + 1) * kBlockPositions - 1);
    const Group group{due, due, {first, last}, last - first + 1};
    Block& block = blocks_[number];
    if (!block.empty() && block.back().earliest.wall == due.wall && block.back().latest.wall == due.wall) {
      block.back().absorb(group);
    } else {
      if (block.size() == kGroupsMax) compact(block, now);
      block.push_back(group);
    }
    first = last + 1;
  }
}

void DeferredTally::drop_due(Block& block, Now now) {
  std::erase_if(block, [now](const Group& group) { return group.latest.reached(now); });
}

// Leaves about half of kGroupsMax: any two neighbours then hold more than a 64th of the messages.
// Groups overlap. Sorted by their middle they stay narrow over many compactions; sorted by their start they would keep widening.
void DeferredTally::compact(Block& block, Now now) {
  drop_due(block, now);
  const auto rank = [](const Group& group) {
    return std::pair(group.earliest.wall.ns / 2 + group.latest.wall.ns / 2, group.positions.first);
  };
  std::sort(block.begin(), block.end(), [&](const Group& a, const Group& b) { return rank(a) < rank(b); });
  join_neighbours(
      block, [](const Group& a, const Group& b) { return a.earliest.wall == b.earliest.wall && a.latest.wall == b.latest.wall; });
  if (block.size() <= kGroupsMax / 2) return;
  std::uint64_t total = 0;
  for (const Group& group : block) total += group.messages;
  join_neighbours(block, [total](const Group& a, const Group& b) { return a.messages + b.messages <= total / (kGroupsMax / 4); });
}

void DeferredTally::forget_due(Now now) {
  for (auto at = blocks_.begin(); at != blocks_.end();) {
    drop_due(at->second, now);
    at = at->second.empty() ? blocks_.erase(at) : std::next(at);
  }
}

// A group that is partly due is not cut by `after`: what lies below a Channel's floor are normally its messages that came due.
DeferredTally::Count DeferredTally::count_after(Position after, Now now) const {
  Count count;
  for (auto at = blocks_.lower_bound((after + 1) / kBlockPositions); at != blocks_.end(); ++at) {
    std::uint64_t messages = 0;
    Position highest = 0;
    bool cut = false;
    for (const Group& group : at->second) {
      if (group.positions.last <= after) continue;
      messages += group.not_due(now);
      highest = std::max(highest, group.positions.last);
      cut |= group.positions.first <= after && !group.earliest.reached(now);
    }
    if (cut) {
      count.uncounted = storage::Range{after + 1, highest};
    } else {
      count.messages += messages;
    }
  }
  return count;
}

// Only the first block can be cut. If it is in either tally, it counts in neither.
DeferredTally::Count DeferredTally::count_after(Position after, const DeferredTally& finished, Now now) const {
  Count all = count_after(after, now), gone = finished.count_after(after, now);
  if (all.uncounted || gone.uncounted) {
    const Position block_end = ((after + 1) / kBlockPositions + 1) * kBlockPositions - 1;
    all = {count_after(block_end, now).messages, all.uncounted.value_or(storage::Range{after + 1, block_end})};
    gone = finished.count_after(block_end, now);
  }
  all.messages -= std::min(all.messages, gone.messages);
  return all;
}

}  // namespace rq::queue
