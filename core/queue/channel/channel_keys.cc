// Selection under limits for each key. The cursor steps over every job that has a key, which joins its line (key_lines.h) and
// starts only in its key's turn. Jobs without a key alternate with those turns.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {
constexpr std::size_t kKeyReadsAhead = 30;
}  // namespace

void Channel::limit_keys(KeyLimits limits) {
  State& s = *state_;
  if (limits.any() && s.keys) return s.keys->set_limits(limits);
  if (!limits.any() && !s.keys) return;
  s.batches.single_out_through(s.cursor);
  if (limits.any()) {
    s.keys = std::make_unique<KeyLines>(limits, s.settings.key_budget);
    s.keys_unknown_from = 1;
    return;
  }
  // The lines are forgotten, so the cursor starts again, as it does after a restart.
  s.keys.reset();
  s.keys_unknown_from.reset();
  s.without_slot = 0;
  s.lines_are_full = false;
  s.outstanding.forget_keys();
  s.deferred.erase_through(s.cursor);
  s.cursor = s.floor + 1;
}

KeyLimits Channel::key_limits() const { return state_->keys ? state_->keys->limits() : KeyLimits{}; }
bool Channel::look_up_keys(MessageView& view) { return state_->look_up_keys(view); }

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
    take_key(*outstanding.at(*position), meta);
  }
  keys_unknown_from.reset();
  return true;
}

// If more of a key's jobs have started than it has slots, the others wait in its line, so that no later job overtakes them.
void Channel::State::take_key(Outstanding::Entry& entry, const MessageMeta& meta) {
  const bool runs = entry.state == Outstanding::State::in_flight;
  if (!runs) entry.id = meta.id;
  if (meta.key_hash == 0) {
    if (!runs && !entry.dead()) set_aside_if_spent(entry);
    return;
  }
  RQ_SOMETIMES(true, "keys: a job that had started before gets its slot");
  entry.key = meta.key_hash;
  entry.holds_slot = runs || keys->has_free_slot(entry.key);
  if (entry.holds_slot) return keys->hold(entry.key);
  ++without_slot;
  keys->join({entry.key, entry.position()});
  lines_have_had_started_jobs = true;
}

// Without this, a key would only get its turn once everything before it has been delivered.
void Channel::look_ahead(MessageView& view, Now now) {
  State& s = *state_;
  if (!s.keys || s.paused || !s.look_up_keys(view)) return;
  s.keys->wake(now.mono);
  s.lines_are_full = false;
  MessageMeta plain;
  if (!s.still_waits(s.seen_ripe, s.ripe(now))) s.find_ripe(view, now, plain);
  const bool waits_for_ripe = s.seen_fresh.position == s.cursor && s.ripe(now);
  if (!waits_for_ripe && !s.still_waits(s.seen_fresh, s.cursor)) s.find_fresh(view, now, plain);
}

// Looking such a job up again would need its page. With more Channels than pages, they would evict each other's without end.
bool Channel::State::still_waits(Seen seen, std::optional<Position> next) {
  if (next != seen.position || !is_fresh(seen.position)) return false;
  if (!seen.has_key) return true;
  const bool lacks_room = seen.position != floor + 1 && !keys->may_grow();
  lines_are_full = lines_are_full || lacks_room;
  return lacks_room;
}

// Delayed jobs come due in slices, in any order. None may join before all of them are known.
bool Channel::State::join_line(const MessageMeta& message) {
  if (waking_goes_on()) return false;
  lines_are_full = message.position != floor + 1 && !keys->may_grow();
  RQ_SOMETIMES(lines_are_full, "keys: the lines' memory is used up");
  if (!lines_are_full) keys->join({message.key_hash, message.position});
  return !lines_are_full;
}

// --- turns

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
    Outstanding::Entry* entry = without_slot > 0 || lines_have_had_started_jobs ? outstanding.at(position) : nullptr;
    if (entry != nullptr && entry->state != Outstanding::State::parked && !entry->holds_slot && !entry->dead()) {
      entry->holds_slot = true;  // It keeps its place among the retries.
      --without_slot;
      keys->hold(entry->key);
    }
    if (is_finished(position) || (entry != nullptr && (entry->holds_slot || entry->state != Outstanding::State::parked))) {
      keys->erase_through(job->key, std::max(position, next_unfinished(position) - 1));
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
      if (entry != nullptr) erase(*entry);
      add_gap(position, position);
      continue;
    }
    keys->start(*job);
    keys_go_first = false;
    last_turn = position;
    if (entry != nullptr) --without_slot;
    Outstanding::Entry& taken = entry != nullptr ? reserve_again(*entry, meta, now, owner, lease_ns, out)
                                                 : reserve_fresh(meta, now, owner, lease_ns, out);
    taken.key = job->key;
    taken.holds_slot = taken.unsent = true;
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

// --- jobs that are due again

bool Channel::State::park_unless_open(Outstanding::Entry& entry) {
  pause_if_running(entry);
  if (entry.holds_slot && keys->may_restart(entry.key)) return false;
  RQ_SOMETIMES(entry.holds_slot, "keys: a retry waits for its key");
  RQ_SOMETIMES(!entry.holds_slot, "keys: a job without a slot goes back into its line");
  entry.holds_slot ? keys->park({entry.key, entry.position()}) : keys->join({entry.key, entry.position()});
  outstanding.park(entry);
  return true;
}

void Channel::State::unpark_one() {
  for (std::size_t steps = 0; const std::optional<KeyLines::Job> job = keys->first_retry(); ++steps) {
    if (steps == kScanStepsMax) return void(scan_goes_on = true);
    keys->unpark(*job);
    Outstanding::Entry* entry = outstanding.at(job->position);
    if (entry != nullptr && entry->state == Outstanding::State::parked && entry->holds_slot) return outstanding.offer(*entry);
  }
}

// --- numbers

Channel::KeyCounts Channel::key_counts() const {
  const KeyLines* keys = state_->keys.get();
  if (keys == nullptr) return {};
  return {keys->blocked(), std::min(keys->ranges(), state_->acks.range_count()),
          keys->limits().interval_ns > 0 && keys->mostly_paced()};
}

}  // namespace rq::queue
