// Selection: what a Channel hands out next (R22).
//
//  1. Reservations that were taken back, or that a stop interrupted, lowest position first. They have had their turn. So has
//     a message that was parked until its key opened.
//  2. A requeued message that is due, unless the last delivery was one too.
//  3. Messages that a timeout or a disconnect released, once they have waited for `released_wait` first deliveries.
//  4. Deferred messages that are due, then fresh ones, lowest position first, within the ack window and the gap limit (R23).
//     Under a limit for each key, those with a key start in their keys' turns instead (channel_keys.cc).
//  5. The other released messages, and then the other requeued ones.
//
// Requeued and released messages each go in the order of their return. So a message that always fails holds up no other, and a
// consumer that answers nothing uses up one attempt of many messages, not all attempts of a few.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {

// Messages that return lie far apart, so each needs a read of the index. Those reads overlap with the one that `first` waits for.
void read_line_ahead(const Outstanding& outstanding, const Outstanding::Entry& first, MessageView& view) {
  constexpr int kEntriesAhead = 30;
  const Outstanding::Entry* next = outstanding.behind(first);
  for (int left = kEntriesAhead; left > 0 && next != nullptr; --left, next = outstanding.behind(*next))
    view.expect_alone(next->position());
}
}  // namespace

Reserve Channel::reserve(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out) {
  State& s = *state_;
  if (s.paused) return Reserve::none;
  if (s.keys && !s.look_up_keys(view)) return s.scan_goes_on ? Reserve::none : Reserve::loading;
  s.wake(now);
  if (s.keys) s.unpark_one();
  using Line = State::Line;
  const auto take = [&](Line line) { return s.take_returned(line, view, now, owner, lease_ns, out); };
  Reserve result = take(Line::ready);
  if (result == Reserve::none && s.requeued_in_a_row < s.settings.requeued_in_a_row) result = take(Line::requeued);
  if (result == Reserve::none) result = take(Line::overdue);
  if (result == Reserve::none)
    result = s.keys ? s.take_in_turn(view, now, owner, lease_ns, out) : s.take_new(view, now, owner, lease_ns, out);
  if (result == Reserve::none) result = take(Line::released);
  if (result == Reserve::none) result = take(Line::requeued);
  return result;
}

void Channel::stop_after(Position last) { state_->stop_after = last; }

std::size_t Channel::reserve_batch(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, std::uint64_t bytes_max,
                                   std::span<Reservation> out) {
  State& s = *state_;
  if (s.paused || out.size() < 2 || s.cursor >= s.last_fresh(view)) return 0;  // one alone is cheaper as an entry
  if (s.keys && (s.keys_unknown_from || s.keys->startable() > 0)) return 0;
  s.wake(now);
  for (const State::Line line : {State::Line::ready, State::Line::requeued, State::Line::overdue})
    if (s.first_in(line) != nullptr) return 0;
  if (s.ripe(now)) return 0;
  const Outstanding::Entry* released = s.outstanding.first_released();
  const std::uint64_t before_its_turn = released == nullptr ? out.size() : released->turn - s.first_deliveries;
  const Position end = s.plain_end(view, std::min<std::uint64_t>(out.size(), before_its_turn));
  MessageId highest = s.batches.highest_id();
  std::size_t count = 0;
  for (; s.cursor + count < end; ++count) {
    MessageMeta& message = out[count].message;
    if (view.find(s.cursor + count, message) != Lookup::found || s.needs_turn(message)) break;
    if (message.id <= highest || message.body_bytes > bytes_max || !view.due(message).reached(now)) break;
    highest = message.id;
    bytes_max -= message.body_bytes;
    out[count].token = ++s.tokens;
    out[count].attempts = 1;
  }
  if (count == 0) return 0;
  s.requeued_in_a_row = 0;
  s.batches.add(out.first(count), owner, now.mono, lease_ns);
  s.cursor += count;
  s.first_deliveries += count;
  return count;
}

// From the cursor up to this one, and without it, positions are deliverable, within both limits, and new to the Channel.
Position Channel::State::plain_end(const MessageView& view, std::size_t most) const {
  const bool met_before = outstanding.highest() >= cursor || (!gaps.empty() && gaps.ranges().back().last >= cursor);
  if (met_before || window_full()) return cursor;
  const std::uint64_t window_left = settings.max_ack_gap - window_used() + 1;
  const std::uint64_t room = limit.room(load(), GapLimit::Place::ahead);
  const Position end = std::min(cursor + std::min<std::uint64_t>({most, window_left, room}), last_fresh(view) + 1);
  return std::min(end, acks.next_set(cursor).value_or(end));
}

std::uint64_t Channel::State::room_at(Position position) const {
  using Place = GapLimit::Place;
  if (position == floor + 1) return limit.room(load(), Place::oldest);
  return limit.room(load(), position < frontier() ? Place::inside : Place::ahead);
}

Outstanding::Entry* Channel::State::first_in(Line line) {
  if (line == Line::ready) return outstanding.lowest_ready();
  if (line == Line::requeued) return outstanding.first_requeued();
  Outstanding::Entry* released = outstanding.first_released();
  return released != nullptr && (line == Line::released || released->turn <= first_deliveries) ? released : nullptr;
}

Reserve Channel::State::take_returned(Line line, MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns,
                                      Reservation& out) {
  for (std::size_t parked = 0; Outstanding::Entry* entry = first_in(line);) {
    if (entry->key != 0 && park_unless_open(*entry)) {
      if (++parked < kScanStepsMax) continue;
      scan_goes_on = true;
      break;
    }
    MessageMeta meta;
    const Position position = entry->position();
    switch (view.find_alone(position, meta)) {
      case Lookup::loading:
        read_line_ahead(outstanding, *entry, view);
        return Reserve::loading;
      case Lookup::absent:
        erase(*entry);
        add_gap(position, position);
        continue;
      case Lookup::found:
        break;
    }
    if (const MessageView::Due due = view.due(meta); !due.reached(now)) {
      outstanding.wait(*entry, due);
      continue;
    }
    if (line != Line::ready) requeued_in_a_row = line == Line::requeued ? requeued_in_a_row + 1 : 0;
    reserve_again(*entry, meta, now, owner, lease_ns, out).unsent = entry->key != 0;
    if (entry->unsent) keys->restart(entry->key);
    return Reserve::reserved;
  }
  return Reserve::none;
}

Outstanding::Entry& Channel::State::reserve_again(Outstanding::Entry& entry, const MessageMeta& meta, Now now, ConsumerId owner,
                                                  std::int64_t lease_ns, Reservation& out) {
  outstanding.take(entry, meta, ++tokens, owner, now.mono, now.mono + lease_ns, lease_ns);
  entry.recovered = false;
  out = Reservation{meta, entry.token, entry.attempts};
  return entry;
}

Reserve Channel::State::take_new(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out) {
  MessageMeta meta;
  Reserve result = find_ripe(view, now, meta);
  if (result == Reserve::reserved) {
    RQ_SOMETIMES(true, "channel: a delayed message came due");
    deferred.take_ripe();
  } else if (result == Reserve::none && (result = find_fresh(view, now, meta)) == Reserve::reserved) {
    ++cursor;
  }
  if (result == Reserve::reserved) reserve_fresh(meta, now, owner, lease_ns, out);
  return result;
}

Outstanding::Entry& Channel::State::reserve_fresh(const MessageMeta& meta, Now now, ConsumerId owner, std::int64_t lease_ns,
                                                  Reservation& out) {
  const Token token = ++tokens;
  ++first_deliveries;
  requeued_in_a_row = 0;
  out = Reservation{meta, token, 1};
  return outstanding.take_fresh(meta, token, owner, now.mono, now.mono + lease_ns, lease_ns);
}

// Deferred messages below the cursor whose time has come. Their neighbours in a ripe run may have to wait on.
Reserve Channel::State::find_ripe(MessageView& view, Now now, MessageMeta& out) {
  if (keys && scan_goes_on) return Reserve::none;  // Each job of a batch would otherwise start another slice.
  for (std::size_t steps = 0; const std::optional<Position> position = ripe(now); ++steps) {
    if (steps == kScanStepsMax) {
      scan_goes_on = true;
      return Reserve::none;
    }
    MessageMeta meta;
    const Lookup lookup = is_fresh(*position) ? view.find_alone(*position, meta) : Lookup::found;
    if (lookup == Lookup::loading) {
      deferred.for_next_ripe_runs([&](const storage::Range& run) {
        view.expect_alone(run.first);
        view.expect_alone(run.last);
      });
      return Reserve::loading;
    }
    if (keys && meta.position != 0 && view.due(meta).reached(now)) seen_ripe = {*position, meta.key_hash != 0};
    if (meta.position == 0) {  // absent, or finished meanwhile
      deferred.take_ripe();
      if (lookup == Lookup::absent) add_gap(*position, *position);
    } else if (const MessageView::Due due = view.due(meta); !due.reached(now)) {
      deferred.put_back(due);
    } else if (room_at(*position) == 0) {
      return Reserve::none;
    } else if (needs_turn(meta)) {
      if (!join_line(meta)) return Reserve::none;
      deferred.take_ripe();
    } else {
      out = meta;
      return Reserve::reserved;
    }
  }
  return Reserve::none;
}

Reserve Channel::State::find_fresh(MessageView& view, Now now, MessageMeta& out) {
  plain_ahead = false;
  if (keys && scan_goes_on) return Reserve::none;
  const Position last = last_fresh(view);
  for (std::size_t steps = 0; cursor <= last; ++steps) {
    if (steps == kScanStepsMax) {
      scan_goes_on = true;
      return Reserve::none;
    }
    if (window_full()) {
      RQ_SOMETIMES(true, "channel: the ack window stopped fresh messages");
      return Reserve::none;
    }
    if (const Position clear = acks.next_clear(cursor); clear != cursor) {
      cursor = clear;
      continue;
    }
    if (const Position clear = gaps.next_clear(cursor); clear != cursor) {
      cursor = clear;
      continue;
    }
    if (outstanding.contains(cursor)) {
      ++cursor;
      continue;
    }
    if (room_at(cursor) == 0) return Reserve::none;
    MessageMeta meta;
    switch (view.find(cursor, meta)) {
      case Lookup::loading:
        return Reserve::loading;
      case Lookup::absent:
        skip_absent(view);
        continue;
      case Lookup::found:
        break;
    }
    if (const MessageView::Due due = view.due(meta); !due.reached(now)) {
      deferred.add(cursor, due);
      ++cursor;
      continue;
    }
    seen_fresh = {cursor, meta.key_hash != 0};
    if (needs_turn(meta)) {
      if (ripe(now) || !join_line(meta)) return Reserve::none;  // A delayed job of its key may be due, and goes first.
      ++cursor;
      continue;
    }
    out = meta;
    plain_ahead = true;
    return Reserve::reserved;
  }
  return Reserve::none;
}

// The cursor stands on an absent position: it jumps to the next one that is present, acknowledged or has an entry.
void Channel::State::skip_absent(const MessageView& view) {
  Position next = view.next_present(cursor);
  RQ_CHECK(next > cursor);
  if (const std::optional<Position> acked = acks.next_set(cursor)) next = std::min(next, *acked);
  if (const std::optional<Position> held = outstanding.next_position(cursor)) next = std::min(next, *held);
  const Position first = cursor;
  cursor = next;
  add_gap(first, next - 1);
}

std::uint64_t Channel::offerable(const MessageView& view, Now now) {
  State& s = *state_;
  s.wake(now);
  const Position end = s.last_fresh(view) + 1;
  const std::uint64_t fresh = blocked_by_ack_window(view) || (s.keys && !s.plain_ahead) ? 0 : end - std::min(end, s.cursor);
  const std::uint64_t keyed = s.keys ? s.keys->startable() : 0;
  s.ripe(now);
  const std::uint64_t returned = s.outstanding.returned() - s.outstanding.waiting_at(now, 0) - s.outstanding.parked();
  return returned + (s.lines_are_full ? 0 : s.deferred.ripe_count()) + fresh + keyed;
}

bool Channel::blocked_by_ack_window(const MessageView& view) const {
  const State& s = *state_;
  if (const std::optional<Position> ripe = s.deferred.lowest_ripe(); ripe && s.room_at(*ripe) == 0) return true;
  if (s.keys && s.keys->has_turn()) return s.room_at(s.keys->first_turn().value().position) == 0;
  if (s.lines_are_full) return true;
  return (s.window_full() || s.room_at(s.cursor) == 0) && view.next_present(s.cursor) <= s.last_fresh(view);
}

}  // namespace rq::queue
