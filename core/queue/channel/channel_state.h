// The state of a Channel and the small steps that its commands (channel.cc), its selection (channel_select.cc and
// channel_keys.cc), its order (channel_order.cc), its dead messages (channel_dead.cc), its leases (channel_leases.cc) and its
// audit (channel_audit.cc) share. Included by those files only.
#pragma once

#include <algorithm>
#include <utility>

#include "core/queue/channel/batch_leases.h"
#include "core/queue/channel/channel.h"
#include "core/queue/channel/deferred_scan.h"
#include "core/queue/channel/gap_limit.h"
#include "core/queue/channel/gap_list.h"
#include "core/queue/channel/key_lines.h"
#include "core/queue/channel/outstanding.h"
#include "core/storage/format/position_set.h"

namespace rq::queue {

struct Channel::State {
  static constexpr std::size_t kScanStepsMax = 16'384;  // of the cursor in one call, over messages that it cannot deliver
  static constexpr std::uint64_t kRecoveredStart = 1;   // Whatever the files name has started.

  State(const ChannelSettings& given, Token& process_tokens)
      : settings(given), tokens(process_tokens), deferred(given.deferred_run), limit(given.checkpoint_bytes, given.gap_budget) {}

  std::string name;
  bool ephemeral = false;
  bool paused = false;
  ChannelSettings settings;
  Token& tokens;

  Position barrier = 0;
  Position origin = 0;  // base of message_count
  Position floor = 0;
  Position cursor = 1;
  Position stop_after = ~Position{0};
  storage::PositionSet acks;  // finished above the floor
  storage::Discards discards;
  GapList gaps;
  Outstanding outstanding;
  BatchLeases batches{outstanding};  // all below the cursor
  DeferredScan deferred;
  GapLimit limit;
  std::uint64_t first_deliveries = 0;   // by this process; the clock by which released messages wait
  std::uint64_t requeued_in_a_row = 0;  // so many of the latest deliveries
  bool scan_goes_on = false;            // the cursor used up its steps for one call, and continues in the next turn
  std::size_t woken = 0;                // in the turn at `woken_at`
  Instant woken_at{};

  std::unique_ptr<KeyLines> keys;             // while there is a limit for each key; its fresh jobs are all below the cursor
  std::optional<Position> keys_unknown_from;  // Entries from here on have yet to be looked up.
  std::uint64_t without_slot = 0;             // entries that have a key and hold no slot of it
  std::uint64_t starts = kRecoveredStart;
  Position last_turn = 0;
  bool keys_go_first = true;
  bool lines_have_had_started_jobs = false;  // Otherwise a job in line has no entry.
  bool plain_ahead = false;                  // The cursor last stopped at a job without a key.
  bool lines_are_full = false;               // A job could not join its line for lack of memory.
  struct Seen {
    Position position = 0;
    bool has_key = false;
  };
  Seen seen_ripe, seen_fresh;  // the last due job that each search has looked up

  std::uint64_t requeue_count = 0;
  std::uint64_t timeout_count = 0;
  Position checked_floor = 0;              // by check_invariants
  std::uint64_t stored_timeout_count = 0;  // what a crash cannot take back at feature level 1
  bool reports_finished = false;
  std::vector<Position> finished;
  Deliveries deliveries;

  bool records() const { return !ephemeral; }
  bool counted() const { return settings.feature_level >= 2; }
  bool is_finished(Position position) const { return position <= floor || acks.contains(position) || gaps.contains(position); }
  bool is_fresh(Position position) const {
    return !is_finished(position) && !outstanding.contains(position) && !batches.contains(position);
  }
  Position next_unfinished(Position from) const {
    Position position = std::max(from, floor + 1);
    while (is_finished(position)) position = gaps.next_clear(acks.next_clear(position));
    return position;
  }
  // Null unless it is in flight.
  Outstanding::Entry* entry_of(MessageId id) {
    Outstanding::Entry* entry = outstanding.in_flight_by_id(id);
    return entry != nullptr ? entry : batches.single_out(id);
  }

  bool is_spent(const Outstanding::Entry& entry) const {
    const bool may_have_key = entry.key != 0 || (keys_unknown_from && entry.position() >= *keys_unknown_from);
    return entry.attempts >= (may_have_key ? deliveries.most_with_key : deliveries.most) ||
           (entry.rejected() && deliveries.most != UINT64_MAX) || (entry.discarded() && deliveries.keeps_discards);
  }
  auto spent_test() const {
    return [this](const Outstanding::Entry& entry) { return is_spent(entry); };
  }
  void set_aside_if_spent(Outstanding::Entry& entry) {
    if (is_spent(entry)) outstanding.set_aside(entry, Outstanding::State::spent);
  }

  // Call it before an entry leaves its flight.
  void end_flight(Outstanding::Entry& entry) {
    if (!entry.unsent) return;
    entry.unsent = false;
    keys->take_back(entry.key);
  }
  void erase(Outstanding::Entry& entry) {
    if (entry.key != 0) {
      end_flight(entry);
      entry.holds_slot ? keys->release(entry.key) : void(--without_slot);
    }
    outstanding.erase(entry);
  }
  // The same for a message that its worker has not answered.
  void take_away(Outstanding::Entry& entry) {
    pause_if_running(entry);
    erase(entry);
  }
  // They have no entry (any more) and are finished from now on.
  void acknowledge(storage::Range positions);
  // Raises the floor over finished and absent positions, and the cursor above it.
  void advance();
  // [first, last] is absent and holds no acknowledged position and no entry.
  void add_gap(Position first, Position last);
  // Everything <= through is finished; what was in flight there goes to `released`.
  void finish_through(Position through, std::vector<Released>& released);

  storage::ChannelImage image_without_messages(const storage::PositionSet& acknowledged) const;

  // Waking, in slices. Beyond the turn's slice each call still wakes one, for a consumer that is ready.
  std::size_t wakes_left(Now now) {
    // Only expire() renews a slice that was used up, so neither kind of message is left behind without a deadline.
    if (std::exchange(woken_at, now.mono) != now.mono && !waking_goes_on()) woken = 0;
    return waking_goes_on() ? 1 : kWakeSlice - woken;
  }
  bool waking_goes_on() const { return woken >= kWakeSlice; }
  void wake(Now now) {
    woken += outstanding.wake(now, wakes_left(now));
    if (keys) keys->wake(now.mono);
  }
  std::optional<Position> ripe(Now now) {
    woken += deferred.ripen(now, wakes_left(now));
    return deferred.lowest_ripe();
  }

  // Selection.
  Position last_fresh(const MessageView& view) const { return std::min(view.deliverable(), stop_after); }
  Position frontier() const { return std::max({cursor, acks.highest(), outstanding.highest()}); }
  std::uint64_t window_used() const { return cursor - floor - gaps.positions_below(cursor); }  // with the cursor's own
  bool window_full() const { return settings.max_ack_gap != kNoAckWindow && window_used() > settings.max_ack_gap; }
  GapLoad load() const {
    return {.in_flight = outstanding.in_flight() + batches.in_flight(),
            .returned = outstanding.returned(),
            .ranges = acks.range_count() + gaps.ranges().size(),
            .deferred_runs = deferred.run_count(),
            .highest = frontier() + kBatchMax};
  }
  // How many first deliveries the gap limit admits, from `position` on.
  std::uint64_t room_at(Position position) const;
  std::uint64_t release_turn() const { return first_deliveries + settings.released_wait; }
  Position plain_end(const MessageView& view, std::size_t most) const;
  // The lines of the messages that are to be delivered again. An overdue one is a released one that has waited long enough.
  enum class Line : std::uint8_t { ready, requeued, overdue, released };
  Outstanding::Entry* first_in(Line line);
  Reserve take_returned(Line line, MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  // These two take nothing. `reserved` means that `out` may be delivered for the first time.
  Reserve find_ripe(MessageView& view, Now now, MessageMeta& out);
  Reserve find_fresh(MessageView& view, Now now, MessageMeta& out);
  Reserve take_new(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  Outstanding::Entry& reserve_fresh(const MessageMeta& meta, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  Outstanding::Entry& reserve_again(Outstanding::Entry& entry, const MessageMeta& meta, Now now, ConsumerId owner,
                                    std::int64_t lease_ns, Reservation& out);
  void skip_absent(const MessageView& view);

  // Selection by key.
  bool needs_turn(const MessageMeta& message) const { return message.key_hash != 0 && keys; }
  bool join_line(const MessageMeta& message);  // False: it has to wait where it is.
  bool look_up_keys(MessageView& view);        // False: it waits for a page, or for the next slice.
  bool still_waits(Seen seen, std::optional<Position> next);
  void take_key(Outstanding::Entry& entry, const MessageMeta& meta);
  bool park_unless_open(Outstanding::Entry& entry);
  void unpark_one();
  Reserve take_in_turn(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  std::optional<KeyLines::Job> next_turn() const;
  Reserve take_keyed(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  std::optional<Position> lowest_in_line();

  // Order.
  bool keeps_order() const { return keys && keys->limits().keeps_order(); }
  void pause_if_running(Outstanding::Entry& entry);
  Outstanding::Entry* find_started(MessageId id);
};

}  // namespace rq::queue
