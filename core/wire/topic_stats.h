// One Broker's statistics by Topic and Channel, as GET /v1/stats and GET /v1/observe list them.
//
//  I1 Topics, and the Channels of each, are sorted by name, and no name appears twice.
//  I2 Unknown members are ignored.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/delivery_policy.h"

namespace rq::wire {

// In thousandths per second, between two readings.
struct ChannelRates {
  std::uint64_t finished = 0, requeued = 0, timed_out = 0;
  std::int64_t depth = 0;                // positive while the backlog grows
  std::uint64_t fsync_wait_percent = 0;  // of the time between the readings; only for one Broker
  std::int64_t deferred = 0;             // the part of `depth` that is not due yet
};

// The values of `dead_letters_refused` that have a cure of their own.
inline constexpr std::string_view kRefusedAsFull = "topic_full", kRefusedAtTopicLimit = "topic_limit";

// The values of `limited_by`.
inline constexpr std::string_view kLimitedByRate = "rate", kLimitedByRunning = "max_running",
                                  kLimitedByKeys = "max_running_per_key", kLimitedByKeyRate = "rate_per_key",
                                  kLimitedByMove = "move";

inline constexpr std::uint64_t kBlockerAttemptsMin = 3;  // From here on, a job counts as one that keeps failing.

// An HTTP worker that has let the leases of some jobs expire. The times are the Broker's wall times.
struct LostWorker {
  std::string host{}, user_agent{};
  std::uint64_t jobs = 0;
  std::uint64_t first_seen_at_ms = 0;  // 0 if it is unknown
  std::uint64_t received_at_ms = 0;    // of the first of those jobs
  std::uint64_t missed_at_ms = 0;      // when it should have renewed that job's lease, or else when the lease expired
  std::uint64_t heard_at_ms = 0;       // It is later than that if the worker, or one with its name, is back.
  std::uint64_t expired_seconds = 0;   // since the last of those leases expired
  bool renews = false;                 // It is one of our libraries, which renew every lease.
};

struct ChannelCounts {
  std::string name;
  std::uint64_t depth = 0;  // all unfinished messages, including those in flight and deferred
  std::uint64_t message_count = 0, in_flight_count = 0, deferred_count = 0, requeue_count = 0, timeout_count = 0;
  std::uint64_t timeouts_since_finish = 0;  // leases that ran out since a consumer last finished a message; not stored
  // The longest time for which a consumer has held messages without finishing or requeuing one.
  std::uint64_t unanswered_seconds = 0;
  // The requeues since a consumer last finished a message, and the time since the first of them. Both are 0 once nothing is left
  // of them.
  std::uint64_t requeues_since_finish = 0, requeuing_seconds = 0;
  bool paused = false, ephemeral = false;
  bool provisional = false;                // The Broker holds messages for it because another owner has it.
  bool owner_absent = false;               // It is provisional, and discovery can't reach that owner.
  bool pause_pending = false;              // It is new here. If it is `paused`, that is because other owners have paused it.
  bool blocked_by_ack_window = false;      // The ack window stops the delivery of new messages.
  std::string dead_letters_refused{};      // why its dead letters cannot be stored at present
  std::uint64_t dead_letters_pending = 0;  // They wait for their move, and count as deferred.
  std::uint64_t ack_cursor = 0, ack_gap = 0;
  std::optional<std::uint64_t> oldest_unfinished_ms{};  // the wall time since which there is an unfinished message, at least
  std::uint64_t waiting_seconds = 0;                    // for so long, at least, a message that is not in flight has been due
  std::uint64_t client_count = 0;
  std::uint64_t proxied_clients = 0;  // A proxy cannot mark those that use TLS or compression, or send no IDENTIFY.
  std::uint64_t http_clients = 0;     // The part of `client_count` that stands for workers which pull over HTTP.
  // If the Broker admits such workers: the time since one last asked for a message, or else since the Channel was loaded.
  std::optional<std::uint64_t> last_receive_seconds{};
  std::uint64_t rate_per_hour = 0;                     // If every consumer has announced a rate limit: their sum.
  std::optional<std::uint64_t> unready_seconds{};      // It has consumers, and all of them have had RDY 0 for so long.
  std::optional<std::uint64_t> ready_seconds{};        // The longest time for which a consumer has kept the same RDY above 0.
  std::optional<std::uint64_t> last_finish_seconds{};  // It has consumers or admits HTTP workers, and its last FIN is so old.
  // The current series of consumers that disconnected while they held messages, and how long ago it began and last grew.
  std::uint64_t lost_consumers = 0, first_lost_seconds = 0, last_lost_seconds = 0;
  // The leases of HTTP workers: the age of the oldest since its delivery, its last answer or its restoration, and how long ago
  // the last one ended. The latter is absent while one is held, and before the first.
  std::optional<std::uint64_t> oldest_lease_seconds{}, last_lease_seconds{};
  // The current series of expired leases, and how long ago it began and last grew. Leases that were held at the same time are one
  // round, so a single worker that dies causes only one.
  std::uint64_t expiry_rounds = 0, first_expiry_seconds = 0, last_expiry_seconds = 0;
  // The median and the longest time from a receive to its finish, and how many recent jobs the median is of.
  std::uint64_t job_ms = 0, longest_job_ms = 0, timed_jobs = 0;
  std::uint64_t max_lease_seconds = 0;  // as declared, while it has HTTP workers
  std::uint64_t silent_jobs = 0;        // Their workers have missed a renewal, and were not heard since.
  std::vector<LostWorker> lost_workers{};
  // For how long its average consumer has held no message and had no credit, because its FINs and REQs were not durable yet.
  std::optional<std::uint64_t> fsync_wait_ms{};
  bool declared = false;                          // The topics file lists it.
  std::optional<std::uint64_t> max_deliveries{};  // as declared; 0 means no limit
  std::optional<ChannelRates> rates{};            // set by set_rates()

  // At 100, its gaps stop the delivery of new messages. Delayed messages that it has yet to reach count too. From 1 on, the other
  // three say what causes the gaps.
  std::uint64_t gap_percent = 0, delay_gaps = 0, requeue_gaps = 0, key_gaps = 0;

  // The declared limits on all its consumers together, such as "500/m". They are empty or 0 without one.
  std::string rate{}, rate_per_key{};
  std::uint64_t max_running = 0, max_running_per_key = 0;
  std::string limited_by{};           // Messages wait and this limit is used up, so more consumers would not help.
  std::string move_waits_for{};       // why this Broker may not deliver, as in shares.h
  std::uint64_t move_node_id = 0;     // whose jobs or file that is
  std::uint64_t waiting_for_key = 0;  // the part of waiting() that is known to wait for its key
  std::uint64_t blocked_keys = 0;     // whose job keeps failing, or holds others up with a long retry delay
  // Of those jobs, the one that has the most others of its key behind it. If the Channel has stopped, any job qualifies.
  std::string key_blocker_id{};
  std::uint64_t key_blocker_attempts = 0, key_blocker_waiting = 0;

  std::uint64_t waiting() const { return depth - std::min(depth, in_flight_count + deferred_count); }
};

// How a Channel's deliveries have ended since its Broker started. They are not stored.
struct Outcomes {
  std::uint64_t finished = 0, requeued = 0;  // FINs and REQs that are durable, also of a consumer that has left meanwhile
  std::uint64_t timed_out = 0;
  std::uint64_t dead_letters = 0;  // messages that have left it for its dead-letter Topic
};

inline constexpr std::uint64_t kSkippedTicksCountedMax =
    1'440;  // of one outage, so from here on `skipped_ticks` is a lower bound

// The entry of the topics file that matches a Topic, and what it has done on this Broker since the start.
struct DeclaredFigures {
  std::string entry;                    // its name, which ends in "*" for a prefix
  std::uint64_t max_backlog_bytes = 0;  // 0 means no limit.
  std::uint64_t backlog_bytes = 0;      // what counts against the limit
  bool drop_oldest = false;
  std::uint64_t refused_publishes = 0, dropped_messages = 0;
  std::uint64_t keep_finished_seconds = 0;
  std::optional<std::uint64_t> ttl_seconds{};
  std::optional<std::uint64_t> rewindable_since_ms{};  // the wall time of the oldest message that a rewind reaches
  // Below feature level 3, everything from this message on counts against the limit. Its id may not be at hand.
  std::optional<std::uint64_t> counts_from_position{};
  std::string counts_from_id{};
  std::optional<std::uint64_t> dropped_at_ms{};  // the wall time of the latest drop
  std::optional<std::uint64_t> max_lease_seconds{};
  std::uint64_t home = 0;  // a node ID; 0 without one
  std::string schedule{};
  // Only the home of a scheduled Topic has these wall times: its first tick that is not stored yet, which lies in the past while
  // it is overdue, and the timestamp of its newest message, even if that has been removed.
  std::optional<std::uint64_t> next_tick_at_ms{}, last_timestamp_ms{};
  std::string time_zone{};  // of the schedule; empty for UTC
  std::optional<std::uint64_t> unique_seconds{};
  std::uint64_t unique_bytes = 0;                               // of memory, for its unique IDs and request IDs
  std::uint64_t duplicate_messages = 0, replaced_messages = 0;  // since the start
  std::vector<std::string> sources{};                           // the files or ConfigMaps that declare the entry
  // Only the home has these, and only since its start: the latest tick that it has stored, and the ticks that it has left out.
  std::optional<std::uint64_t> last_tick_at_ms{}, last_skipped_at_ms{};
  std::string last_tick_id{};
  std::uint64_t skipped_ticks = 0;

  bool exact() const { return !entry.ends_with('*'); }  // Only then is the Topic itself a declared name.
};

// A Broker that the topics file names as a home. Only the home has its Topics, so the others report this for it.
struct Home {
  std::uint64_t node_id = 0;
  std::string topic{};                 // the first entry with this home
  bool here = false;                   // The reporting Broker is that home.
  std::vector<std::string> entries{};  // the first of all entries with this home
  std::uint64_t entry_count = 0;
};

struct TopicFigures {
  std::string name;
  bool paused = false;
  bool policy_pending = false, pause_pending = false;  // A new owner may still inherit them from the other owners.
  DeliveryPolicy policy{};
  std::uint64_t published_count = 0;  // without what a crash could still take back
  std::uint64_t message_count = 0;    // stored
  std::uint64_t ttl_discarded_messages = 0, segment_count = 0, segment_bytes = 0, last_durable_position = 0;
  std::uint64_t unsynced_messages = 0, unsynced_bytes = 0, sync_lag_ms = 0;
  std::uint64_t unrouted_depth = 0;  // the messages that no Channel holds
  std::optional<std::uint64_t> oldest_unrouted_ms{};
  std::optional<DeclaredFigures> declared{};
  std::optional<std::uint64_t> history_shortens_at_ms{};       // Until then it keeps more history than the topics file declares.
  std::optional<std::uint64_t> history_released_through_ms{};  // A lack of space has taken the history up to that time.
  bool ephemeral_channels_consume = false;                     // They free its unrouted messages.
  // They may not do so yet, because nsqlookupd lists this durable Channel. The name is empty until the servers have answered.
  std::optional<std::string> kept_for_lookupd_channel{};
};

struct TopicCounts : TopicFigures {
  const ChannelCounts* furthest_behind() const;  // of the durable Channels; null if none has an unfinished message

  std::vector<ChannelCounts> channels{};
  std::optional<std::uint64_t> publish_rate{};  // set by set_rates()

  // The messages that wait for the Topic's first durable Channel.
  std::uint64_t unrouted() const;
};

// The response to GET /v1/stats.
struct Statistics {
  bool complete = true;
  std::uint64_t node_id = 0;
  std::int64_t collected_at_ms = 0;
  std::string tail{}, start_id{};
  std::vector<TopicCounts> topics{};
  std::optional<std::uint64_t> disk_total_bytes{}, disk_available_bytes{};
  std::string dead_letter_suffix = ".DLQ";
  std::uint64_t dropped_trace_contexts = 0;  // since the Broker's start
};

// Sums over all Topics of one Broker. As in a MergedTopic, messages that no Channel holds count as waiting.
struct BacklogTotals {
  std::uint64_t stored = 0, waiting = 0, in_flight = 0, deferred = 0;
};

// The response to POST /v1/channels/rewind.
struct Rewound {
  std::uint64_t messages = 0;    // stored since `reached_ms`; the Channel gets all of them
  std::uint64_t finished = 0;    // those of them that it did not hold any more
  std::uint64_t depth = 0;       // afterwards, with the older unfinished messages
  std::uint64_t reached_ms = 0;  // the time that was asked for, or that of the oldest stored message
  bool complete = false;         // No message since the time that was asked for is gone.
  bool created = false;
  std::uint64_t backlog_bytes = 0, max_backlog_bytes = 0;  // afterwards; 0 means no limit
  bool drop_oldest = false;
  bool beyond_retention = false;  // Some are older than queue.message_retention_seconds, and will become dead letters.
  bool overfills = false;         // The Topic drops its oldest messages, so the rewind is refused.
  std::optional<std::uint64_t> fits_since_ms{};  // Then this is the earliest time that fits, if any does.
  bool long_delays =
      false;  // Messages that were delivered since that time may have been published long before, and are left out.
};

// The error says what is wrong with the document.
std::expected<std::vector<TopicCounts>, std::string> read_topic_stats(ConstBuf json);

void sort_by_name(std::vector<TopicCounts>& topics);  // establishes I1

// Sets the rates of `now` from a reading of the same Broker `elapsed_ms` earlier. `finished` is how many messages the whole
// Broker finished in between: a Channel that seems to have finished more was emptied, and gets no rates.
void set_rates(std::vector<TopicCounts>& now, const std::vector<TopicCounts>& before, std::uint64_t elapsed_ms,
               std::uint64_t finished);

}  // namespace rq::wire
