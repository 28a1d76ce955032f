// What keeps a key's jobs in order beyond its line (R62): logged starts, and pauses while a handler may still be running. It also
// has the jobs that block their keys.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {

storage::WalCommand uncounted_requeue(const Outstanding::Entry& entry, std::int64_t target_ms, std::uint16_t attempts,
                                      std::uint64_t requeues) {
  return {.kind = storage::WalCommand::Kind::requeue_counted,
          .position = entry.position(),
          .id = entry.id,
          .available_at_ms = target_ms,
          .attempts = attempts,
          .count = requeues};
}

}  // namespace

// --- starts

std::uint64_t Channel::log_start(const Reservation& reservation, std::optional<storage::WalCommand>& out) {
  State& s = *state_;
  if (!s.keeps_order() || !s.records()) return 0;
  Outstanding::Entry& entry = *s.outstanding.in_flight_by_id(reservation.message.id);
  if (entry.start != 0) return entry.start;
  RQ_CHECK(s.counted() && entry.holds_slot);
  const auto attempts = static_cast<std::uint16_t>(entry.attempts_capped ? entry.attempts : entry.attempts - 1);
  out = uncounted_requeue(entry, storage::kStartedMs, attempts, s.requeue_count);
  return entry.start = ++s.starts;
}

std::uint64_t Channel::starts() const { return state_->starts; }

void Channel::note_sent(MessageId id, Now now) {
  Outstanding::Entry* entry = state_->keys ? state_->outstanding.in_flight_by_id(id) : nullptr;
  if (entry == nullptr || !entry->unsent) return;
  entry->unsent = false;
  state_->keys->sent(entry->key, now.mono);
}

// --- pauses

// A TTL may have cut the lease short, and a renewal may be on its way. So the pause has the lease's whole length.
void Channel::State::pause_if_running(Outstanding::Entry& entry) {
  const bool was_recovered = entry.recovered;
  if (entry.key == 0) return;
  entry.recovered = false;
  if (!keeps_order()) return;
  if (was_recovered) keys->pause_until(entry.key, settings.recovered_run_until);
  if (entry.state != Outstanding::State::in_flight || entry.unsent) return;
  RQ_SOMETIMES(true, "keys: a job is taken from its worker");
  keys->pause_until(entry.key, entry.deadline());
  keys->pause_for(entry.key, entry.lease_ms * kMillisecond);
}

void Channel::pause_key(ConsumerId owner, MessageId id, Instant until) {
  const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id);
  if (entry != nullptr && entry->owner->id == owner && entry->key != 0) state_->keys->back_off_until(entry->key, until);
}

std::vector<KeyPause> Channel::key_pauses(Now now) {
  State& s = *state_;
  if (!s.keys) return {};
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    if (entry.recovered && entry.key != 0 && s.keeps_order()) s.keys->pause_until(entry.key, s.settings.recovered_run_until);
  });
  s.keys->wake(now.mono);
  return s.keys->pauses();
}

void Channel::pause_keys(std::span<const KeyPause> pauses) {
  if (!state_->keys) return;
  for (const KeyPause& pause : pauses) state_->keys->pause_until(pause.key, pause.until);
}

// After a clean stop, a job with a target counts as one that its worker has answered.
storage::ChannelImage Channel::image_for_stop(Now now) const {
  const State& s = *state_;
  storage::ChannelImage stored = image();
  if (!s.keeps_order()) return stored;
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    const bool may_run = entry.state == Outstanding::State::in_flight ||
                         (entry.recovered && now.mono < s.settings.recovered_run_until) ||
                         (entry.holds_slot && now.mono < s.keys->paused_until(entry.key));
    if (may_run && entry.target_ms > 0 && entry.target_ms <= now.wall.ms()) {
      stored.requeued_until_ms[entry.position()] = storage::kStartedMs;
    } else if (!may_run && !entry.target_ms && entry.holds_slot && !entry.dead()) {
      stored.requeued_until_ms[entry.position()] = now.wall.ms();
    }
  });
  return stored;
}

// --- blocked keys

Channel::KeyBlockers Channel::key_blockers(std::size_t looks_max) const {
  const State& s = *state_;
  KeyBlockers blockers;
  if (!s.keys || s.keys->limits().slots == 0) return blockers;
  blockers.complete = !s.keys_unknown_from && s.outstanding.for_each_while([&](const Outstanding::Entry& entry) {
    if (looks_max-- == 0) return false;
    if (!entry.holds_slot || s.keys->has_free_slot(entry.key)) return true;
    const bool runs = entry.state == Outstanding::State::in_flight;
    blockers.jobs.push_back({.key = entry.key,
                             .position = entry.position(),
                             .id = entry.id,
                             .attempts = entry.attempts,
                             .has_failed = entry.attempts > (runs ? 1 : 0),
                             .waiting = s.keys->blocked(entry.key),
                             .paused_until = s.keys->paused_until(entry.key)});
    return true;
  });
  return blockers;
}

bool Channel::blocks_its_key(MessageId id) const {
  const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id);
  return entry != nullptr && entry->holds_slot && state_->keys->limits().slots > 0;
}

// Ids rise with positions. Only the entry of a message that the log has lost has none.
Outstanding::Entry* Channel::State::find_started(MessageId id) {
  for (Position low = floor + 1, high = outstanding.highest(); low <= high;) {
    const Position middle = low + (high - low) / 2;
    Outstanding::Entry* entry = nullptr;
    for (auto next = outstanding.next_position(middle); next && entry == nullptr; next = outstanding.next_position(*next + 1))
      if (Outstanding::Entry* each = outstanding.at(*next); each->id != 0) entry = each;
    if (entry != nullptr && entry->id == id) return entry;
    if (entry != nullptr && entry->id < id) {
      low = entry->position() + 1;
    } else {
      high = middle - 1;
    }
  }
  return nullptr;
}

// The pause for a handler that may be running stays, because the key's next start would overlap with it.
Channel::Retried Channel::end_key_pause(MessageId id) {
  State& s = *state_;
  if (s.keys_unknown_from) return Retried::not_known_yet;
  const Outstanding::Entry* entry = s.keys ? s.find_started(id) : nullptr;
  if (entry == nullptr || !entry->holds_slot || entry->dead()) return Retried::not_blocking;
  s.keys->end_back_off(entry->key);
  return Retried::ok;
}

Channel::Retried Channel::retry_now(MessageId id, Now now, std::optional<storage::WalCommand>& out) {
  State& s = *state_;
  if (const Retried ended = end_key_pause(id); ended != Retried::ok) return ended;
  Outstanding::Entry* entry = s.find_started(id);
  if (entry->state != Outstanding::State::waiting) return Retried::ok;
  s.outstanding.requeue(*entry);
  entry->due = {};
  entry->target_ms = now.wall.ms();
  if (s.records()) out = uncounted_requeue(*entry, now.wall.ms(), entry->attempts, s.requeue_count);
  return Retried::ok;
}

}  // namespace rq::queue
