// What workers that pull over HTTP do with a message in flight. An NSQ client can give one back too.
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {
constexpr std::int64_t kRestartLane = -2;  // of deadlines, which follow no timeout here
}  // namespace

// Asking leaves the message in its batch, where finishing it costs less.
std::optional<Instant> Channel::lease_end(MessageId id) const {
  if (const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id)) return entry->deadline();
  return state_->batches.deadline_of(id);
}

bool Channel::expired_twice(MessageId id) const {
  const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id);
  return entry != nullptr && entry->expiries == 2;
}

Held Channel::give_back(ConsumerId owner, MessageId id, std::int64_t delay_ms, Now now, std::optional<storage::WalCommand>& out) {
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(id);
  const std::uint8_t expiries = entry != nullptr ? entry->expiries : 0;
  if (const Held held = requeue(owner, id, delay_ms, now, out); held != Held::ok) return held;
  entry->expiries = expiries;
  if (!entry->attempts_capped) --entry->attempts;
  if (out) out->attempts = entry->attempts;
  if (entry->dead() && !s.is_spent(*entry)) s.outstanding.wait(*entry, entry->due);
  return Held::ok;
}

void Channel::prolong(MessageId id, std::int64_t ns) {
  Outstanding::Entry& entry = *state_->entry_of(id);
  entry.delivered = entry.delivered + ns;
  state_->outstanding.renew(entry, entry.deadline() + ns, kRestartLane);
}

storage::SavedJob Channel::describe(MessageId id, Now now) const {
  const Outstanding::Entry& entry = *state_->entry_of(id);
  return {.position = entry.position(),
          .id = id,
          .attempts = entry.attempts,
          .used_ms = (now.mono - entry.delivered) / kMillisecond,
          .remaining_ms = (entry.deadline() - now.mono) / kMillisecond};
}

bool Channel::can_resume(Position position, std::uint16_t attempts) const {
  const Outstanding::Entry* entry = state_->outstanding.at(position);
  if (entry == nullptr || entry->attempts != attempts || entry->target_ms) return false;
  return entry->state == Outstanding::State::ready || entry->state == Outstanding::State::spent;
}

void Channel::resume(const MessageMeta& message, ConsumerId owner, Instant delivered, Instant deadline, std::int64_t lease_ns) {
  State& s = *state_;
  Outstanding::Entry& entry = *s.outstanding.at(message.position);
  s.outstanding.offer(entry);
  s.outstanding.take(entry, message, ++s.tokens, owner, delivered, deadline, kRestartLane);
  if (!entry.attempts_capped) --entry.attempts;
  entry.set_lease(lease_ns);
  entry.recovered = false;
  if (entry.key == 0 || entry.holds_slot) return;
  entry.holds_slot = true;
  --s.without_slot;
  s.keys->hold(entry.key);
}

}  // namespace rq::queue
