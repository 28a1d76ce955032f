// What must hold of a configuration. The first rule that is broken is reported: its keys, and what is allowed.
#include <algorithm>
#include <limits>

#include "core/config/config.h"
#include "core/config/config_sizes.h"
#include "core/config/working_bytes.h"
#include "core/http/cors.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/level_limit.h"
#include "core/storage/format/types.h"

namespace rq::broker {
namespace {

using Failure = std::optional<std::string>;

constexpr std::uint64_t kI64Max = std::numeric_limits<std::int64_t>::max();
constexpr std::uint64_t kSemaphoreMax = 2'305'843'009'213'693'951;                  // connections, messages in flight
constexpr std::uint64_t kPublishPermitsMax = std::uint64_t{4'294'967'295} * 4'096;  // the budget is counted in units of 4,096
constexpr std::uint64_t kU32Max = std::numeric_limits<std::uint32_t>::max();
constexpr std::uint64_t kIndexCacheBytesMin = 65'536;
constexpr std::uint64_t kReserveBytesMin = 1'048'576;
// A duration may be added to any monotonic time below 146 years without leaving 64 signed bits of nanoseconds.
constexpr std::uint64_t kTimerMsMax = kI64Max / 2 / 1'000'000;

Failure at_least(const char* key, std::uint64_t value, std::uint64_t least) {
  if (value >= least) return std::nullopt;
  return std::string(key) + " must be at least " + std::to_string(least) + ", is " + std::to_string(value);
}
Failure at_most(const char* key, std::uint64_t value, std::uint64_t most) {
  if (value <= most) return std::nullopt;
  return std::string(key) + " must be at most " + std::to_string(most) + ", is " + std::to_string(value);
}
Failure between(const char* key, std::uint64_t value, std::uint64_t least, std::uint64_t most) {
  if (Failure failure = at_least(key, value, least)) return failure;
  return at_most(key, value, most);
}
// a <= b, naming both keys.
Failure ordered(const char* key, std::uint64_t value, const char* other_key, std::uint64_t other) {
  if (value <= other) return std::nullopt;
  return std::string(key) + " (" + std::to_string(value) + ") must be at most " + other_key + " (" + std::to_string(other) + ")";
}

// The same between limits that each hold where they apply.
Failure in_order(const Config& c, const char* key, std::uint64_t value, const char* other_key, std::uint64_t other) {
  return c.limits.independent ? std::nullopt : ordered(key, value, other_key, other);
}

Failure first_of(std::initializer_list<Failure> failures) {
  for (const Failure& failure : failures)
    if (failure) return failure;
  return std::nullopt;
}

bool blank(std::string_view text) { return text.find_first_not_of(" \t\r\n\v\f") == std::string_view::npos; }

Failure node_rules(const Config& c) {
  if (Failure failure = between("node.id", c.node.id, 1, 65'535)) return failure;
  if (blank(c.node.broadcast_address)) return "node.broadcast_address must not be blank";
  return std::nullopt;
}

Failure queue_rules(const Config& c) {
  const auto& q = c.queue;
  const bool relaxed = q.publish_ack_mode != rq::queue::AckMode::durable;
  return first_of({
      between("queue.max_message_bytes", q.max_message_bytes, 1, kMessageBytesCeiling),
      in_order(c, "queue.max_message_bytes", q.max_message_bytes, "limits.max_body_bytes", c.limits.max_body_bytes),
      at_least("queue.bootstrap_retention_seconds", q.bootstrap_retention_seconds, c.throwaway ? 0 : 1),
      at_least("queue.message_timeout_ms", q.message_timeout_ms, 1),
      between("queue.max_message_timeout_ms", q.max_message_timeout_ms, 1'000, kI64Max),
      in_order(c, "queue.message_timeout_ms", q.message_timeout_ms, "queue.max_message_timeout_ms", q.max_message_timeout_ms),
      at_most("queue.max_defer_ms", q.max_defer_ms, kI64Max),
      between("queue.max_finish_delay_ms", q.max_finish_delay_ms, 1, 250),
      at_least("queue.max_ack_gap", q.max_ack_gap, 1),
      at_least("queue.max_topics", q.max_topics, 1),
      at_least("queue.max_publish_workers", q.max_publish_workers, 1),
      at_least("queue.publish_worker_idle_seconds", q.publish_worker_idle_seconds, 1),
      at_least("queue.relaxed_sync_messages", q.relaxed_sync_messages, relaxed ? 1 : 0),
      at_least("queue.relaxed_sync_bytes", q.relaxed_sync_bytes, relaxed ? 4'096 : 0),
      at_least("queue.relaxed_sync_interval_ms", q.relaxed_sync_interval_ms, relaxed ? 1 : 0),
      at_least("queue.ephemeral_queue_messages", q.ephemeral_queue_messages, 1),
  });
}

Failure budget_rules(const Config& c) {
  const auto& l = c.limits;
  if (Failure failure = between("limits.max_body_bytes", l.max_body_bytes, 1, kBatchBytesCeiling)) return failure;
  const std::uint64_t connection = l.connection_delivery_inflight_bytes;
  return first_of({
      at_least("limits.connection_publish_inflight_bytes", l.connection_publish_inflight_bytes, publish_working_set(c)),
      ordered("limits.connection_publish_inflight_bytes", l.connection_publish_inflight_bytes,
              "limits.node_publish_inflight_bytes", l.node_publish_inflight_bytes),
      at_most("limits.node_publish_inflight_bytes", l.node_publish_inflight_bytes, kPublishPermitsMax),
      at_most("limits.auth_memory_bytes", l.auth_memory_bytes, kPublishPermitsMax),
      ordered("limits.auth_response_bytes", l.auth_response_bytes, "a quarter of limits.auth_memory_bytes",
              l.auth_memory_bytes / 4),
      at_least("limits.connection_delivery_inflight_bytes", connection, least_delivery_bytes(c)),
      ordered("limits.connection_delivery_inflight_bytes", connection, "half of limits.node_delivery_inflight_bytes",
              l.node_delivery_inflight_bytes / 2),
      at_most("limits.node_delivery_inflight_bytes", l.node_delivery_inflight_bytes, kU32Max),
  });
}

Failure suffix_rule(const Config& c) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
  const std::string& suffix = c.queue.dead_letter_suffix;
  if (suffix.empty() || suffix.size() > 16 || suffix.find_first_not_of(kAlphabet) != std::string::npos)
    return "queue.dead_letter_suffix must be 1 to 16 bytes of A-Za-z0-9._-";
  return std::nullopt;
}

Failure storage_rules(const Config& c) {
  const auto& s = c.storage;
  if (Failure failure = first_of({
          at_least("storage.entry_cache_bytes", s.entry_cache_bytes, 1),
          at_least("storage.message_index_cache_bytes", s.message_index_cache_bytes, kIndexCacheBytesMin),
          suffix_rule(c),
          at_least("storage.max_segment_bytes", s.max_segment_bytes, least_segment_bytes(c)),
          between("storage.feature_level", s.feature_level, 1, storage::feature_level_max()),
          between("storage.journal_bytes", s.journal_bytes, storage::kJournalBytesMin, storage::kJournalBytesMax),
          at_least("storage.max_reserve_bytes", s.max_reserve_bytes, kReserveBytesMin),
          at_least("storage.scrub_interval_seconds", s.scrub_interval_seconds, 1),
          at_least("storage.scrub_bytes_per_second", s.scrub_bytes_per_second, 1),
          at_least("storage.payload_read_queue", s.payload_read_queue, 1),
          at_most("storage.disk_high_watermark_percent", s.disk_high_watermark_percent, 100),
      }))
    return failure;
  if (s.disk_low_watermark_percent < s.disk_high_watermark_percent) return std::nullopt;
  return "storage.disk_low_watermark_percent must be below storage.disk_high_watermark_percent";
}

Failure positive_rules(const Config& c) {
  const auto& l = c.limits;
  return first_of({
      at_least("limits.client_handshake_timeout_ms", l.client_handshake_timeout_ms, 1),
      at_least("limits.tcp_command_timeout_ms", l.tcp_command_timeout_ms, 1),
      at_least("limits.auth_timeout_ms", l.auth_timeout_ms, 1),
      at_least("limits.http_body_timeout_ms", l.http_body_timeout_ms, 1),
      at_least("limits.auth_max_ttl_seconds", l.auth_max_ttl_seconds, 1),
      at_least("limits.auth_cache_max_entries", l.auth_cache_max_entries, 1),
      at_least("limits.auth_memory_bytes", l.auth_memory_bytes, 1),
      at_least("limits.auth_response_bytes", l.auth_response_bytes, 1),
      at_least("limits.max_connections", l.max_connections, 1),
      at_least("limits.max_http_connections", l.max_http_connections, 1),
      at_least("limits.max_rdy_count", l.max_rdy_count, 1),
      at_least("limits.node_ephemeral_bytes", l.node_ephemeral_bytes, 1),
      at_least("limits.node_gap_bytes", l.node_gap_bytes, 1),
      at_least("limits.node_unique_bytes", l.node_unique_bytes, 1),
      at_least("shutdown.grace_seconds", c.shutdown.grace_seconds, c.throwaway ? 0 : 1),
      at_least("metrics.max_detailed_series", c.metrics.max_detailed_series, 1),
      at_least("metrics.latency_window_ms", c.metrics.latency_window_ms, 1),
      at_least("metrics.statsd_interval_ms", c.metrics.statsd_interval_ms, kStatsdIntervalMsMin),
      between("metrics.statsd_packet_bytes", c.metrics.statsd_packet_bytes, 1, kStatsdPacketBytesMax),
      between("network.max_deflate_level", c.network.max_deflate_level, 1, 9),
      at_most("network.io_threads", c.network.io_threads, kIoThreadsMax),
  });
}

Failure origin_rule(std::string_view key, const std::vector<std::string>& origins) {
  for (const std::string& origin : origins)
    if (!http::is_origin(origin))
      return std::string(key) + ": \"" + origin + "\" is not an origin: use http:// or https:// and a host, with no path";
  return std::nullopt;
}

Failure websocket_rules(const Config& c) {
  const auto& w = c.websocket;
  if (Failure failure = first_of({
          between("websocket.max_connections", w.max_connections, 1, kSemaphoreMax),
          at_least("websocket.max_connections_per_topic", w.max_connections_per_topic, 1),
          ordered("websocket.max_connections_per_topic", w.max_connections_per_topic, "websocket.max_connections",
                  w.max_connections),
          between("websocket.frame_inflight_bytes", w.frame_inflight_bytes, least_frame_bytes(c), kU32Max),
      }))
    return failure;
  return origin_rule("websocket.allowed_origins", w.allowed_origins);
}

Failure kodo_rules(const Config& c) {
  if (c.security.kodo_cleanup_enabled) return "security.kodo_cleanup_enabled must be false";
  if (c.network.kodo_http_address) return "network.kodo_http_address must stay unset";
  return std::nullopt;
}

Failure session_rules(const Config& c) {
  const auto& l = c.limits;
  return first_of({
      at_least("limits.heartbeat_interval_ms", l.heartbeat_interval_ms, 1'000),
      in_order(c, "limits.heartbeat_interval_ms", l.heartbeat_interval_ms, "limits.max_heartbeat_interval_ms",
               l.max_heartbeat_interval_ms),
      at_most("limits.max_heartbeat_interval_ms", l.max_heartbeat_interval_ms, kI64Max),
      at_least("limits.output_buffer_size", l.output_buffer_size, 64),
      in_order(c, "limits.output_buffer_size", l.output_buffer_size, "limits.max_output_buffer_size", l.max_output_buffer_size),
      at_most("limits.max_output_buffer_size", l.max_output_buffer_size, kI64Max),
      at_least("limits.min_output_buffer_timeout_ms", l.min_output_buffer_timeout_ms, 1),
      in_order(c, "limits.min_output_buffer_timeout_ms", l.min_output_buffer_timeout_ms, "limits.output_buffer_timeout_ms",
               l.output_buffer_timeout_ms),
      in_order(c, "limits.output_buffer_timeout_ms", l.output_buffer_timeout_ms, "limits.max_output_buffer_timeout_ms",
               l.max_output_buffer_timeout_ms),
      at_most("limits.max_output_buffer_timeout_ms", l.max_output_buffer_timeout_ms, kI64Max),
      at_most("limits.max_connections", l.max_connections, kSemaphoreMax),
      at_most("limits.max_http_connections", l.max_http_connections, kSemaphoreMax),
      between("limits.node_delivery_inflight_messages", l.node_delivery_inflight_messages, 1, kSemaphoreMax),
  });
}

Failure timer_rules(const Config& c) {
  const auto& l = c.limits;
  const std::pair<const char*, std::uint64_t> millis[] = {
      {"queue.max_message_timeout_ms", c.queue.max_message_timeout_ms},
      {"queue.max_defer_ms", c.queue.max_defer_ms},
      {"queue.relaxed_sync_interval_ms", c.queue.relaxed_sync_interval_ms},
      {"limits.client_handshake_timeout_ms", l.client_handshake_timeout_ms},
      {"limits.tcp_command_timeout_ms", l.tcp_command_timeout_ms},
      {"limits.max_output_buffer_timeout_ms", l.max_output_buffer_timeout_ms},
      {"limits.auth_timeout_ms", l.auth_timeout_ms},
      {"limits.http_body_timeout_ms", l.http_body_timeout_ms},
      {"queue.message_timeout_ms", c.queue.message_timeout_ms},
      {"limits.output_buffer_timeout_ms", l.output_buffer_timeout_ms},
      {"limits.min_output_buffer_timeout_ms", l.min_output_buffer_timeout_ms},
      {"metrics.latency_window_ms", c.metrics.latency_window_ms},
      {"metrics.statsd_interval_ms", c.metrics.statsd_interval_ms},
  };
  for (const auto& [key, value] : millis)
    if (Failure failure = at_most(key, value, kTimerMsMax)) return failure;
  const std::pair<const char*, std::uint64_t> seconds[] = {
      {"storage.scrub_interval_seconds", c.storage.scrub_interval_seconds},
      {"storage.maintenance_startup_delay_seconds", c.storage.maintenance_startup_delay_seconds},
      {"storage.disk_pressure_grace_seconds", c.storage.disk_pressure_grace_seconds},
      {"queue.publish_worker_idle_seconds", c.queue.publish_worker_idle_seconds},
      {"queue.bootstrap_retention_seconds", c.queue.bootstrap_retention_seconds},
      {"queue.message_retention_seconds", c.queue.message_retention_seconds},
      {"limits.auth_max_ttl_seconds", l.auth_max_ttl_seconds},
      {"shutdown.grace_seconds", c.shutdown.grace_seconds},
  };
  for (const auto& [key, value] : seconds)
    if (Failure failure = at_most(key, value, kTimerMsMax / 1'000)) return failure;
  if (Failure failure = at_most("limits.max_heartbeat_interval_ms", l.max_heartbeat_interval_ms, kTimerMsMax / 128))
    return failure;
  if (Failure failure = at_most("limits.heartbeat_interval_ms", l.heartbeat_interval_ms, kTimerMsMax / 128)) return failure;
  if (c.queue.max_message_timeout_ms <= kTimerMsMax - l.max_output_buffer_timeout_ms) return std::nullopt;
  return "queue.max_message_timeout_ms plus limits.max_output_buffer_timeout_ms is too large for a timer";
}

Failure file_rules(const Config& c, const PathProbe* paths) {
  if (c.log_format != "text" && c.log_format != "json") return "log_format must be text or json";
  if (paths == nullptr) return std::nullopt;
  const auto& t = c.security.tls;
  if (t.present) {
    if (t.certificate_file.empty() || t.private_key_file.empty())
      return std::string("security.tls.") + (t.certificate_file.empty() ? "certificate_file" : "private_key_file") +
             " is not set, but [security.tls] or a RUSTQUEUE_SECURITY_TLS_* variable turns TLS on";
    if (!paths->exists(t.certificate_file)) return "security.tls.certificate_file does not exist";
    if (!paths->exists(t.private_key_file)) return "security.tls.private_key_file does not exist";
    const bool verify = t.effective_client_auth() == ClientAuth::require_verify;
    if (verify && (!t.client_ca_file || !paths->exists(*t.client_ca_file)))
      return "security.tls.client_ca_file does not exist, and client certificates are required";
  }
  const std::pair<const char*, const std::optional<std::string>*> tokens[] = {
      {"security.users_file", &c.security.users_file},
      {"security.admin_token_file", &c.security.admin_token_file},
      {"security.publish_token_file", &c.security.publish_token_file},
      {"security.registry_token_file", &c.security.registry_token_file},
      {"security.console_token_file", &c.security.console_token_file},
      {"security.kodo_cleanup_token_file", &c.security.kodo_cleanup_token_file},
  };
  for (const auto& [key, path] : tokens)
    if (*path && !paths->regular_file(**path)) return std::string(key) + " is not a regular file";
  return std::nullopt;
}

Failure last_rules(const Config& c) {
  if (Failure failure = origin_rule("security.http_origins", c.security.http_origins)) return failure;
  if (c.security.users_file && !c.security.auth_http_addresses.empty())
    return "security.users_file and security.auth_http_addresses exclude each other";
  if (c.network.https_address && !c.security.tls.present) return "network.https_address needs a certificate in [security.tls]";
  if (c.security.console_management_enabled && !c.security.console_token_file)
    return "security.console_management_enabled needs security.console_token_file";
  const std::uint64_t record = largest_record_bytes(c);
  const std::uint64_t most = c.storage.feature_level >= 2 ? kRecordBytesMax : kRecordBytesMaxLevel1;
  if (record <= most) return std::nullopt;
  return "the largest record of queue.max_message_bytes and limits.max_body_bytes is " + std::to_string(record) +
         " bytes, at storage.feature_level " + std::to_string(c.storage.feature_level) + " at most " + std::to_string(most);
}

}  // namespace

std::uint64_t publish_working_set(const Config& c) {
  return std::max(publish_working_bytes(c.limits.max_body_bytes, storage::kBatchMessagesMax),
                  publish_working_bytes(c.queue.max_message_bytes, 1));
}

std::optional<std::string> validate(const Config& config, const PathProbe* paths) {
  // One after the other: later rules compute with values that earlier ones have bounded.
  if (Failure failure = node_rules(config)) return failure;
  if (Failure failure = queue_rules(config)) return failure;
  if (Failure failure = budget_rules(config)) return failure;
  if (Failure failure = storage_rules(config)) return failure;
  if (Failure failure = positive_rules(config)) return failure;
  if (Failure failure = websocket_rules(config)) return failure;
  if (Failure failure = kodo_rules(config)) return failure;
  if (Failure failure = session_rules(config)) return failure;
  if (Failure failure = timer_rules(config)) return failure;
  if (Failure failure = file_rules(config, paths)) return failure;
  return last_rules(config);
}

}  // namespace rq::broker
