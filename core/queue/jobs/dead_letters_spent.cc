// Moves that no consumer triggers: those of messages whose last allowed delivery has ended without a FIN.
#include <algorithm>

#include "core/queue/channel/deferred_scan.h"
#include "core/queue/jobs/dead_letters.h"

namespace rq::queue {

// A frozen directory may be being copied.
bool DeadLetters::begin_spent(Now now) {
  if (spent_.empty() || !shared_.serving() || shared_.frozen) return false;
  for (std::size_t left = spent_.size(); left > 0; --left) {
    auto turn = spent_.upper_bound(last_spent_lane_);
    if (turn == spent_.end()) turn = spent_.begin();
    last_spent_lane_ = turn->first;
    const auto lane = shared_.lanes.find(turn->first);
    const bool moves = lane != shared_.lanes.end() && !lane->second->topic().policy().ttl_discard;
    const std::optional<Wanted> wanted = moves ? reserve_spent(*lane->second, turn->second, now) : std::nullopt;
    if (!moves || turn->second.empty()) spent_.erase(turn);
    if (wanted) return start(*wanted, now);
  }
  return false;
}

// Takes the positions that it has dealt with. Without a result, the others have to wait.
std::optional<DeadLetters::Wanted> DeadLetters::reserve_spent(ChannelLane& lane, std::set<Position>& positions, Now now) {
  Topic& topic = lane.topic();
  Channel& channel = lane.channel();
  if (lane.removing || !topic.live() || topic.removes_prefix()) return std::nullopt;
  if (lane.letter_backoff.target_refused && now.mono < lane.letter_backoff.until) return std::nullopt;
  if (shared_.access.check(topic.name(), channel.name(), now.wall) != Code::ok) return std::nullopt;
  while (!positions.empty()) {
    MessageMeta message;
    const Position position = *positions.begin();
    const Lookup lookup = channel.is_spent(position) ? topic.log()->find(position, message) : Lookup::absent;
    if (lookup == Lookup::loading) break;
    positions.erase(positions.begin());
    if (lookup == Lookup::absent) continue;
    const Channel::Standing standing = channel.standing(position);
    lane.note_changed();
    return Wanted{.lane = lane.serial(),
                  .message = message,
                  .token = channel.reserve_spent(message, now).token,
                  .cause = DeadLetterCause::attempts,
                  .deliveries = standing.attempts,
                  .due = standing.due ? instant_of(*standing.due, now) : Instant{}};
  }
  return std::nullopt;
}

Instant DeadLetters::next_deadline(Now now) const {
  Instant next = Instant::never();
  for (const auto& [serial, positions] : spent_)
    if (const auto lane = shared_.lanes.find(serial);
        lane != shared_.lanes.end() && lane->second->letter_backoff.until > now.mono)
      next = std::min(next, lane->second->letter_backoff.until);
  return next;
}

}  // namespace rq::queue
