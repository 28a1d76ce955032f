// A Channel with what it needs to be durable: its WAL, the commands on their way, its checkpoints, and its consumers. An
// ephemeral one has no files, and its commands are done at once.
//
//  I1 A FIN or REQ is reported (CommandDone) only when the WAL covers it (R34), in the order of the commands.
//     Who finds nothing to do any more is answered no earlier than the commands before him: one of them may have done it, and
//     not be durable.
//  I2 While a small checkpoint is written the Channel's commands wait in memory and are appended afterwards; a file becomes the
//     checkpoint only when the frames of all acknowledgements in it are durable. While its temporary file is made, which needs
//     nothing of the Channel, commands go on.
//  I3 A barrier answers at most kGroupMax commands, and the WAL has no more than kFramesMax frames.
//  I4 Commands that come while a barrier runs are appended together behind it. Of FINs that follow each other, those at or below
//     the floor that they leave are one frame, "finished through": consumers that keep up rarely need a checkpoint. At feature
//     level 3, so is each run of positions above the floor.
//  I5 While a large checkpoint is encoded and written, commands go on within I3. It takes its place beside the whole WAL, which
//     replays to the same state (R21). Only then do commands wait, while a rename replaces the WAL with its tail: the frames that
//     were appended since the checkpoint's moment.
#pragma once

#include <boost/container/deque.hpp>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/queue/api/stats.h"
#include "core/queue/channel/channel.h"
#include "core/queue/channel/checkpoint_encoder.h"
#include "core/queue/channel/deferred_tally.h"
#include "core/queue/channel/latency_window.h"
#include "core/queue/node/reply_to.h"
#include "core/queue/topic/start_limit.h"
#include "core/storage/write/script.h"

namespace rq::queue {

class ChannelLane {
 public:
  static constexpr std::uint32_t kGroupMax = 1'024;  // commands in one barrier
  // How long a command waits for others to share its barrier. It doesn't wait if that would hold somebody up.
  static constexpr std::int64_t kHoldNs = kMillisecond;
  static constexpr std::size_t kFewFiles = 5;  // With more in the journal, some other commit is likely to start within kHoldNs.
  // Each file in a group of the journal costs a system call. So if max_finish_delay_ms allows it, a lane rests longer between its
  // commits the more files there are, and then waits a little for a group that starts anyway.
  static constexpr std::int64_t kRestPerFileNs = 200 * kMicrosecond, kPatienceNs = 5 * kMillisecond;
  // What comes while a checkpoint is due and not begun still fits into the WAL.
  static constexpr std::uint32_t kFramesMax = storage::kWalCheckpointCommands + 2 * kGroupMax;
  static_assert(kFramesMax <= storage::kWalCommandsMax, "every released reader refuses a longer WAL");
  // Counters that moved without a WAL record are checkpointed at most this often.
  static constexpr std::int64_t kCounterCheckpointNs = 10 * kSecond;

  ChannelLane(Shared& shared, Topic& topic, const storage::ChannelImage& image, bool in_memory);
  ~ChannelLane();
  ChannelLane(const ChannelLane&) = delete;
  ChannelLane& operator=(const ChannelLane&) = delete;

  Channel& channel() { return channel_; }
  const Channel& channel() const { return channel_; }
  Topic& topic() { return topic_; }
  std::uint64_t serial() const { return serial_; }
  bool ephemeral() const { return ephemeral_; }            // by name: goes with its last consumer
  bool in_memory() const { return channel_.ephemeral(); }  // has no files; so have all Channels of an ephemeral Topic

  // --- commands. `done` says who hears about it.
  struct Done {
    ConsumerId consumer = ConsumerId::none;
    MessageId id = 0;
    std::uint32_t count = 1;  // a FIN stands for so many, whose ids and positions follow each other
    bool requeue = false;
    bool silent = false;     // a finish of the Broker itself: the slot comes back, nobody is told
    bool blameless = false;  // a requeue that says nothing about the handler
    ReplyTo reply{};         // of a command that no consumer has given
  };
  // The effect is in the Channel already. Without a command nothing was left to do. An ephemeral Channel reports at once.
  void commit(const std::optional<storage::WalCommand>& command, const Done& done, Now now);
  // Finishes them for the Broker. A consumer that holds one of them loses it, as when its Channel is emptied.
  void finish_messages(std::span<const MessageMeta> messages, Requester* requester, Now now);
  void finish_run(storage::Range positions, MessageId first_id, Now now);     // the same for those that are unfinished
  std::uint64_t gaps_opened_by(std::span<const MessageMeta> messages) const;  // if those were finished; they ascend
  bool is_moving(Position position) const;                                    // It may be in the batch of dead letters.
  void on_durable(Now now);                                                   // the WAL's durable offset moved
  void on_delivery(const Consumer& consumer);                                 // Its held commands may stand in its way now.
  void pump(Now now);  // appends the commands that wait; starts a due checkpoint

  // --- The consumers that take turns in delivery. Connections are in order of their subscription.
  std::vector<ConsumerId> consumers;
  std::size_t next_consumer = 0;
  struct Pulls {
    ConsumerId watcher = ConsumerId::none;
    std::size_t leases = 0;              // among `consumers`: those that wait for their messages
    std::set<ConsumerId> open_leases{};  // These have their messages and get no more, so they aren't among `consumers`.
    bool watched = false;
    Instant asked_at{};  // the latest receive or watch, or else when the Channel was loaded
  };
  Pulls pulls;
  std::vector<ConsumerId> all_consumers() const;  // with the open leases

  Instant delivers_from{};                 // its place among the CatchUpStarts
  Instant window_said = Instant::never();  // when a full ack window was last logged; never: not yet
  bool window_full = false;
  std::uint64_t timeouts_since_finish = 0;  // It tells hung consumers from slow ones.
  struct Requeues {
    std::uint64_t count = 0;
    Instant first{}, last{};
  };
  Requeues requeues_since_finish;
  std::optional<Instant> finished_at;  // its last FIN
  // Consumers that disconnected while they held messages.
  struct LostConsumers {
    static constexpr std::int64_t kGapNsMax = 600 * kSecond;  // Kubernetes waits for up to half of that before a restart.
    std::uint64_t count = 0;
    Instant first{}, last{};

    bool goes_on(Instant now) const { return count > 0 && now - last < kGapNsMax; }
    void add(Instant now) { *this = goes_on(now) ? LostConsumers{count + 1, first, now} : LostConsumers{1, now, now}; }
  };
  LostConsumers lost_consumers;
  // Leases of HTTP workers that expired. Only one that was granted after the last round adds a round.
  struct ExpiredLeases {
    std::uint64_t rounds = 0;
    Instant first{}, last{};

    void add(Instant granted, Instant now) {
      if (rounds > 0 && granted < last) return;
      const bool goes_on = rounds > 0 && granted - last < LostConsumers::kGapNsMax;
      *this = goes_on ? ExpiredLeases{rounds + 1, first, now} : ExpiredLeases{1, now, now};
    }
  };
  ExpiredLeases expired_leases;
  std::optional<Instant> lease_ended_at;  // of the last one that had a message
  Outcomes outcomes;
  std::uint64_t letters_told = 0;          // those of `outcomes` that the log knows of
  std::int64_t fsync_wait_ns = 0;          // as in wire::ChannelCounts
  std::unique_ptr<LatencyWindow> latency;  // from the first FIN on, if latency is measured

  DeferredTally finished_early;  // those of the Topic's tally that were cancelled or moved before their time

  std::optional<std::uint64_t> max_deliveries;  // as declared
  std::unique_ptr<StartLimit> start_limit;      // while it has a rate or max_running
  void declare(const declared::Channel* listed);
  void limit_deliveries();  // Call it when the Topic's policy has changed.
  std::optional<std::uint64_t> max_deliveries_of(const MessageMeta& message) const;
  void cap_lease_at_ttl(MessageId id, std::int64_t timestamp_ns, Now now);
  // The number of the start that must be durable before the reservation is handed over. 0 if it need not wait.
  std::uint64_t log_start(const Reservation& reservation, Now now);
  // Jobs wait, and each of them waits for its key. Since a busy key frees a slot all the time, the last such moment counts too.
  bool only_keys_wait = false;
  std::optional<Instant> only_keys_waited_at;
  bool keys_waited_for_rate = false;  // at that moment

  bool takes_for_discard(const Consumer& consumer, MessageId id) const;  // Its FIN of this message then makes a dead letter.
  void note_handled(Consumer& consumer, MessageId id) const;             // It requeues or touches the message.

  // --- only for an ephemeral Channel of a Topic with files
  bool watches = false;        // It neither consumes nor holds the Topic's messages.
  Position overflowed_at = 0;  // the last position that it had no room for
  struct Inherited {
    Position through = 0;
    std::uint64_t messages = 0;
  };
  Inherited inherited;  // Its queue is longer by these unrouted messages until it has finished them.

  struct Letters {
    bool has_turn = false;         // The mover will come to this Channel, or is at it.
    std::string_view refused{};    // why the last move was refused, as the statistics name it
    Instant log_at{};              // No refusal is logged before.
    Position copying_through = 0;  // Dead messages up to here may be in the batch that is being copied.
    // A redrive with this tail has been through the refused messages below this position, and is expected to go on.
    MessageId revival_tail = 0;
    Position revived_below = 0;
  };
  Letters letters;
  // The number of its latest error's record. No later command and no checkpoint is written before that is durable.
  std::uint64_t awaited_error = 0;

  // What it had finished when it was loaded, if the Topic stores messages from before MetaStore::first_tracked_id().
  storage::PositionSet finished_at_start;

  // --- scheduling
  void mark();  // It may have something to deliver or to write.
  void prefetch() const;
  bool dispatch_marked = false;
  LaneTurns::Link waits_for_slot{*this}, waits_for_read{*this}, waits_for_allowance{*this};
  bool waits_for_page = false;
  void unschedule();         // its deadline has come
  void reschedule(Now now);  // after anything that may have moved the next deadline

  // What no crash takes back: collection decides from the floor alone (R02), /stats shows these counters.
  struct Kept {
    Position floor = 0;
    std::uint64_t requeues = 0, timeouts = 0, starts = 0;
    void raise(const Kept& other);
  };
  const Kept& kept() const { return kept_; }
  Position durable_floor() const { return kept_.floor; }

  // Commands and answers that wait for them are counted in their order, so that somebody can wait for all that were given so far.
  std::uint64_t commands_given() const { return answered_commands_ + pending_.size(); }
  std::uint64_t commands_durable() const { return answered_commands_; }

  void note_changed() { ++changes_; }  // attempts or counters moved without a command
  bool changed() const { return changes_ != checkpointed_changes_ || checkpoint_is_packed_; }

  // --- life
  bool idle() const;       // nothing in flight on disk
  bool removing = false;   // being deleted: nothing is delivered or accepted any more
  bool rewinding = false;  // It is `removing` only to be replaced, so nobody is told that it is gone.
  bool exists() const { return !removing || rewinding; }
  // Adds the steps of a clean stop: a checkpoint and an empty WAL, when anything changed since the last one. The journal
  // must have no entries for the WAL by then.
  void add_checkpoint(storage::Script& script);
  bool wal_is_enough() const;  // It is short, and a checkpoint would add nothing to it.
  void add_retirement(storage::Script& script);
  void fail_waiting(const Outcome& outcome);

 private:
  struct Pending {
    std::optional<storage::WalCommand> command;
    Done done;
    Instant since;
    Kept kept;  // once this command is durable
    std::uint64_t awaited_error = 0;
    bool finishes() const {
      return command && command->kind == storage::WalCommand::Kind::finish && command->id != storage::kDiscardedId;
    }
  };
  using Queue = boost::container::deque<Pending, void, boost::container::deque_options_t<boost::container::block_size<16>>>;
  std::optional<std::uint64_t> max_deliveries_with_key() const;
  bool has_started_keys() const;  // A stop then has to say which of them may be running.
  bool is_saved(std::uint64_t error) const;
  std::uint64_t checkpoint_error_ = 0;  // `awaited_error` when the checkpoint began
  enum class Checkpoint : std::uint8_t {
    none,     // or only its temporary file is being made
    beside,   // Commands go on, and their frames are copied into the tail.
    holding,  // Commands wait.
  };
  struct Tail {
    std::uint64_t from = 0;  // its offset in the WAL
    std::uint32_t frames = 0;
    std::string bytes{};
  };
  bool checkpoint_due(Now now) const;
  void prepare_checkpoint(Now now);
  void begin_checkpoint();
  void continue_checkpoint();
  void replace_wal();
  void end_checkpoint();
  void add_wal(std::uint64_t bytes);
  void tell_limit(const storage::WalCommand& command, std::uint32_t count);
  void append_group(Now now);
  void append_finishes(Queue::const_iterator first, Queue::const_iterator end);
  void append_range(storage::Range range);
  void append_frames(storage::WalCommand command, std::uint32_t count = 1);
  void answer_first(Now now);
  Kept now_kept() const;
  bool among_many_files() const;
  bool holds_up(const Done& done) const;
  Consumer* finishing(const Done& done) const;  // null: nobody's, or gone
  void report(const Done& done, Instant since, Now now);
  static void on_encoded(void* self);
  static void on_held(void* self, storage::Script& script);
  static void on_checkpoint(void* self, storage::Script& script);

  Shared& shared_;
  Topic& topic_;
  std::uint64_t serial_;
  Channel channel_;
  bool ephemeral_;
  bool checkpoint_is_packed_;  // The stored one, or the one being written. A clean stop replaces it.
  storage::Committer::LogId wal_ = storage::Committer::kNoLog;
  Queue pending_;  // not answered yet; the first one has a command
  std::uint64_t answered_commands_ = 0;
  std::uint32_t group_ = 0;                 // so many of the first are appended
  std::uint32_t group_commands_ = 0;        // that they stand for
  std::uint32_t frames_ = 0;                // in the WAL
  std::uint64_t changes_ = 0;               // of the Channel's state
  std::uint64_t checkpointed_changes_ = 0;  // that the stored checkpoint holds
  std::uint64_t image_changes_ = 0;         // that the checkpoint being written holds
  Checkpoint checkpoint_ = Checkpoint::none;
  std::unique_ptr<Tail> tail_;  // only for a large checkpoint
  Kept kept_;
  Kept checkpoint_kept_;        // by the checkpoint being written
  Instant answered_{-kHoldNs};  // the last barrier over the WAL ended
  Instant last_checkpoint_{-kCounterCheckpointNs};
  std::unique_ptr<CheckpointEncoder> encoder_;  // until script_ has the content
  std::unique_ptr<storage::Script> script_;
  std::unique_ptr<storage::Script> finished_;
  std::int64_t scheduled_ = 0;
  bool is_scheduled_ = false;
};

}  // namespace rq::queue
