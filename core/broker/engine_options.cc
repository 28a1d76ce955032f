#include "core/broker/engine_options.h"

#include <algorithm>

#include "core/broker/node/latency_text.h"
#include "core/config/values.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/new_data.h"
#include "core/storage/write/space_reserve.h"

namespace rq::broker {

// The operator makes the admin token the publish token for Kodo, and in no other case.
bool serves_kodo(const Config& config) {
  const auto& security = config.security;
  return config.in_pod && security.publish_token_file && security.publish_token_file == security.admin_token_file;
}

// By default, rustqueue-nsqd has no dead letters, like nsqd.
static queue::KeepsDiscards discards_kept(const Config& config) {
  if (serves_kodo(config)) return queue::KeepsDiscards::never;
  const bool has_flags_of_nsqd = !config.given_options.empty();
  return has_flags_of_nsqd && config.queue.max_delivery_attempts == 0 ? queue::KeepsDiscards::if_declared
                                                                      : queue::KeepsDiscards::always;
}

// The engine's limit is that of HTTP. Sessions hold DPUB and REQ to queue.max_defer_ms themselves. Below level 3, one delayed
// message would keep all later segments on disk.
static std::uint64_t longest_delay_ms(const Config& config) {
  constexpr std::uint64_t kThirtyDaysMs = 30ull * 24 * 3'600'000;
  const bool has_flags_of_nsqd = !config.given_options.empty();
  const bool chosen = config.gives("queue.max_defer_ms") || config.queue.max_defer_ms != Config::Queue{}.max_defer_ms;
  const bool compacts = config.storage.feature_level >= storage::kJournalLevel;
  return compacts && !chosen && !has_flags_of_nsqd ? kThirtyDaysMs : config.queue.max_defer_ms;
}

queue::EngineOptions engine_options(const Config& config, const Process& process, WallTime now) {
  queue::EngineOptions o;
  o.maintenance_startup_delay_seconds = config.storage.maintenance_startup_delay_seconds;
  o.scrub_interval_seconds = config.storage.scrub_interval_seconds;
  o.scrub_bytes_per_second = config.storage.scrub_bytes_per_second;
  o.pid = process.id;
  o.write_handles_max = std::min(process.file_limit / 2, kWriteHandlesMax);
  o.data_path = config.storage.data_path;
  o.node_id = config.node.id;
  o.new_installation = config.new_installation;
  o.first_sequence = storage::first_sequence_at(now);
  o.max_reserve_bytes = config.storage.max_reserve_bytes - config.storage.max_reserve_bytes % storage::SpaceReserve::kBlockBytes;
  o.feature_level = static_cast<std::uint32_t>(config.storage.feature_level);
  o.journal_bytes = config.storage.journal_bytes;
  o.max_segment_bytes = config.storage.max_segment_bytes;
  o.entry_cache_bytes = config.storage.entry_cache_bytes;
  o.message_index_cache_bytes = config.storage.message_index_cache_bytes;
  o.max_message_bytes = config.queue.max_message_bytes;
  o.unsynced_finishes = config.queue.unsynced_finishes;
  o.max_finish_delay_ms = static_cast<std::int64_t>(config.queue.max_finish_delay_ms);
  o.max_topics = config.queue.max_topics;
  o.max_ack_gap = config.queue.max_ack_gap == kAckGapUnset ? queue::kNoAckWindow : config.queue.max_ack_gap;
  o.node_gap_bytes = config.limits.node_gap_bytes;
  o.node_unique_bytes = config.limits.node_unique_bytes;
  o.max_publish_workers = config.queue.max_publish_workers;
  o.publish_worker_idle_seconds = config.queue.publish_worker_idle_seconds;
  o.bootstrap_retention_seconds = config.queue.bootstrap_retention_seconds;
  o.max_defer_ms = static_cast<std::int64_t>(longest_delay_ms(config));
  o.message_timeout_ms = static_cast<std::int64_t>(config.queue.message_timeout_ms);
  o.max_message_timeout_ms = static_cast<std::int64_t>(config.queue.max_message_timeout_ms);
  o.node_delivery_inflight_bytes = config.limits.node_delivery_inflight_bytes;
  o.connection_delivery_inflight_bytes = config.limits.connection_delivery_inflight_bytes;
  o.payload_read_queue = config.storage.payload_read_queue;
  o.node_delivery_inflight_messages = config.limits.node_delivery_inflight_messages;
  o.dead_letters.max_delivery_attempts = config.queue.max_delivery_attempts;
  o.dead_letters.attempts_were_chosen = config.gives("queue.max_delivery_attempts") ||
                                        config.queue.max_delivery_attempts != queue::DeadLetterSettings{}.max_delivery_attempts;
  o.dead_letters.message_retention_seconds = config.queue.message_retention_seconds;
  o.dead_letters.suffix = config.queue.dead_letter_suffix;
  o.max_channel_consumers = config.limits.max_channel_consumers;
  o.ephemeral_queue_messages = config.queue.ephemeral_queue_messages;
  o.ephemeral_channels_consume = config.queue.ephemeral_channels_consume;
  o.bootstrap_window_yields = config.queue.bootstrap_window_yields;
  o.node_ephemeral_bytes = config.limits.node_ephemeral_bytes;
  o.http_consumers = config.queue.http_consumers;
  o.keeps_discards = discards_kept(config);
  o.console_management = config.security.console_management_enabled;
  o.follows_owners = !config.node.discovery_urls.empty();
  o.may_follow_pollers = config.heeds_pollers();
  o.trusts_discovery = config.trusts_discovery();
  o.ack_mode = config.queue.publish_ack_mode;
  o.relaxed_sync_messages = config.queue.relaxed_sync_messages;
  o.relaxed_sync_bytes = config.queue.relaxed_sync_bytes;
  o.relaxed_sync_interval_ms = static_cast<std::int64_t>(config.queue.relaxed_sync_interval_ms);
  o.latency_quantiles = parse_quantiles(config.metrics.latency_quantiles);
  o.latency_window_ms = static_cast<std::int64_t>(config.metrics.latency_window_ms);
  return o;
}

}  // namespace rq::broker
