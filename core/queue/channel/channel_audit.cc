// What a Channel shows: numbers, its state as a checkpoint, its digest and its invariants.
#include <algorithm>

#include "core/base/check.h"
#include "core/queue/channel/channel_state.h"
#include "core/storage/format/packed_positions.h"

namespace rq::queue {

Position Channel::barrier() const { return state_->barrier; }
Position Channel::ack_floor() const { return state_->floor; }
Position Channel::cursor() const { return state_->cursor; }

Position Channel::passed_through() const { return std::max(state_->floor, std::min(state_->cursor - 1, state_->acks.highest())); }

Position Channel::furthest() const { return std::max(state_->cursor - 1, state_->acks.highest()); }

std::uint64_t Channel::unmet(const MessageView& view) const {
  const std::uint64_t all = depth_to(view, furthest());
  return all - std::min(all, unfinished_through(view, state_->cursor - 1));
}

std::optional<Position> Channel::lowest_in_flight() const {
  const Outstanding::Entry* entry = state_->outstanding.lowest_in_flight();
  const std::optional<Position> in_batch = state_->batches.lowest();
  if (entry == nullptr) return in_batch;
  return std::min(entry->position(), in_batch.value_or(entry->position()));
}

std::optional<Position> Channel::lowest_waiting(const MessageView& view, Now now) {
  State& s = *state_;
  s.wake(now);
  Position lowest = view.next_present(next_unfinished(s.cursor));
  for (const Outstanding::Entry* entry :
       {s.outstanding.lowest_ready(), s.outstanding.first_requeued(), s.outstanding.first_released()})
    if (entry != nullptr) lowest = std::min(lowest, entry->position());
  if (const std::optional<Position> ripe = s.ripe(now)) lowest = std::min(lowest, *ripe);
  lowest = std::min(lowest, s.lowest_in_line().value_or(lowest));
  return lowest <= view.deliverable() ? std::optional(lowest) : std::nullopt;
}

WallTime Channel::waiting_since(const storage::MessageLog& log, Now now) {
  State& s = *state_;
  s.wake(now);
  const Position last = log.deliverable();
  WallTime since = log.first_due({std::max(untouched_from(), s.acks.highest() + 1), last});
  for (const Outstanding::Entry* entry :
       {s.outstanding.lowest_ready(), s.outstanding.first_requeued(), s.outstanding.first_released()})
    if (entry != nullptr)
      since = std::min(since, std::max(entry->due.wall, log.first_due({entry->position(), entry->position()})));
  if (const std::optional<Position> ripe = s.ripe(now); ripe && s.is_fresh(*ripe))
    since = std::min(since, log.first_due({*ripe, *ripe}));
  if (const std::optional<Position> keyed = s.lowest_in_line()) since = std::min(since, log.first_due({*keyed, *keyed}));
  // After a restart, finished and returned messages lie ahead of the cursor.
  Position first = next_unfinished(s.cursor);
  for (std::size_t runs = 0; runs < kWaitingRunsMax && first < std::max(untouched_from(), s.acks.highest()); ++runs) {
    const Position end =
        std::min(s.acks.next_set(first).value_or(last + 1), s.outstanding.next_position(first).value_or(last + 1));
    since = std::min(since, log.first_due({first, end - 1}));
    first = next_unfinished(end + 1);
  }
  return since;
}

std::uint64_t Channel::ack_gap() const { return state_->acks.size(); }

std::uint64_t Channel::depth(const MessageView& view) const { return depth_to(view, view.deliverable()); }

std::uint64_t Channel::depth_to(const MessageView& view, Position last) const {
  const State& s = *state_;
  if (last <= s.floor) return 0;
  // What the log knows to be absent, or what this Channel met or was told: each may know more than the other.
  const std::uint64_t absent = std::max(view.absent_count(s.floor + 1, last), s.gaps.positions_below(last + 1));
  const std::uint64_t gone = absent + s.acks.size();
  const std::uint64_t span = last - s.floor;
  return span > gone ? span - gone : 0;
}

std::uint64_t Channel::in_flight_count() const { return state_->outstanding.in_flight() + state_->batches.in_flight(); }

std::uint64_t Channel::requeued_future_count(Now now) const { return state_->outstanding.waiting_at(now, kWakeSlice); }
bool Channel::is_fresh(Position position) const { return state_->is_fresh(position); }

bool Channel::is_finished(Position position) const { return state_->is_finished(position); }

Position Channel::next_unfinished(Position from) const { return state_->next_unfinished(from); }

Position Channel::next_finished(Position from) const {
  if (from <= state_->floor) return from;
  return std::min(state_->acks.next_set(from).value_or(~Position{0}), state_->gaps.next_set(from));
}

Channel::Standing Channel::standing(Position position) const {
  State& s = *state_;
  const Outstanding::Entry* entry = s.outstanding.contains(position) ? s.outstanding.at(position) : nullptr;
  if (entry == nullptr) return s.batches.standing(position);
  Standing standing{.attempts = entry->attempts};
  if (entry->state == Outstanding::State::waiting) standing.due = entry->due;
  if (entry->dead()) standing.dead = s.is_spent(*entry) ? DeadLetterCause::attempts : DeadLetterCause::age;
  if (entry->dead() && entry->rejected()) standing.dead = DeadLetterCause::rejected;
  if (entry->state != Outstanding::State::in_flight) return standing;
  standing.holder = entry->owner->id;
  standing.lease_end = entry->deadline();
  return standing;
}

Position Channel::untouched_from() const { return std::max(state_->cursor, state_->outstanding.highest() + 1); }

std::uint64_t Channel::unfinished_through(const MessageView& view, Position last) const {
  const State& s = *state_;
  if (last <= s.floor) return 0;
  std::uint64_t gone = std::max(view.absent_count(s.floor + 1, last), s.gaps.positions_below(last + 1));
  s.acks.for_each_range([&](const storage::Range& range) {
    if (range.first <= last) gone += std::min(range.last, last) - range.first + 1;
  });
  return last - s.floor - std::min(last - s.floor, gone);
}

std::uint64_t Channel::message_count(const MessageView& view) const {
  const Position last = view.deliverable();
  return last > state_->origin ? last - state_->origin : 0;
}

std::uint64_t Channel::requeue_count() const { return state_->requeue_count; }
std::uint64_t Channel::timeout_count() const { return state_->timeout_count; }

// --- persistence

storage::ChannelImage Channel::State::image_without_messages(const storage::PositionSet& acknowledged) const {
  storage::ChannelImage image;
  image.name = name;
  image.barrier = barrier;
  image.ack_floor = floor;
  image.acknowledged = acknowledged;
  image.discards = discards;
  image.message_count_origin = origin;
  image.requeue_count = requeue_count;
  image.timeout_count = timeout_count;
  image.paused = paused;
  return image;
}

storage::ChannelImage Channel::image() const {
  const State& s = *state_;
  storage::ChannelImage image = s.image_without_messages(s.acks);
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    if (const auto target_ms = entry.stored_target_ms())
      image.requeued_until_ms.emplace_hint(image.requeued_until_ms.end(), entry.position(), *target_ms);
    if (entry.attempts != 0) image.attempts.emplace_hint(image.attempts.end(), entry.position(), entry.attempts);
  });
  s.batches.for_each(
      [&](Position position, Token, ConsumerId, Instant) { image.attempts.emplace_hint(image.attempts.end(), position, 1); });
  return image;
}

void Channel::begin_snapshot(storage::ChannelSnapshot& into) {
  State& s = *state_;
  constexpr std::uint64_t kUnpackedRangesMax = 16'384;  // about one for each command of the WAL
  const bool packs = s.keys && s.acks.range_count() > std::min(kUnpackedRangesMax, into.listed_max);
  if (packs) into.packed = storage::pack_positions(s.acks);
  into.image = packs ? s.image_without_messages({s.acks.highest()}) : s.image_without_messages(s.acks);
  into.requeued_until_ms.reserve(s.outstanding.returned());
  into.attempts.reserve(s.outstanding.returned() + in_flight_count());
  s.batches.for_each([&](Position position, Token, ConsumerId, Instant) { into.attempts.emplace_back(position, 1); });
  s.outstanding.begin_snapshot(into);
}

bool Channel::continue_snapshot(std::size_t most) { return state_->outstanding.continue_snapshot(most); }

bool Channel::counters_dirty() const {
  return state_->records() && !state_->counted() && state_->timeout_count != state_->stored_timeout_count;
}

void Channel::counters_stored() { counters_stored(state_->timeout_count); }

void Channel::counters_stored(std::uint64_t timeout_count) {
  state_->stored_timeout_count = std::max(state_->stored_timeout_count, timeout_count);
}

std::uint64_t Channel::stored_timeout_count() const {
  return state_->records() && !state_->counted() ? state_->stored_timeout_count : state_->timeout_count;
}

// --- audit

void Channel::digest(Hasher& hasher) const {
  const State& s = *state_;
  hasher.add(s.name);
  for (std::uint64_t value : {s.barrier, s.origin, s.floor, s.cursor, s.requeue_count, s.timeout_count, s.stored_timeout_count,
                              static_cast<std::uint64_t>(s.paused), s.acks.size()})
    hasher.add(value);
  const auto add_range = [&](const storage::Range& range) {
    hasher.add(range.first);
    hasher.add(range.last);
  };
  s.acks.for_each_range(add_range);
  for (const storage::Range& range : s.gaps.ranges()) add_range(range);
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    hasher.add(entry.position());
    hasher.add(static_cast<std::uint64_t>(entry.state));
    hasher.add(entry.attempts);
    hasher.add(static_cast<std::uint64_t>(entry.target_ms.value_or(0)));
    if (entry.state == Outstanding::State::in_flight) {
      hasher.add(entry.token);
      hasher.add(static_cast<std::uint64_t>(entry.owner->id));
      hasher.add(static_cast<std::uint64_t>(entry.deadline().ns));
    }
  });
  s.batches.for_each([&](Position position, Token token, ConsumerId owner, Instant deadline) {
    for (std::uint64_t value : {position, token, static_cast<std::uint64_t>(owner), static_cast<std::uint64_t>(deadline.ns)})
      hasher.add(value);
  });
  s.deferred.digest(hasher);
  if (s.keys) s.keys->digest(hasher);
}

void Channel::check_invariants(const MessageView& view) const {
  State& s = *state_;
  s.acks.check_invariants();
  s.outstanding.check_invariants();
  s.batches.check_invariants();

  // R18: the floor is below everything, the cursor above it, the sets are disjoint. R19: the floor does not go back.
  RQ_CHECK(s.floor >= s.barrier && s.cursor > s.floor && s.floor >= s.checked_floor);
  s.checked_floor = s.floor;
  RQ_CHECK(!s.acks.contains(s.floor + 1));
  RQ_CHECK(s.acks.empty() || s.acks.next_set(0).value() > s.floor);
  RQ_CHECK(s.gaps.empty() || s.gaps.ranges().front().first > s.floor + 1);
  for (const storage::Range& range : s.gaps.ranges()) {
    RQ_CHECK(s.acks.next_set(range.first).value_or(range.last + 1) > range.last);
    RQ_CHECK(s.outstanding.next_position(range.first).value_or(range.last + 1) > range.last);
  }
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    RQ_CHECK(entry.position() > s.floor && !s.acks.contains(entry.position()));
    RQ_CHECK(!entry.rejected() || entry.state != Outstanding::State::in_flight);
    RQ_CHECK(!s.is_spent(entry) || entry.dead() || entry.state == Outstanding::State::in_flight);
    RQ_CHECK(entry.state != Outstanding::State::in_flight || (entry.token != 0 && entry.token <= s.tokens));
  });
  s.batches.for_each([&](Position position, Token token, ConsumerId, Instant) {
    RQ_CHECK(position < s.cursor && !s.is_finished(position) && !s.outstanding.contains(position) && token <= s.tokens);
  });

  storage::PositionSet remembered;
  if (s.keys) s.keys->add_waiting_to(remembered);
  std::map<KeyLines::Key, KeyLines::Started> started;
  std::uint32_t without_slot = 0;
  s.outstanding.for_each([&](const Outstanding::Entry& entry) {
    RQ_CHECK(entry.key != 0 || !entry.holds_slot);
    RQ_CHECK(!entry.unsent || (entry.holds_slot && entry.state == Outstanding::State::in_flight));
    RQ_CHECK(entry.state != Outstanding::State::parked || remembered.contains(entry.position()));
    if (entry.key != 0) ++(entry.holds_slot ? started[entry.key].held : without_slot);
    if (entry.unsent) ++started[entry.key].unsent;
  });
  RQ_CHECK((s.keys || started.empty()) && without_slot == s.without_slot);
  if (s.keys) s.keys->check_invariants(std::move(started));

  // R20: nothing unfinished is lost between the sets. Below the cursor and fresh means delayed or in a key's line.
  for (const storage::Range& run : s.deferred.remembered()) remembered.insert(run);
  const Position last = std::min(s.cursor - 1, view.deliverable());
  for (Position position = view.next_present(s.floor + 1); position <= last;
       position = view.next_present(s.acks.next_clear(position + 1)))
    RQ_CHECK(!s.is_fresh(position) || remembered.contains(position));
}

}  // namespace rq::queue
