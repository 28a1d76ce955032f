// What only workers that pull over HTTP do with a message in flight.
#include "core/queue/channel/channel_state.h"

namespace rq::queue {

// Asking leaves the message in its batch, where finishing it costs less.
std::optional<Instant> Channel::lease_end(MessageId id) const {
  if (const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id)) return entry->deadline();
  return state_->batches.deadline_of(id);
}

Held Channel::give_back(ConsumerId owner, MessageId id, std::int64_t delay_ms, Now now, std::optional<storage::WalCommand>& out) {
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(id);
  if (const Held held = requeue(owner, id, delay_ms, now, out); held != Held::ok) return held;
  if (!entry->attempts_capped) --entry->attempts;
  if (out) out->attempts = entry->attempts;
  if (entry->dead() && !s.is_spent(*entry)) s.outstanding.wait(*entry, entry->due);
  return Held::ok;
}

}  // namespace rq::queue
