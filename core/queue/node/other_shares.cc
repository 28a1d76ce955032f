#include "core/queue/node/other_shares.h"

#include <algorithm>

namespace rq::queue {

void OtherShares::take(const OwnersAnswer& answer, Instant now) {
  if (answer.dated < dated_ && now - dated_ < kRecentNs) return;  // from a replica that lags
  if (answer.brokers < brokers_ || (complete_ && !answer.complete)) thinned_ = now;
  brokers_ = answer.brokers;
  complete_ = answer.complete;
  dated_ = answer.dated;
  answered_ = true;
  // Both lists are sorted, and seldom differ.
  auto known = topics_.begin();
  for (const ListedTopic& topic : answer.topics) {
    while (known != topics_.end() && known->first < topic.name) known = topics_.erase(known);
    if (known == topics_.end() || known->first != topic.name) known = topics_.try_emplace(known, topic.name);
    Listed& listed = (known++)->second;
    listed.has_shares = !topic.shares.empty();
    listed.others.clear();
    for (const wire::Share& share : topic.shares)
      if (share.node_id != node_id_) listed.others.push_back(share);
  }
  topics_.erase(known, topics_.end());
}

// The names of the old entries count too, since their Topics may now fall under a prefix.
void OtherShares::note_homes(const declared::Declarations& before, const declared::Declarations& after, Instant now) {
  constexpr std::string_view kNoSuffix = " ";
  std::erase_if(moved_at_, [now](const auto& each) { return now - each.second >= kPatienceNs; });
  for (const declared::Declarations* file : {&before, &after}) {
    for (const declared::Entry& named : file->entries()) {
      const declared::Entry *was = before.find(named.name, kNoSuffix), *is = after.find(named.name, kNoSuffix);
      if (is != nullptr && is->home != (was != nullptr ? was->home : 0)) moved_at_[is->name] = now;
    }
  }
}

std::span<const wire::Share> OtherShares::of(std::string_view topic) const {
  const auto listed = topics_.find(topic);
  return listed == topics_.end() ? std::span<const wire::Share>() : listed->second.others;
}

bool OtherShares::may_have_other_owners(std::string_view topic) const {
  const auto listed = topics_.find(topic);
  return !answered_ || (listed != topics_.end() && (!listed->second.has_shares || !listed->second.others.empty()));
}

bool OtherShares::has_moved(const declared::Entry& entry, Instant now) const {
  const auto moved = moved_at_.find(entry.name);
  return moved != moved_at_.end() && now - moved->second < kPatienceNs;
}

// After a start, nothing says whether the file has changed.
bool OtherShares::is_new_here(const declared::Entry& entry, Instant now) const {
  return now - opened_ < kPatienceNs || has_moved(entry, now);  // I1
}

std::uint64_t OtherShares::acting_home(std::string_view topic) const {
  for (const wire::Share& other : of(topic))
    if (other.home == other.node_id && !other.arriving) return other.node_id;
  return 0;
}

bool OtherShares::is_arriving(std::string_view topic, const declared::Entry& entry, Instant now) const {
  if (!is_new_here(entry, now)) return false;
  return awaits_first_answer(now) || acting_home(topic) != 0 || (has_moved(entry, now) && !cover_all(now));
}

std::uint64_t OtherShares::takes_publishes_instead(std::string_view topic, const declared::Entry& entry, Instant now) const {
  return now - dated_ < kRecentNs && is_new_here(entry, now) ? acting_home(topic) : 0;
}

}  // namespace rq::queue
