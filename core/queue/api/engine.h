// The queue engine: every Topic and Channel of one Broker over one data directory. Sessions and the HTTP API call it; what takes
// time comes back as an event. It owns the committer, so a turn becomes one append per dirty file and one barrier over all of
// them.
//
//  I1 Exactly one answer for every call that names a WaiterId, also when its caller is gone (the Broker drops answers for dead
//     waiters).
//  I2 No PublishDone ok before the barrier that covers its record (mode durable); no CommandDone before its WAL's.
//  I3 After a storage fault no answer is ok any more and nothing is written.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/declared/declarations.h"
#include "core/io/ports.h"
#include "core/queue/api/engine_options.h"
#include "core/queue/api/events.h"
#include "core/storage/format/image.h"
#include "core/storage/format/schedules_file.h"

namespace rq::queue {

enum class EngineState : std::uint8_t { closed, opening, open, faulted, stopping, stopped };

class Engine {
 public:
  Engine(io::Host& host, EngineOptions options);
  ~Engine();

  // --- life. open() starts recovery; state() becomes open or faulted (then fault() says why; a refused opening too).
  void open();
  EngineState state() const;
  const storage::Fault* fault() const;  // null unless faulted
  std::uint64_t recovered_topics() const, recoverable_topics() const;
  bool has_new_directory() const;  // open() has found nothing to recover.
  // Releases what is in flight, syncs logs, writes checkpoints and manifests, leaves the clean marker. state() becomes stopped,
  // or faulted. Call when no consumer is left; further calls are answered with Code::exiting. The next start restores `leases`.
  void stop(std::vector<storage::SavedLease> leases = {});

  // --- publish. Bodies are not empty and within limits (checked here again). Refused at once with a code other than ok: then no
  // event follows. Otherwise exactly one PublishDone. defer_ms within 0..defer_ms_max().
  // Only a Topic's home takes new messages. Those that nsqd has left on this machine exist already, and have nowhere else to go.
  // Attributes need feature level 4. There are none, one for all bodies, or one for each.
  enum class Source : std::uint8_t { client, nsqd };
  Outcome publish(std::string_view topic, std::vector<Slice> bodies, std::int64_t defer_ms, WaiterId waiter, Now now,
                  Source source = Source::client, std::span<const Attributes> attributes = {}, PublishNames names = {});
  std::int64_t defer_ms_max(std::string_view topic) const;

  // --- consume. subscribe() creates Topic and Channel when missing; SubscribeDone follows always. Deliveries may
  // start with the first set_ready().
  void subscribe(std::string_view topic, std::string_view channel, const SubscribeOptions& options, WaiterId waiter, Now now);
  // Releases what it holds, and the last one removes an ephemeral Channel. If the consumer itself `abandons` its messages, a
  // durable Channel counts them as timeouts.
  void unsubscribe(ConsumerId consumer, Now now, bool abandons = false);
  void set_ready(ConsumerId consumer, std::uint32_t rdy);  // RDY; 0 stops
  void set_writable(ConsumerId consumer, bool writable);   // false while the connection's output is backed up
  // ok: a CommandDone follows when durable. Any other code is final and changes nothing. A FIN with which a library may be
  // discarding the message is a rejection (channel/library_discards.h).
  Code finish(ConsumerId consumer, MessageId id, Now now);
  // FINs that came together, in their order, until one is refused.
  struct Finished {
    std::size_t count = 0;
    Code code = Code::ok;  // of the one behind them
  };
  Finished finish(ConsumerId consumer, std::span<const MessageId> ids, Now now);
  // A Topic's max_defer_seconds can raise this for a lease, but not for a connection, to which IDENTIFY has announced it.
  std::int64_t requeue_ms_max(ConsumerId consumer) const;
  // The delay is clamped to that. If the consumer `rejects` the message, a Channel that has dead letters sets it aside instead.
  // The `error` is kept if this delivery makes a dead letter. A lease that rejects gets a backoff instead of `delay_ms`.
  Code requeue(ConsumerId consumer, MessageId id, std::int64_t delay_ms, Now now, bool rejects = false,
               std::string_view error = {});
  Code touch(ConsumerId consumer, MessageId id, Now now, std::optional<std::int64_t> lease_ms = {});  // or else its own timeout
  // So many bytes of bodies delivered to this consumer left for its socket: their part of the byte budget is free again.
  void written(ConsumerId consumer, std::uint64_t body_bytes);
  // For a connection that leaves its Channel with messages still to write: their charge outlives unsubscribe(), until the
  // returned amount is given to release_charge().
  std::uint64_t keep_charge(ConsumerId consumer);
  void release_charge(std::uint64_t charge);
  void cancel(ConsumerId consumer, MessageId id, Token token);  // a Delivery that was never written
  std::uint32_t ready_of(ConsumerId consumer) const;
  std::uint64_t in_flight_of(ConsumerId consumer) const;  // counts until FIN/REQ is durable or it timed out
  ConsumerProgress progress_of(ConsumerId consumer) const;

  // --- workers that pull
  std::int64_t lease_ms_max(std::string_view topic) const;    // with all extensions; the Topic need not exist
  static constexpr std::uint64_t kLeaseBytesMax = 256 << 10;  // of the bodies of one lease, unless it has only one
  // A consumer in the watcher's Channel that gets up to `most` messages at once, and no more while it holds any. Unlike
  // subscribe(), it does not wait for the Topic's files. The result is none if a ConsumerClosed for the watcher is on its way.
  ConsumerId add_lease(ConsumerId watcher, std::int64_t lease_ms, std::uint32_t most, Now now);
  Code give_back(ConsumerId consumer, MessageId id, std::int64_t delay_ms, Now now);  // as requeue(), but it uses no attempt
  // No job of this one's key starts for the delay, clamped as in requeue(). It does nothing without a key or a limit for it.
  void pause_key(ConsumerId consumer, MessageId id, std::int64_t delay_ms, Now now);
  // While a Channel is watched, a Supply follows this call and each later dispatch, unless the answer needs a read first.
  void set_watched(ConsumerId watcher, bool watched, Now now);
  std::uint64_t waiting_for(ConsumerId consumer, Now now);  // an estimate of the messages that its Channel could deliver
  std::optional<Instant> lease_end(ConsumerId consumer, MessageId id) const;  // of a message in flight
  void prolong(ConsumerId consumer, MessageId id, std::int64_t ns, Now now);  // It moves the lease's end and its limit.
  std::optional<storage::SavedJob> describe_job(ConsumerId consumer, MessageId id, Now now) const;  // without its lease_ms
  std::uint64_t topics_created() const;                                                             // since the start

  // The sums of a statistics snapshot, at once. Nothing if there are more Topics and Channels than one turn may look at.
  std::optional<wire::BacklogTotals> backlog_totals(Now now);

  // --- administration; AdminDone follows always.
  void admin(Admin action, std::string_view topic, std::string_view channel, WaiterId waiter, Now now);
  // Deletes a Channel that other Brokers keep. It is provisional again with the next answer of discovery, so it misses nothing if
  // this Broker returns to service. What only the replay window holds now stays for rewinds, and no new Channel gets it.
  void hand_over(std::string_view topic, std::string_view channel, WaiterId waiter, Now now);

  // Makes every stored message since a time unfinished in one durable Channel, and closes its consumers.
  void rewind(std::string_view topic, std::string_view channel, const RewindRequest& request, WaiterId waiter, Now now);

  // --- declared Topics. The first call comes before open(), so that no history is collected in between.
  void declare(declared::Declarations declarations);
  const declared::Declarations& declarations() const;
  // Of the newest message that the Topic's files have held, even if it has been removed since. 0 without one.
  WallTime last_timestamp(std::string_view topic) const;
  const std::optional<storage::SavedSchedules>& saved_schedules() const;  // empty without a file that can be read
  void save_schedules(storage::SavedSchedules schedules);
  bool is_arriving(std::string_view topic, Now now) const;  // as in node/other_shares.h
  // The Unix time after which a former home has left the ticks of this schedule to this Broker.
  std::optional<std::int64_t> ticks_left_after(std::string_view topic, std::string_view schedule) const;
  std::uint64_t home_of(std::string_view topic) const;    // a node ID, or 0 if it has none
  bool is_a_home() const;                                 // An entry names this Broker as its home.
  bool has_home_elsewhere(std::string_view topic) const;  // The Topic need not exist.
  void set_draining(bool draining);                       // While the Broker drains, no declared name is created.
  bool is_empty(Now now) const;  // It stores no message, or only those that nothing but a replay window holds.
  // The volume lacks so many bytes. Nothing is released while deliveries are frozen.
  void release_space(std::uint64_t bytes, Now now, bool under_pressure = false);

  // The newest message id that was given out. Ids are never reused, so it divides old from new messages in every Topic, also
  // after a restart and in a Topic that is created again.
  MessageId tail() const;
  // Differs between any two starts. Revisions and ids repeat when a data directory is restored or replaced, so whoever remembers
  // one remembers this with it.
  std::uint64_t start_id() const;
  // As Admin::empty_channel, or Admin::empty_topic without a Channel, but messages newer than `tail` stay.
  void empty(std::string_view topic, std::string_view channel, MessageId tail, WaiterId waiter, Now now,
             std::optional<std::uint64_t> tail_start = {});
  std::expected<MessageId, Outcome> job_named(std::string_view topic, const storage::UniqueHash& unique_id) const;
  void find(std::string topic, MessageId id, WaiterId waiter);   // in any Topic if that is empty; FindDone follows always
  void peek(PeekRequest request, WaiterId waiter);               // PeekDone follows always
  void transfer(TransferRequest request, WaiterId waiter);       // TransferDone follows always
  void cancel_messages(CancelRequest request, WaiterId waiter);  // CancelDone follows always
  // Ends the retry delay of a job that holds a slot of its key, and that key's pause_key(). AdminDone follows always.
  void retry_blocking_job(std::string_view topic, std::string_view channel, MessageId id, WaiterId waiter, Now now);

  // Sets the Topic's policy; AdminDone follows always, when the policy is durable and what is due under it has been discarded.
  // With `create_missing` a missing Topic is created (managed create), otherwise it is topic_not_found.
  void configure(std::string_view topic, const DeliveryPolicy& policy, bool create_missing, WaiterId waiter, Now now);
  // Null for a Topic that is not there.
  std::optional<DeliveryPolicy> policy_of(std::string_view topic) const;
  // How often the Topic became RELIABLE in this process: a live feed sees a TTL that was removed and set again. 0 if it is not
  // there.
  std::uint64_t reliable_epoch_of(std::string_view topic) const;

  // --- the volume. evict_oldest(): pressure has lasted; the Topic with the oldest stored message loses its oldest segment,
  // unless that is being read or the Topic is busy: then nothing this time. hold_reserve(), once a second: so much is free, and
  // `room`: the blocks that let a full volume be drained fit in beside everything else (storage::SpaceReserve).
  // Finished messages go first, and an eviction waits for them until the pressure has outlasted the bootstrap window.
  void evict_oldest(Now now, std::int64_t pressure_ns = INT64_MAX);
  void hold_reserve(Now now, std::uint64_t free_bytes, bool room);
  void set_volume_room(VolumeRoom room);
  std::uint64_t reserve_held() const;
  std::uint64_t reserve_missing() const;      // bytes that were used for draining, and are not taken again
  std::uint64_t reserve_awaited() const;      // bytes that writes wait for, because the reserve is used up
  bool write_overdue() const;                 // A write has waited five seconds for space, whatever is free.
  std::uint64_t redriven_tail_bytes() const;  // of the stored copies that no publish has followed in their Topic
  // While deliveries are frozen, the Engine makes the directory ready to be copied: it empties the journal and compacts nothing.
  void set_frozen(bool frozen);
  bool ready_for_a_copy() const;

  // --- the other owners of this Broker's Topics (other_owners.h, bootstrap_window.h)
  void follow_owners(const OwnersAnswer& answer, Now now);
  // Needs EngineOptions::may_follow_pollers, and lasts through restarts. The Broker then learns Channels, but no setting.
  void set_following(bool following, Now now);
  bool following() const;            // by that call, or by EngineOptions::follows_owners
  bool takes_part_in_moves() const;  // once it follows a discovery (topic/permit.h)
  void set_disk_short(bool is_short);
  bool extension_ended() const;

  // --- management; ManagedDone follows always. One operation at a time, in order.
  void manage(ManagedRequest request, WaiterId waiter);
  // Replaces every fence but the unexpired local ones, and makes the Broker ready; AdminDone follows when it is durable.
  void sync_fences(const FenceSnapshot& snapshot, WaiterId waiter);
  bool fences_ready() const;

  // --- statistics; StatsDone follows always. Empty filters mean everything.
  void stats(std::string_view topic, std::string_view channel, WaiterId waiter, Now now);
  // The same without deferred counts, which stay 0. It looks at no message and does not wait behind stats().
  void summary(std::string_view topic, WaiterId waiter);
  // A summary for the registry: first every change answered so far gets its revision. No Topics unless asked for.
  void registry(bool topics, WaiterId waiter);
  // While the disk hangs, statistics leave out the delays that they would have to read.
  void set_disk_hung(bool hung);
  // The Topics that have stamped a message after a time, and the one with the latest timestamp.
  struct Stamped {
    std::uint64_t topics = 0;
    std::string_view topic{};
    WallTime latest{};
  };
  Stamped stamped_after(WallTime time) const;

  // --- scrub: a whole pass of its own over every sealed segment; ScrubDone follows always.
  // A mismatch is a storage fault.
  void scrub(WaiterId waiter);
  // No pass goes on or begins; who waits for one hears Code::exiting.
  void end_scrub();
  bool has_topic(std::string_view topic) const;
  bool has_channel(std::string_view topic, std::string_view channel) const;
  // The Topic, or its Channel if one is named, is being created or deleted, and a crash could still undo that.
  bool is_changing(std::string_view topic, std::string_view channel) const;
  // While on, a new Topic in memory is opening: each Channel that it gets starts with everything it has kept, until open().
  // Files have the bootstrap window for that.
  void keep_for_known_channels(bool on);
  bool opening(std::string_view topic) const;
  void open(std::string_view topic);  // behind the operations asked for before
  // While it is on, a Topic with files gives up neither its window nor its unrouted messages until its Channels are confirmed.
  std::string next_unconfirmed_topic(std::string_view after) const;  // empty if there is none, or if no setting needs that
  void confirm_channels(std::string_view topic);
  void note_missing_channel(std::string_view topic, std::string_view channel);  // It is why the Topic is not confirmed.
  std::uint64_t registry_revision() const;
  std::vector<std::string> take_letter_sources();  // "topic/channel" of those with new dead letters since the last call, sorted
  const EngineMetrics& metrics() const;
  const storage::BrokerImage& identity() const;  // node id, levels, generation; no Topics

  // --- the turn
  void expire(Now now);
  // Moves work forward and submits to the disk. New events may appear; call until events() stays empty, then submit(now).
  void advance(Now now);
  void submit(Now now);
  Instant next_deadline(Now now) const;
  Events& events();
  // True when nothing is queued, in flight on disk or waiting: the simulator's liveness check.
  bool quiet() const;

  void digest(Hasher& hasher) const;
  void check_invariants() const;
  struct Impl;
  Impl& internals() { return *impl_; }  // for tests

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace rq::queue
