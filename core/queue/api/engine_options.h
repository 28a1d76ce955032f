// The settings that an Engine starts with.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/queue/api/ack_mode.h"
#include "core/queue/channel/dead_letter_rules.h"
#include "core/queue/channel/types.h"

namespace rq::queue {

// Blocks that let a full volume be drained. A large volume also keeps room for the largest checkpoint.
inline constexpr std::uint64_t kReserveBytes = 16ull << 20;

// Whether a job that an NSQ library gives up on becomes a dead letter (channel/library_discards.h). `if_declared`: only in a
// Channel that declares max_deliveries.
enum class KeepsDiscards : std::uint8_t { never, if_declared, always };

struct EngineOptions {
  std::string data_path;
  std::uint64_t node_id = 1;
  std::uint32_t feature_level = 1;            // The Engine stays at the stored level if there is no room for the journal.
  std::uint64_t journal_bytes = 64ull << 20;  // at feature level 3
  std::int64_t pid = 0;
  bool new_installation = false;     // A directory that this start creates gets storage::kNewInstallationMarker.
  std::uint64_t first_sequence = 1;  // Each start raises the next id to at least this one.
  std::uint64_t max_reserve_bytes = 80ull << 20;
  std::uint64_t max_segment_bytes = 100ull << 20;
  std::uint64_t entry_cache_bytes = 64ull << 20;
  std::uint64_t message_index_cache_bytes = 64ull << 20;
  std::uint64_t max_message_bytes = 20ull << 20;
  std::uint64_t max_topics = 10'000;
  std::uint64_t max_ack_gap = kNoAckWindow;
  std::uint64_t node_gap_bytes = 256ull << 20;     // memory for what all Channels hold between their finished ranges
  std::uint64_t node_unique_bytes = 256ull << 20;  // memory for the unique IDs and request IDs of all Topics
  std::uint64_t max_publish_workers = 1'024;
  std::uint64_t publish_worker_idle_seconds = 60;
  std::uint64_t bootstrap_retention_seconds = 90;
  std::uint64_t maintenance_startup_delay_seconds = 30;  // collection and scrub start that long after opening
  std::uint64_t scrub_interval_seconds = 3'600;          // from the end of a pass to the next
  std::uint64_t scrub_bytes_per_second = 64ull << 20;    // at least 1
  std::int64_t max_defer_ms = 3'600'000;
  std::int64_t message_timeout_ms = 60'000;  // After a start, workers may go on with their jobs for so long.
  std::int64_t max_message_timeout_ms = 900'000;
  std::uint64_t node_delivery_inflight_messages = 262'144;
  std::uint64_t node_delivery_inflight_bytes = 512ull << 20;       // twice the bodies on their way to consumers
  std::uint64_t connection_delivery_inflight_bytes = 32ull << 20;  // unwritten bodies of one consumer, or one larger one
  std::uint64_t payload_read_queue = 4'096;                        // reads queued or running
  DeadLetterSettings dead_letters;
  std::uint64_t write_handles_max = 512;             // half of RLIMIT_NOFILE at most
  std::uint64_t max_channel_consumers = 0;           // 0 = unlimited
  std::uint64_t ephemeral_queue_messages = 10'000;   // per ephemeral Channel, and per ephemeral Topic without one
  std::uint64_t node_ephemeral_bytes = 64ull << 20;  // of all ephemeral Topics
  bool ephemeral_channels_consume = false;
  bool bootstrap_window_yields = false;
  KeepsDiscards keeps_discards = KeepsDiscards::always;
  bool console_management = false;  // no Topic may be touched before the first sync_fences()
  bool follows_owners = false;      // follow_owners() is called with the answers of discovery
  bool may_follow_pollers = false;  // Without follows_owners: the same holds while set_following() is on, except for TTLs.
  bool trusts_discovery = true;     // Otherwise anybody could pose as discovery, so only the names of Channels count.
  bool http_consumers = false;      // The statistics then say when a worker last asked for a Channel's messages.
  AckMode ack_mode = AckMode::durable;
  std::uint64_t unsynced_finishes = 0;  // FINs and REQs of one consumer that return their RDY credit before their fsync
  std::int64_t max_finish_delay_ms = 1;
  std::uint64_t relaxed_sync_messages = 2'500;
  std::uint64_t relaxed_sync_bytes = 8ull << 20;
  std::int64_t relaxed_sync_interval_ms = 10;
  std::vector<std::uint64_t> latency_quantiles;  // as in latency_window.h; without any, no latency is measured
  std::int64_t latency_window_ms = 600'000;
};

}  // namespace rq::queue
