#include "core/queue/node/channels_elsewhere.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::queue {
namespace {

constexpr auto kBothNames = [](const auto& each) {
  return std::pair<std::string_view, std::string_view>(each.topic, each.channel);
};

}  // namespace

std::span<const ChannelsElsewhere::Entry> ChannelsElsewhere::of(std::string_view topic) const {
  return std::ranges::equal_range(entries_, topic, {}, [](const Entry& entry) { return std::string_view(entry.topic); });
}

const ChannelsElsewhere::Entry* ChannelsElsewhere::find(std::string_view topic, std::string_view channel) const {
  const auto found = std::ranges::equal_range(entries_, std::pair(topic, channel), {}, kBothNames);
  return found.empty() || found.front().deleted_at ? nullptr : &found.front();
}

bool ChannelsElsewhere::take(std::span<const Listing> listed, bool complete, Instant dated) {
  RQ_CHECK(std::ranges::is_sorted(listed, {}, kBothNames));
  bool changed = false;
  std::size_t room = kNamesMax - entries_.size();
  std::vector<Entry> next;
  next.reserve(entries_.size());
  auto old = entries_.begin();
  const auto pass_unlisted = [&] {
    changed = !std::exchange(old->owner_absent, true) || complete || changed;
    if (!complete) next.push_back(std::move(*old));  // I1
    ++old;
  };
  for (const Listing& each : listed) {
    while (old != entries_.end() && kBothNames(*old) < kBothNames(each)) pass_unlisted();
    if (old == entries_.end() || kBothNames(*old) != kBothNames(each)) {
      if (room == 0) continue;
      --room;
      next.push_back({std::string(each.topic), std::string(each.channel), each.owner_absent});
      changed = true;
      continue;
    }
    Entry& entry = next.emplace_back(std::move(*old++));
    const bool returns = entry.deleted_at && !each.owner_absent && dated >= *entry.deleted_at + kDeletionSpreadsNs;  // I2
    if (returns) entry.deleted_at.reset();
    changed = std::exchange(entry.owner_absent, each.owner_absent) != each.owner_absent || returns || changed;
  }
  while (old != entries_.end()) pass_unlisted();
  entries_ = std::move(next);
  RQ_CHECK(entries_.size() <= kNamesMax);
  return changed;
}

void ChannelsElsewhere::note_deleted(std::string_view topic, std::string_view channel, Instant now) {
  if (Entry* entry = entry_for(topic, channel)) entry->deleted_at = now;
}

ChannelsElsewhere::Entry* ChannelsElsewhere::entry_for(std::string_view topic, std::string_view channel) {
  const auto found = std::ranges::equal_range(entries_, std::pair(topic, channel), {}, kBothNames);
  if (!found.empty()) return &found.front();
  if (entries_.size() == kNamesMax) return nullptr;
  return &*entries_.insert(found.begin(), {std::string(topic), std::string(channel)});
}

}  // namespace rq::queue
