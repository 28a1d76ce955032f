// Dead messages: a Channel sets aside what it will not deliver any more, so that the other messages pass it. They stay
// unfinished until their copies are among the dead letters. Being dead is not stored, since it follows from attempts, age and
// the sign of a requeue's target.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {

// A message that may be delivered again still waits for the delay of its last REQ.
void Channel::allow_deliveries(Deliveries allowed) {
  State& s = *state_;
  if (std::exchange(s.deliveries, allowed) == allowed && s.outstanding.aged() == 0) return;
  std::vector<Position> changing;
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    if (entry.state != Outstanding::State::in_flight && entry.dead() != s.is_spent(entry)) changing.push_back(entry.position());
  });
  for (const Position position : changing) {
    Outstanding::Entry& entry = *s.outstanding.at(position);
    entry.dead() ? s.outstanding.wait(entry, entry.due) : s.outstanding.set_aside(entry, Outstanding::State::spent);
  }
}

std::optional<storage::WalCommand> Channel::discard(ConsumerId owner, MessageId id, Now now) {
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(id);
  std::optional<storage::WalCommand> command;
  const Held held = requeue(owner, id, 0, now, command);
  RQ_CHECK(held == Held::ok && s.deliveries.keeps_discards);
  entry->target_ms = Outstanding::kDiscardedMs;
  if (command) command->available_at_ms = Outstanding::kDiscardedMs;
  if (!entry->dead()) s.outstanding.set_aside(*entry, Outstanding::State::spent);
  return command;
}

// A job that has never started gives up its slot, so that a key's old jobs move together.
void Channel::set_aside(const Reservation& reservation) {
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(reservation.message.id);
  RQ_CHECK(entry != nullptr);
  s.end_flight(*entry);
  s.outstanding.set_aside(*entry, Outstanding::State::aged);
  if (!entry->attempts_capped) --entry->attempts;
  if (!entry->holds_slot || entry->start != 0 || entry->attempts != 0) return;
  entry->holds_slot = false;
  ++s.without_slot;
  s.keys->release(entry->key);
}

std::optional<storage::WalCommand> Channel::revive(const MessageMeta& message, Now now) {
  using Kind = storage::WalCommand::Kind;
  State& s = *state_;
  Outstanding::Entry* entry = s.outstanding.at(message.position);
  RQ_CHECK(entry != nullptr && entry->dead());
  s.outstanding.requeue(*entry);
  entry->attempts = 0;
  entry->revived = true;
  entry->due = {};
  entry->target_ms = now.wall.ms();
  s.set_aside_if_spent(*entry);  // The limit may allow no delivery at all.
  ++s.requeue_count;
  if (!s.records()) return std::nullopt;
  storage::WalCommand command{.kind = s.counted() ? Kind::requeue_counted : Kind::requeue,
                              .position = message.position,
                              .id = message.id,
                              .available_at_ms = now.wall.ms()};
  if (s.counted()) command.count = s.requeue_count;
  return command;
}

bool Channel::was_revived(Position position) const {
  return state_->outstanding.contains(position) && state_->outstanding.at(position)->revived;
}

// Unless something else waits below the cursor, the dead messages there cost no steps.
Position Channel::only_dead_below(std::size_t steps) const {
  State& s = *state_;
  const bool none_waits =
      s.outstanding.returned() == s.outstanding.dead() && s.deferred.run_count() == 0 && !(s.keys && s.keys->oldest());
  Position position = next_unfinished(none_waits ? std::min(s.cursor, lowest_in_flight().value_or(s.cursor)) : 0);
  for (; steps > 0; --steps, position = next_unfinished(position + 1)) {
    const Outstanding::Entry* dead = s.outstanding.next_dead(position);
    if (dead == nullptr || dead->position() != position) break;
  }
  return position;
}

bool Channel::keeps_discards() const { return state_->deliveries.keeps_discards; }
bool Channel::is_last_attempt(const Reservation& reservation) const {
  return reservation.attempts >= (reservation.message.key_hash != 0 ? state_->deliveries.most_with_key : state_->deliveries.most);
}
std::uint64_t Channel::dead_count() const { return state_->outstanding.dead(); }
std::uint64_t Channel::aged_count() const { return state_->outstanding.aged(); }

std::optional<Position> Channel::first_dead() const {
  const Outstanding::Entry* entry = state_->outstanding.next_dead(0);
  return entry != nullptr ? std::optional(entry->position()) : std::nullopt;
}

Lookup Channel::next_dead(MessageView& view, Position from, MessageMeta& out) {
  State& s = *state_;
  while (Outstanding::Entry* entry = s.outstanding.next_dead(from)) {
    const Position position = entry->position();
    if (const Lookup lookup = view.find_alone(position, out); lookup != Lookup::absent) return lookup;
    s.take_away(*entry);
    s.add_gap(position, position);
  }
  return Lookup::absent;
}

}  // namespace rq::queue
