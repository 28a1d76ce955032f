// What the Engine gives back: the outcomes of its calls, and deliveries.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "core/io/ports.h"
#include "core/queue/api/letter_causes.h"
#include "core/queue/api/requests.h"
#include "core/queue/api/stats.h"
#include "core/storage/format/envelope.h"
#include "core/storage/format/lease_records.h"
#include "core/wire/cancellation.h"

namespace rq::queue {

inline constexpr const char* kManifestLost = "the Topic's data has lost its manifest; run rustqueued --salvage";

enum class Code : std::uint8_t {
  ok,
  bad_topic_name,
  bad_channel_name,
  topic_not_found,
  channel_not_found,
  topic_limit,
  channel_limit,
  worker_limit,
  topic_retiring,  // being deleted: retryable
  manifest_lost,   // the Topic has data that waits for salvage
  exiting,         // deleted while the request waited
  sequence_exhausted,
  batch_too_large,
  message_too_large,
  empty_message,
  consumer_limit,
  not_in_flight,
  not_owner,
  invalid_policy,
  topic_tombstoned,
  channel_tombstoned,
  channel_not_idle,
  management_unavailable,  // fences not known, or an operation is pending on the Topic
  revision_conflict,
  operation_conflict,
  invalid_tombstone,
  bad_tail,      // it was not read from this Broker
  via_required,  // the dead-letter Topic has durable Channels, and the request names none
  ambiguous_name,
  ttl_topic,
  no_dead_letters,
  message_not_found,
  unrouted,        // No Channel holds the message yet.
  frozen,          // retryable
  too_many_gaps,   // The messages lie between others that stay, and no further gap can be stored.
  topic_full,      // retryable
  not_home,        // Another Broker is the Topic's home.
  would_overflow,  // A rewind does not fit the size limit.
  declared,        // The topics file says otherwise.
  no_unique_ids,   // The Topic does not declare unique_seconds.
  busy,            // retryable
  storage,         // fault; `detail` has the reason
};

// What a refused request has run into, where the code doesn't say or a setting could change it.
enum class Limit : std::uint8_t {
  none,
  topics,
  workers,
  consumers,
  leases,
  backlog,
  delays,
  unique_ids,
  disk_pressure,
  room_for_copies
};

struct Outcome {
  Code code = Code::ok;
  std::string detail;  // free text for logs and messages
  Limit limit = Limit::none;
  std::uint16_t home = 0;  // of Code::not_home
  bool ok() const { return code == Code::ok; }
};

struct NamedJob {
  MessageId id = 0;
  bool duplicate = false;  // Its unique ID was taken by this job, so the message was not stored.
};

// Events, in the order in which they happened. The Broker drains them in every settle.
struct PublishDone {
  WaiterId waiter;
  Outcome outcome;
  MessageId first_id = 0;           // The other messages have the ids that follow it, unless there are `jobs`.
  std::vector<NamedJob> jobs = {};  // one for each message of a publish with unique IDs
  // Duplicates, or all messages if the request was a repeat. The bytes are those of their bodies.
  std::uint64_t unstored_messages = 0, unstored_bytes = 0;
};
struct SubscribeDone {
  WaiterId waiter;
  Outcome outcome;
  ConsumerId consumer = ConsumerId::none;
};
struct Delivery {
  // A body up to this size may keep any amount of memory alive: its receiver copies it. Larger ones are covered by their charge.
  static constexpr std::uint32_t kCopyBytesMax = 1'024;
  ConsumerId consumer;
  MessageId id;
  Token token;
  std::int64_t timestamp_ns;
  std::uint16_t attempts;
  Slice body;
  // With a TTL, no byte of it may be written from here on (R48); the end of time for all others.
  WallTime expires{std::numeric_limits<std::int64_t>::max()};
  Slice envelope{};
  bool is_last_attempt = false;  // A failure makes it a dead letter.
  bool expired_twice = false;    // Its last two leases have, so it may crash its worker.

  Attributes attributes() const { return envelope.empty() ? Attributes{} : storage::attributes_in(envelope.bytes()); }
};
// FIN or REQ became durable (ok: RDY room has grown), or failed.
struct CommandDone {
  ConsumerId consumer;
  MessageId id;
  bool requeue = false;
  Outcome outcome;
  std::uint32_t count = 1;  // ok only: FINs of so many ids from `id` on
};
struct TimedOut {
  ConsumerId consumer;  // its in-flight count has fallen by one
  MessageId id;
};
// What a watched Channel has left after serving its ready consumers. It is 0 only if a further consumer would get nothing now.
struct Supply {
  ConsumerId watcher;
  std::uint64_t waiting;  // an estimate
};
// A lease that the last stop has saved is in flight again. `saved` has only the jobs for which that worked.
struct RestoredLease {
  ConsumerId watcher = ConsumerId::none, consumer = ConsumerId::none;
  storage::SavedLease saved{};
};
// The Channel or Topic is gone, or delivery failed: close the connection. `frame` is empty for a silent close.
struct ConsumerClosed {
  ConsumerId consumer;
  std::string frame;
};
// The policy of its Topic is another one: what of it lies unwritten at the connection must not be written.
struct PolicyChanged {
  ConsumerId consumer;
  std::size_t deliveries = 0;  // Events::deliveries from this index on came after the change
};
struct AdminDone {
  WaiterId waiter;
  Outcome outcome;
  bool changed = false;  // configure(): the Topic was created or its policy differs from before
  wire::Rewound rewound{};
};

struct ManagedDone {
  WaiterId waiter;
  Outcome outcome;
  std::uint64_t revision = 0;
  bool changed = false;
};
struct ScrubDone {
  WaiterId waiter;
  Outcome outcome;
  std::uint64_t records = 0;  // checked
};

struct PeekedMessage {
  MessageId id = 0;
  Position position = 0;
  std::int64_t timestamp_ns = 0;
  MessageState state = MessageState::waiting;
  std::uint16_t attempts = 0;
  ConsumerId holder = ConsumerId::none;
  std::optional<std::int64_t> due_at_ms;  // when it is delivered, or in flight, when it times out; Unix ms
  std::uint32_t size = 0;                 // of the whole body
  Slice body;
  std::optional<LetterCause> letter;  // of a dead letter, if it is known
  MessageId first_id = 0;             // likewise
  std::string error;                  // likewise, and only with its body or on request
  std::string key, traceparent;       // only with its body, or if errors are requested
  std::uint64_t waiting = 0;          // for a blocked key, behind this job
};
struct ErrorGroup {
  std::uint64_t id = 0;
  std::string error = {};  // with "*" for what differs; empty for the letters without one
  std::uint64_t count = 0;
  std::int64_t last_timestamp_ns = 0;
};
struct PeekDone {
  WaiterId waiter = WaiterId::none;
  Outcome outcome = {};
  std::string topic = {}, channel = {};  // that were read
  std::uint64_t depth = 0;               // of the whole backlog
  Position end = 1;                      // behind the last deliverable message
  std::optional<Position> next = {};     // where the next page begins
  std::vector<PeekedMessage> messages = {};
  std::uint64_t log_id = 0;   // changes with every start, and when the Topic is created again
  std::uint64_t pending = 0;  // dead messages that have not reached these letters yet
  bool refused = false;       // Their move is refused.
  std::uint64_t blocked = 0;  // jobs that block their keys
  bool complete = true;       // Otherwise there are too many started jobs or letters to look at, and there may be more.
  std::optional<std::uint64_t> matching = {};  // if the request counts
  std::vector<ErrorGroup> groups = {};         // of those, the largest first; only if errors are requested
  MessageId last_id = 0;                       // No later letter is in `matching`, or else in `depth`. It is 0 if it is unknown.
};

struct FindDone {
  WaiterId waiter = WaiterId::none;
  Outcome outcome = {};
  wire::Whereabouts message = {};
  std::vector<ConsumerId> holders = {};    // one for each of its Channels
  std::vector<std::string> channels = {};  // all that the Topic has; the empty name while it has none
};

struct TransferDone {
  WaiterId waiter = WaiterId::none;
  Outcome outcome = {};
  std::string dead_letter_topic = {};
  MessageId tail = 0;
  std::uint64_t count = 0;                // moved or purged
  std::uint64_t refused = 0;              // refused messages that were revived or purged in their Channel
  std::uint64_t remaining = 0;            // letters up to the tail, and refused messages that the limit has left
  Outcome stopped_by = {};                // why it ended after `count` letters
  std::vector<MessageId> not_found = {};  // of the request's ids
};

struct CancelDone {
  WaiterId waiter = WaiterId::none;
  Outcome outcome = {};
  std::vector<wire::CancelResult> results = {};  // one for each id, in their order
  std::uint64_t cancelled = 0;                   // Each message counts once for each Channel.
};

struct StatsDone {
  WaiterId waiter;
  Outcome outcome;
  std::vector<TopicStats> topics;  // by name
  std::uint64_t revision = 0;      // of the registry; the Topics show every change up to it
};

struct Events {
  std::vector<PublishDone> published;
  std::vector<SubscribeDone> subscribed;
  std::vector<Delivery> deliveries;
  std::vector<CommandDone> commands;
  std::vector<TimedOut> timed_out;
  std::vector<Supply> supplies;
  std::vector<RestoredLease> restored;
  std::vector<ConsumerClosed> closed;
  std::vector<PolicyChanged> policy_changes;
  std::vector<AdminDone> admin;
  std::vector<StatsDone> stats;
  std::vector<ManagedDone> managed;
  std::vector<ScrubDone> scrubbed;
  std::vector<PeekDone> peeked;
  std::vector<FindDone> found;
  std::vector<TransferDone> transferred;
  std::vector<CancelDone> cancelled;
  bool empty() const {
    return published.empty() && subscribed.empty() && deliveries.empty() && commands.empty() && timed_out.empty() &&
           closed.empty() && policy_changes.empty() && admin.empty() && stats.empty() && managed.empty() && scrubbed.empty() &&
           found.empty() && peeked.empty() && transferred.empty() && cancelled.empty() && supplies.empty() && restored.empty();
  }
  void clear();
};

}  // namespace rq::queue
