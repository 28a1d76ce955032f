#include "core/queue/topic/provisional_channels.h"

#include <algorithm>
#include <utility>

#include "core/queue/node/channels_elsewhere.h"

namespace rq::queue {

std::optional<Position> ProvisionalChannels::start_of(std::string_view name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() ? std::nullopt : std::optional(found->second.start);
}

Position ProvisionalChannels::lowest_start() const {
  Position lowest = ~Position{0} - 1;
  for (const auto& [name, entry] : entries_) lowest = std::min(lowest, entry.start);
  return lowest;
}

Position ProvisionalChannels::lowest_fitted_start() const {
  Position lowest = ~Position{0} - 1;
  for (const auto& [name, entry] : entries_)
    if (entry.fitted) lowest = std::min(lowest, entry.start);
  return lowest;
}

std::optional<Position> ProvisionalChannels::lowest_unfitted_start() const {
  std::optional<Position> lowest;
  for (const auto& [name, entry] : entries_)
    if (!entry.fitted) lowest = std::min(lowest.value_or(entry.start), entry.start);
  return lowest;
}

void ProvisionalChannels::fit(Position earliest) {
  for (auto& [name, entry] : entries_)
    if (!std::exchange(entry.fitted, true)) entry.start = std::max(entry.start, earliest);
}

bool ProvisionalChannels::add(const std::string& name, Position start, Instant dated) {
  if (const auto deleted = deleted_.find(name); deleted != deleted_.end() && dated < deleted->second + kDeletionSpreadsNs)
    return false;
  return entries_.try_emplace(name, Entry{start, std::nullopt, std::nullopt}).second;
}

bool ProvisionalChannels::remove(std::string_view name) {
  const auto found = entries_.find(name);
  if (found == entries_.end()) return false;
  entries_.erase(found);
  return true;
}

void ProvisionalChannels::note_deleted(const std::string& name, Instant now) {
  std::erase_if(deleted_, [now](const auto& entry) { return entry.second + 2 * kDeletionSpreadsNs < now; });
  deleted_[name] = now;
}

void ProvisionalChannels::start_at(Position boundary) {
  for (auto& [name, entry] : entries_) entry.start = boundary - 1;
}

void ProvisionalChannels::give_up_through(Position position) {
  for (auto& [name, entry] : entries_) entry.start = std::max(entry.start, position);
}

ProvisionalChannels::Review ProvisionalChannels::review(std::span<const std::string> listed, bool complete, Instant dated,
                                                        Instant now) {
  Review result;
  for (auto& [name, entry] : entries_) {
    const bool is_listed = std::binary_search(listed.begin(), listed.end(), name);
    const bool was_absent = std::exchange(entry.owner_absent, !is_listed && !complete);
    if (entry.owner_absent && !was_absent) result.orphaned.push_back(name);
    if (is_listed) {
      entry.missed_at.reset();
      if (!entry.listed_since) entry.listed_since = now;
      if (dated - *entry.listed_since >= kProbationNs) result.proven.push_back(name);
      continue;
    }
    entry.listed_since.reset();
    if (!complete) continue;
    if (entry.missed_at && dated > *entry.missed_at) result.removed.push_back(name);
    if (!entry.missed_at) entry.missed_at = now;
  }
  for (const std::string& name : result.removed) entries_.erase(name);
  return result;
}

}  // namespace rq::queue
