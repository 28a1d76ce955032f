// One Channel: a cursor over its Topic's log, and the state of every position between its ack floor and its cursor. A pure
// machine: no disk, no sockets. Durable changes come out as WAL commands; the Topic appends them and tells the Channel how far
// they are durable.
//
// Invariants: the sets are disjoint (R18), only reach_back() lowers the floor (R19), nothing unfinished is lost between the sets
// (R20).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/time.h"
#include "core/queue/channel/dead_letter_rules.h"
#include "core/queue/channel/gap_limit.h"
#include "core/queue/channel/key_limits.h"
#include "core/queue/channel/types.h"
#include "core/queue/channel/view.h"
#include "core/storage/format/checkpoint.h"
#include "core/storage/format/image.h"
#include "core/storage/format/lease_records.h"
#include "core/storage/format/wal.h"  // storage::WalCommand
#include "core/storage/log/message_log.h"

namespace rq::queue {

struct ChannelSettings {
  std::uint64_t max_ack_gap = kNoAckWindow;  // positions from the oldest unfinished message to the newest delivered one
  std::uint64_t checkpoint_bytes = GapLimit::kCheckpointBytes;
  GapBudget* gap_budget = nullptr;  // the node's; it outlives the Channel
  KeyBudget* key_budget = nullptr;  // likewise
  // Until then, workers may be running jobs from before the Broker's start. After a clean stop, a requeued job is none of them.
  Instant recovered_run_until{};
  bool stopped_cleanly = false;
  std::uint32_t feature_level = 1;
  std::uint32_t deferred_run = 64;  // neighbouring deferred messages that are remembered as one (R24)
  // A message that a timeout or a disconnect released waits behind at most so many first deliveries (R22).
  std::uint32_t released_wait = 10'000;
  std::uint64_t requeued_in_a_row = 1;  // at most, while other messages wait
};

struct Reservation {
  MessageMeta message;
  Token token = 0;
  std::uint16_t attempts = 0;  // after this reservation; the value on the wire
};

enum class Reserve {
  reserved,
  none,     // nothing may be handed out now; next_deadline() says when time alone changes that
  loading,  // a metadata page is needed first; try again when it arrived
};

class Channel {
 public:
  static constexpr std::size_t kBatchMax = kChannelBatchMax;
  static constexpr std::size_t kWaitingRunsMax = 16;
  static constexpr std::size_t kWakeSlice = 1'024;  // requeued messages or deferred runs that are woken in one turn

  // A Channel found on disk, or a new one: then image.barrier is its start and the rest is empty. Ephemeral Channels
  // produce no WAL commands. `tokens` is the process-wide counter.
  Channel(const storage::ChannelImage& image, bool ephemeral, const ChannelSettings& settings, Token& tokens);
  ~Channel();

  const std::string& name() const;
  bool ephemeral() const;
  bool paused() const;
  void prefetch() const;

  // --- reservation. The lease ends at now.mono + lease_ns. Pausing is checked here for the Channel; the Topic checks its own
  // pause. `owner` is the consumer that will get it.
  Reserve reserve(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, Reservation& out);
  void stop_after(Position last);  // It takes no fresh message behind this position.
  // What as many calls of reserve() would give, for less: fresh messages that follow each other, as far as `out` (at most
  // kBatchMax) and `bytes_max` have room. Returns how many; 0 says only that the next one, if any, is for reserve().
  std::size_t reserve_batch(MessageView& view, Now now, ConsumerId owner, std::int64_t lease_ns, std::uint64_t bytes_max,
                            std::span<Reservation> out);
  // Starts the lease of the batch that begins with `first` anew, as touch() would for each. Returns how many it has, whose
  // tokens follow each other; 0 when there is no such batch, or it is not whole any more.
  std::size_t touch_batch(const Reservation& first, Now now, std::int64_t max_timeout_ns);
  // Takes a reservation back that was never handed over: attempts -1, offered again. False if the token is not current.
  bool cancel(MessageId id, Token token);
  // The consumer is gone: everything it holds is released, attempts kept. Returns how many.
  std::size_t release_all(ConsumerId owner);
  std::uint64_t held_by(ConsumerId owner) const;

  // --- consumer commands. On Held::ok the effect is applied at once (R31) and `out` holds the command to append (none for an
  // ephemeral Channel); the answer waits for its durability, which is the Topic's business.
  ConsumerId holder(MessageId id) const;  // none unless it is in flight
  Held finish(ConsumerId owner, MessageId id, std::optional<storage::WalCommand>& out);
  // The first of `ids` and, where that costs less than a call each, those that follow it in id and position. `out` is of the
  // first.
  struct Finished {
    Held held = Held::ok;
    std::uint32_t count = 0;
  };
  Finished finish_run(ConsumerId owner, std::span<const MessageId> ids, std::optional<storage::WalCommand>& out);
  // delay_ms is already within the longest delay; the target is now.wall + delay, and in this process the earlier of wall and
  // steady. If the consumer `rejects` it and the deliveries have a limit, this one was its last, also after a restart.
  Held requeue(ConsumerId owner, MessageId id, std::int64_t delay_ms, Now now, std::optional<storage::WalCommand>& out,
               bool rejects = false);
  // As requeue(), but this delivery does not count as an attempt.
  Held give_back(ConsumerId owner, MessageId id, std::int64_t delay_ms, Now now, std::optional<storage::WalCommand>& out);
  std::optional<storage::WalCommand> count_timeouts(std::uint64_t count);
  // New deadline min(now + timeout_ns, delivered + max_timeout_ns).
  Held touch(ConsumerId owner, MessageId id, Now now, std::int64_t timeout_ns, std::int64_t max_timeout_ns);
  // The lease ends at `limit` at the latest, and then pauses its key for up to `pause_ns`. No effect on what is not in flight.
  void cap_lease(MessageId id, Instant limit, std::int64_t pause_ns = INT64_MAX);
  std::uint16_t attempts_in_flight(MessageId id) const;                 // 0 unless it is in flight
  std::optional<std::int64_t> timestamp_in_flight(MessageId id) const;  // nanoseconds
  std::optional<Instant> lease_end(MessageId id) const;                 // of a message in flight
  bool expired_twice(MessageId id) const;  // It is in flight, and its last two leases in this process have expired.
  // Finish by position for the Broker's own finishes (sampling). False if already finished.
  bool finish_position(Position position, MessageId id, std::optional<storage::WalCommand>& out);

  // --- leases that survive a restart. The first two are for a message in flight.
  void prolong(MessageId id, std::int64_t ns);  // It moves the deadline, and the limit of touch().
  storage::SavedJob describe(MessageId id, Now now) const;
  bool can_resume(Position position, std::uint16_t attempts) const;  // It is as a stop has left it, also after its last attempt.
  // It uses no attempt.
  void resume(const MessageMeta& message, ConsumerId owner, Instant delivered, Instant deadline, std::int64_t lease_ns);

  // --- dead messages, which are not offered, and wait for their move to the dead letters. A message is dead once its last
  // allowed delivery has ended without a FIN.
  struct Deliveries {
    std::uint64_t most = UINT64_MAX, most_with_key = UINT64_MAX;  // They differ only under a limit for each key.
    bool keeps_discards = false;
    bool operator==(const Deliveries&) const = default;
  };
  void allow_deliveries(Deliveries allowed);  // Dead messages that this allows are offered again.
  bool keeps_discards() const;
  // The owner's library has given up on it. It is dead whatever the limit is, also after a restart.
  std::optional<storage::WalCommand> discard(ConsumerId owner, MessageId id, Now now);
  bool is_last_attempt(const Reservation& reservation) const;
  void set_aside(const Reservation& reservation);  // It is too old for its hand-over, so its attempt does not count.
  std::uint64_t dead_count() const;
  std::uint64_t aged_count() const;  // those of set_aside()
  std::optional<Position> first_dead() const;
  Lookup next_dead(MessageView& view, Position from, MessageMeta& out);  // absent: there is no further one
  // A dead message is offered again with fresh attempts. The WAL and the counters take that as a REQ without a delay.
  std::optional<storage::WalCommand> revive(const MessageMeta& message, Now now);
  bool was_revived(Position position) const;  // by this process
  // Every unfinished message below this position is dead. The search gives up after `steps` dead ones.
  Position only_dead_below(std::size_t steps) const;

  // --- limits for each key (R62). A job holds a slot of its key from its first reservation until it is finished.
  void limit_keys(KeyLimits limits);
  KeyLimits key_limits() const;
  bool look_up_keys(MessageView& view);         // of the jobs that started earlier. False: it waits for a page or the next turn.
  void look_ahead(MessageView& view, Now now);  // It lines up the jobs at the cursor that have keys, for one slice.
  // The next two are for a reservation with a key. The first returns the number of the start that must be durable before its
  // hand-over, or 0. If that start is new, `out` holds its command.
  std::uint64_t log_start(const Reservation& reservation, std::optional<storage::WalCommand>& out);
  void note_sent(MessageId id, Now now);
  std::uint64_t starts() const;                                   // the latest one's number
  void pause_key(ConsumerId owner, MessageId id, Instant until);  // It has no effect unless the owner holds a job with a key.
  std::vector<KeyPause> key_pauses(Now now);                      // for a Channel that replaces this one
  void pause_keys(std::span<const KeyPause> pauses);
  struct KeyCounts {
    std::uint64_t waiting = 0;  // for their key. Cancelled jobs may still count.
    std::uint64_t gaps = 0;     // that those leave between finished ranges
    bool paced = false;         // Most of them wait for the rate.
  };
  KeyCounts key_counts() const;

  // --- blocked keys
  struct KeyBlocker {
    storage::KeyHash key = 0;
    Position position = 0;
    MessageId id = 0;
    std::uint16_t attempts = 0;
    bool has_failed = false;
    std::uint64_t waiting = 0;  // behind it
    Instant paused_until{};
  };
  struct KeyBlockers {
    std::vector<KeyBlocker> jobs;  // ascending
    bool complete = true;
  };
  KeyBlockers key_blockers(std::size_t looks_max) const;  // Of the oldest started jobs, those whose key has no free slot.
  bool blocks_its_key(MessageId id) const;                // It is in flight, and keeps its slot if it fails.
  enum class Retried : std::uint8_t { ok, not_blocking, not_known_yet };
  Retried end_key_pause(MessageId id);  // that of pause_key(), if this job holds a slot
  Retried retry_now(MessageId id, Now now, std::optional<storage::WalCommand>& out);  // It also ends the job's delay.

  // --- time. Settles every overdue in-flight entry (steady clock). `released` gets one (owner, id) per entry. At feature level
  // >= 2 `out` holds the cumulative Timeout command when anything timed out.
  struct Released {
    ConsumerId owner;
    MessageId id;
    bool spent = false;        // It has timed out on its last attempt.
    std::int64_t held_ns = 0;  // from its delivery to the deadline at which it timed out
    std::uint16_t attempts = 0;
    bool blocks_key = false;  // as blocks_its_key() said before
  };
  // Returns the number of timeouts. A message with a timestamp up to `ttl_cutoff_ns` has expired, and is not one of them.
  std::size_t expire(Now now, std::vector<Released>& released, std::optional<storage::WalCommand>& out,
                     std::int64_t ttl_cutoff_ns = INT64_MIN);
  // Those that are due are offered again; reserve() does it by itself. False: the turn's slice is used up, and expire() goes on.
  bool wake_requeued(Now now);
  std::size_t wake_slice(Now now);  // another slice, for a caller that bounds its own turns; returns how many it has woken
  // Earliest steady instant at which expire() or reserve() can do something that it cannot do now; wall deadlines are
  // mapped through `now`. Instant::never() if only an event can.
  Instant next_deadline(Now now) const;

  // --- administration; the returned command is appended by the Topic (none for an ephemeral Channel or no change)
  std::optional<storage::WalCommand> set_paused(bool paused);
  // All positions <= through are finished, and the unfinished ones count as discarded; tokens become void. `released` as in
  // expire().
  std::optional<storage::WalCommand> empty_through(Position through, std::vector<Released>& released);
  // The Broker has just finished this position with that command, and no consumer has handled the message.
  void note_discard(Position position, std::optional<storage::WalCommand>& finish);
  const storage::Discards& discards() const;
  void forget_discards_through(Position through);  // Those messages are no longer stored.

  // --- watermarks of the log
  // Positions vanished from the log (collected while this ephemeral Channel lagged, or lost): count them as finished.
  void drop_absent(const MessageView& view);
  // Newest positions that this Channel, being full, does not get; above all that it has met.
  void drop(Position first, Position last);
  // An ephemeral Channel now starts behind `start`, and gains the messages up to its old start that are not `skipped`.
  void reach_back(Position start, const storage::PositionSet& skipped);
  // From here on finish() and finish_position() leave the position in take_finished(): a log in memory lets go of it.
  void report_finished();
  std::vector<Position> take_finished();

  // --- numbers
  Position barrier() const;  // It started behind this position.
  Position ack_floor() const;
  Position cursor() const;
  // Every message up to here is finished, or was overtaken by one that is. Caches need not keep what lies below.
  Position passed_through() const;
  Position furthest() const;  // the highest position that it has met, also before a restart if it has finished that
  std::uint64_t unmet(const MessageView& view) const;  // the unfinished messages from the cursor up to furthest()
  std::optional<Position> lowest_in_flight() const;
  // The lowest position that waits for a consumer, found without a walk: of returned messages only the first in line counts, and
  // one at the cursor or in a ripe run counts even if it is delayed.
  std::optional<Position> lowest_waiting(const MessageView& view, Now now);
  // A time from which on one of the messages that wait for a consumer is due. A delay does not count as waiting. It looks at the
  // same messages as lowest_waiting(), at kWaitingRunsMax runs of fresh ones, and at the newest run.
  WallTime waiting_since(const storage::MessageLog& log, Now now);
  std::uint64_t ack_gap() const;                                         // number of sparse acks
  std::uint64_t depth(const MessageView& view) const;                    // native: includes in-flight and deferred
  std::uint64_t depth_to(const MessageView& view, Position last) const;  // the same with all positions <= last
  std::uint64_t in_flight_count() const;
  // How many messages reserve() could give now, at most: it does not look at them, so some may turn out to be deferred.
  std::uint64_t offerable(const MessageView& view, Now now);
  Position next_unfinished(Position from) const;  // the smallest position >= from that is not finished or dropped
  Position next_finished(Position from) const;    // likewise, one that is; beyond every position if there is none
  // Dead, or requeued with a target in the future (without delayed fresh ones, which a DeferredScan counts). Due ones
  // count too, as far as more than a slice of them is not woken yet.
  std::uint64_t requeued_future_count(Now now) const;
  WallTime last_requeue_due() const;
  bool is_finished(Position position) const;  // or dropped
  // True if `position` is neither finished nor in flight nor in the redelivery set.
  bool is_fresh(Position position) const;
  // The delivery state of an unfinished position. Looking changes nothing.
  struct Standing {
    std::uint16_t attempts = 0;
    ConsumerId holder = ConsumerId::none;      // in flight
    Instant lease_end = Instant::never();      // in flight at a consumer
    std::optional<MessageView::Due> due = {};  // requeued with a delay
    DeadLetterCause dead = DeadLetterCause::none;
  };
  Standing standing(Position position) const;
  Position untouched_from() const;  // no position from here on has been delivered
  // As depth_to(), but exact when messages above `last` are finished. Costs as much as there are finished ranges.
  std::uint64_t unfinished_through(const MessageView& view, Position last) const;
  std::uint64_t message_count(const MessageView& view) const;
  std::uint64_t requeue_count() const;
  std::uint64_t timeout_count() const;
  // Fresh messages are waiting, and their delivery is paused by the ack window, the gap limit (R23) or the keys' budget.
  bool blocked_by_ack_window(const MessageView& view) const;
  // Brings this Channel's part of the node's gap budget up to date.
  void charge_gaps();
  void gaps_stored();  // by a checkpoint
  bool gaps_outgrow_volume() const;
  GapLoad gap_load() const;

  // --- persistence: the state as a checkpoint, in-flight attempts included. Also the source of golden tests.
  storage::ChannelImage image() const;
  storage::ChannelImage image_for_stop(Now now) const;  // The next start pauses a key only if a worker may still have its job.
  // The same state in slices: `into` gets the Channel as it is now, whatever happens to it until continue_snapshot(), which
  // copies up to `most` messages, returns true. One snapshot at a time.
  // Under a limit for each key, many finished ranges are packed, and so are any if `into` lists no position.
  void begin_snapshot(storage::ChannelSnapshot& into);
  bool continue_snapshot(std::size_t most);
  // Counters changed since the last image() was stored without a WAL record.
  bool counters_dirty() const;
  void counters_stored();
  // The same when the stored image is known: its timeout_count.
  void counters_stored(std::uint64_t timeout_count);
  // What statistics show: the part of timeout_count() that no crash takes back.
  std::uint64_t stored_timeout_count() const;

  void digest(Hasher& hasher) const;
  void check_invariants(const MessageView& view) const;  // RQ_CHECK

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace rq::queue
