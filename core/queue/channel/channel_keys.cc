// Selection under `max_running_per_key`. The cursor steps over every job that has a key, which joins its line (key_lines.h) and
// starts only in its key's turn. Jobs without a key alternate with those turns.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {
constexpr std::size_t kKeyReadsAhead = 30;
constexpr std::uint16_t kBlockerAttemptsMin = 3;
constexpr std::size_t kBlockerLooksMax = 1'024;  // The oldest started jobs are the likely ones.
}  // namespace

void Channel::limit_keys(std::uint64_t slots) {
  State& s = *state_;
  if (slots > 0 && s.keys) return s.keys->set_slots(slots);
  if (slots == 0 && !s.keys) return;
  s.batches.single_out_through(s.cursor);
  if (slots > 0) {
    s.keys = std::make_unique<KeyLines>();
    s.keys->set_slots(slots);
    s.keys_unknown_from = 1;
    return;
  }
  // The lines are forgotten, so the cursor starts again, as it does after a restart.
  s.keys.reset();
  s.outstanding.forget_keys();
  s.deferred.erase_through(s.cursor);
  s.cursor = s.floor + 1;
}

// Jobs from a checkpoint, or from before the limit, hold slots too, but their entries don't say of which key.
bool Channel::State::look_up_keys(MessageView& view) {
  for (std::size_t steps = 0; keys_unknown_from; ++steps) {
    const std::optional<Position> position = outstanding.next_position(*keys_unknown_from);
    if (!position) break;
    if (steps == kScanStepsMax) {
      scan_goes_on = true;
      return false;
    }
    MessageMeta meta;
    if (view.find_alone(*position, meta) == Lookup::loading) {
      std::optional<Position> next = position;
      for (std::size_t left = kKeyReadsAhead; left > 0 && (next = outstanding.next_position(*next + 1)); --left)
        view.expect_alone(*next);
      return false;
    }
    keys_unknown_from = *position + 1;
    if (meta.key_hash == 0) continue;
    RQ_SOMETIMES(true, "keys: a job that had started before gets its slot");
    Outstanding::Entry& entry = *outstanding.at(*position);
    entry.id = meta.id;
    entry.key = static_cast<KeyLines::Key>(meta.key_hash);
    keys->hold(entry.key);
  }
  keys_unknown_from.reset();
  return true;
}

// Without this, a key would only get its turn once everything before it has been delivered.
void Channel::look_ahead(MessageView& view, Now now) {
  State& s = *state_;
  if (!s.keys || s.paused || !s.look_up_keys(view)) return;
  MessageMeta plain;
  s.find_ripe(view, now, plain);
  s.find_fresh(view, now, plain);
}

// While some key has a turn, longer lines only add fairness. That isn't worth the memory that finished ranges and delays need.
bool Channel::State::lines_are_long_enough() const {
  constexpr std::uint64_t kBudgetParts = 4;
  return keys->has_turn() && settings.gap_budget != nullptr &&
         keys->memory_bytes() > settings.gap_budget->bytes_max / kBudgetParts;
}

Reserve Channel::State::take_in_turn(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out) {
  Reserve keyed = keys_go_first ? take_keyed(view, now, owner, lease_ns, out) : Reserve::none;
  if (keyed == Reserve::reserved) return keyed;
  const Reserve plain = take_new(view, now, owner, lease_ns, out);
  if (plain == Reserve::reserved) {
    keys_go_first = true;
    return plain;
  }
  if (keyed == Reserve::none) keyed = take_keyed(view, now, owner, lease_ns, out);
  return keyed == Reserve::none ? plain : keyed;
}

// At the gap limit only the Channel's oldest job is admitted, so all other keys pass their turns to its key.
std::optional<KeyLines::Job> Channel::State::next_turn() const {
  const std::optional<KeyLines::Job> first = keys->first_turn();
  if (!first || is_finished(first->position) || room_at(first->position) > 0) return first;
  RQ_SOMETIMES(true, "keys: a key passes its turn at the gap limit");
  const KeyLines::Job oldest = keys->oldest().value_or(*first);
  return keys->has_turn(oldest.key) && room_at(oldest.position) > 0 ? std::optional(oldest) : std::nullopt;
}

Reserve Channel::State::take_keyed(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out) {
  std::size_t steps = 0;
  for (std::optional<KeyLines::Job> job; steps < kScanStepsMax && (job = next_turn()); ++steps) {
    const Position position = job->position;
    if (is_finished(position)) {
      keys->erase_through(job->key, next_unfinished(position) - 1);
      continue;
    }
    // Keys that take turns are often neighbours in the log, and then share a whole page of the index.
    const bool is_near = std::max(position, last_turn) - std::min(position, last_turn) < storage::kMetadataExcerptEntries;
    MessageMeta meta;
    const Lookup lookup = is_near ? view.find(position, meta) : view.find_alone(position, meta);
    if (lookup == Lookup::loading) {
      if (!is_near) keys->for_next_turns(kKeyReadsAhead, [&](Position next) { view.expect_alone(next); });
      return Reserve::loading;
    }
    if (lookup == Lookup::absent) {
      add_gap(position, position);
      continue;
    }
    keys->start(*job);
    keys_go_first = false;
    last_turn = position;
    reserve_fresh(meta, now, owner, lease_ns, out).key = job->key;
    return Reserve::reserved;
  }
  scan_goes_on = scan_goes_on || steps > 0;  // The lines have shrunk, so the cursor may have room again.
  return Reserve::none;
}

// Cancelled jobs are erased first, or they would count as old for as long as their key is busy.
std::optional<Position> Channel::State::lowest_in_line() {
  for (std::size_t steps = 0; keys && steps < kScanStepsMax; ++steps) {
    const std::optional<KeyLines::Job> job = keys->oldest();
    if (!job) break;
    if (!is_finished(job->position)) return job->position;
    keys->erase_through(job->key, next_unfinished(job->position) - 1);
  }
  return std::nullopt;
}

// --- slots

std::uint64_t Channel::keyed_finishes() const { return state_->keyed_finishes; }
bool Channel::slots_wait_for_fsync() const { return state_->keys && state_->keys->waits_for_fsync(); }

void Channel::free_slots(std::uint64_t durable_finishes) {
  if (state_->keys) state_->keys->free_through(durable_finishes);
}

// --- numbers

std::uint64_t Channel::waiting_for_key() const { return state_->keys ? state_->keys->blocked() : 0; }

std::optional<Channel::KeyBlocker> Channel::key_blocker() const {
  State& s = *state_;
  if (waiting_for_key() == 0) return std::nullopt;
  KeyBlocker worst;
  std::optional<Position> position = 0;
  for (std::size_t left = kBlockerLooksMax; left > 0 && (position = s.outstanding.next_position(*position + 1)); --left) {
    const Outstanding::Entry& entry = *s.outstanding.at(*position);
    if (entry.key != 0 && entry.attempts >= kBlockerAttemptsMin && s.keys->blocked(entry.key) > worst.waiting)
      worst = {entry.id, entry.attempts, s.keys->blocked(entry.key)};
  }
  return worst.waiting > 0 ? std::optional(worst) : std::nullopt;
}

}  // namespace rq::queue
