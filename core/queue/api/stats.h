// What the Engine reports about its Topics and Channels, and its own counters.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/delivery_policy.h"
#include "core/base/histogram.h"
#include "core/queue/channel/latency_window.h"
#include "core/queue/channel/types.h"
#include "core/storage/write/journal_metrics.h"
#include "core/wire/shares.h"
#include "core/wire/topic_stats.h"

namespace rq::queue {

using wire::Outcomes;

// What /v1/stats reports, and what only the Broker itself needs.
struct ChannelStats : wire::ChannelCounts {
  std::uint64_t held_deferred = 0;           // of the deferred messages, what a paused Topic holds back and counts as its own
  std::uint64_t retained_bytes = 0;          // of the sealed segments from the oldest unfinished message on
  std::uint64_t delayed_retained_bytes = 0;  // of those of them that come before every message in flight or waiting
  std::optional<std::int64_t> last_due_ms;   // of its deferred messages, during a drain
  bool deferred_counted = false;             // Otherwise `deferred_count` is only a lower bound.
  std::vector<ConsumerId> consumers;
  LatencyFigures latency;
  Outcomes outcomes;
};
struct TopicStats : wire::TopicFigures {
  std::uint64_t published_bytes = 0;         // since start
  std::uint64_t delayed_retained_bytes = 0;  // what collection could remove if no message were delayed
  std::uint64_t visible_unsynced = 0;        // deliverable and not durable yet (nsq_relaxed); unrouted_depth holds them, too
  std::uint64_t replay_only_count = 0;       // of message_count, what nothing but the replay window holds
  std::vector<ChannelStats> channels;        // by name
  LatencyFigures latency;                    // of all its Channels
  wire::Share share;                         // if it has a home
};
struct ConsumerProgress {
  std::optional<WallTime> finished_at;   // of its last FIN
  std::uint64_t unanswered_seconds = 0;  // as in wire::ChannelCounts
};
struct EngineMetrics {
  std::uint64_t publish_commits = 0, publish_requests = 0, publish_group_max = 0;
  std::uint64_t channel_commits = 0, channel_requests = 0, channel_group_max = 0;
  std::uint64_t published_messages = 0, published_bytes = 0;
  std::uint64_t dead_letter_messages = 0, retention_expired_messages = 0;  // moves; those for their age
  std::uint64_t dead_letter_refusals = 0;                                  // retries included
  std::uint64_t redriven_messages = 0, revived_messages = 0, history_released_bytes = 0, window_released_bytes = 0;
  std::uint64_t cancelled_messages = 0, cancels_refused = 0;  // once for each Channel; requests near a limit
  std::uint64_t cancellation_bytes = 0;                       // of memory, for the cancellations of stored messages
  std::uint64_t unique_bytes = 0, unique_ids_refused = 0;     // of memory; publishes at its limit
  std::uint64_t duplicate_messages = 0, replaced_messages = 0;
  std::uint64_t repeated_requests = 0, unrecorded_requests = 0;  // by their request IDs; for lack of memory
  std::uint64_t ephemeral_dropped_messages = 0;                  // once for each Channel that misses the message
  std::uint64_t finished_messages = 0, requeued_messages = 0, timed_out_messages = 0;
  std::uint64_t barriers = 0, appends = 0, appended_bytes = 0;
  std::uint64_t ttl_discarded_messages = 0, delays_beyond_ttl = 0, delays_refused = 0;
  std::uint64_t protective_evictions = 0, protective_evicted_messages = 0;
  std::int64_t evicted_at_ms = 0;
  std::uint64_t declared_over_limit = 0, declared_lost = 0;  // as in wire::Health
  std::vector<wire::Home> homes;                             // likewise
  std::uint64_t compactions = 0, compactions_abandoned = 0, compaction_reclaimed_bytes = 0, compaction_rewritten_bytes = 0;
  storage::JournalMetrics journal;
  std::uint64_t delayed_retained_bytes = 0;  // of all Topics, at the last count
  std::uint64_t payload_reads = 0, payload_cache_hits = 0, metadata_reads = 0;
  std::uint64_t in_flight_messages = 0;                    // slots in use
  std::uint64_t delivery_bytes = 0;                        // of node_delivery_inflight_bytes in use
  std::uint64_t delivery_waiters = 0, delivery_waits = 0;  // batches that wait for it now, and ever did
  // Looks for messages for a ready consumer; those that found none; the others with what they took.
  std::uint64_t fetch_requests = 0, fetch_empty = 0, fetch_batches = 0, fetch_messages = 0, fetch_bytes = 0;
  // Slots of publish committers: in use, given up when idle, refused.
  std::uint64_t publish_workers = 0, publish_workers_retired = 0, publish_workers_rejected = 0;
  // Barriers over segments and over WALs, waits of publishes and commands until they are appended, whole publishes and commands,
  // reads of bodies, scrub passes, removals of segments.
  Histogram barrier_us, publish_wait_us, publish_ack_us, channel_barrier_us, channel_wait_us, channel_ack_us, payload_read_us,
      scrub_us, gc_us;
};

}  // namespace rq::queue
