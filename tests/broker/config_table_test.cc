// Every key with its default and its variable, written down once more, against the code's table;
// and the example file against both.
#include <gtest/gtest.h>
#include <source_dir.h>

#include <algorithm>
#include <fstream>
#include <set>

#include "core/config/config_keys.h"
#include "core/config/level_choice.h"
#include "core/config/new_installation.h"

namespace rq::broker {
namespace {

struct Row {
  const char* key;
  const char* value;        // by default; "" for unset
  const char* environment;  // "" for none
};

// clang-format off
constexpr Row kRows[] = {
    {"log_format", "text", "RUSTQUEUE_LOG_FORMAT"},
    {"node.id", "1", "RUSTQUEUE_NODE_ID"},
    {"node.broadcast_address", "127.0.0.1", "RUSTQUEUE_BROADCAST_ADDRESS"},
    {"network.tcp_address", "127.0.0.1:4150", "RUSTQUEUE_TCP_ADDRESS"},
    {"network.http_address", "127.0.0.1:4151", "RUSTQUEUE_HTTP_ADDRESS"},
    {"network.kodo_http_address", "", "RUSTQUEUE_KODO_HTTP_ADDRESS"},
    {"network.advertised_tcp_port", "0", ""},
    {"network.advertised_http_port", "0", ""},
    {"network.snappy_enabled", "true", ""},
    {"network.deflate_enabled", "true", ""},
    {"network.max_deflate_level", "6", ""},
    {"websocket.enabled", "false", "RUSTQUEUE_WEBSOCKET_ENABLED"},
    {"websocket.max_connections", "1024", "RUSTQUEUE_WEBSOCKET_MAX_CONNECTIONS"},
    {"websocket.max_connections_per_topic", "256", "RUSTQUEUE_WEBSOCKET_MAX_CONNECTIONS_PER_TOPIC"},
    {"websocket.frame_inflight_bytes", "134217728", "RUSTQUEUE_WEBSOCKET_FRAME_INFLIGHT_BYTES"},
    {"websocket.allowed_origins", "[]", "RUSTQUEUE_WEBSOCKET_ALLOWED_ORIGINS"},
    {"storage.data_path", "data", "RUSTQUEUE_DATA_PATH"},
    {"storage.feature_level", "", "RUSTQUEUE_STORAGE_FEATURE_LEVEL"},
    {"storage.journal_bytes", "67108864", ""},
    {"storage.max_segment_bytes", "104857600", ""},
    {"storage.scrub_interval_seconds", "3600", ""},
    {"storage.scrub_bytes_per_second", "67108864", "RUSTQUEUE_SCRUB_BYTES_PER_SECOND"},
    {"storage.entry_cache_bytes", "67108864", ""},
    {"storage.message_index_cache_bytes", "67108864", "RUSTQUEUE_MESSAGE_INDEX_CACHE_BYTES"},
    {"storage.payload_read_workers", "0", ""},
    {"storage.payload_read_queue", "4096", ""},
    {"storage.maintenance_startup_delay_seconds", "30", "RUSTQUEUE_MAINTENANCE_STARTUP_DELAY_SECONDS"},
    {"storage.disk_high_watermark_percent", "85", "RUSTQUEUE_DISK_HIGH_WATERMARK_PERCENT"},
    {"storage.disk_low_watermark_percent", "75", "RUSTQUEUE_DISK_LOW_WATERMARK_PERCENT"},
    {"storage.min_free_bytes", "10737418240", "RUSTQUEUE_MIN_FREE_BYTES"},
    {"storage.protective_eviction_enabled", "false", "RUSTQUEUE_PROTECTIVE_EVICTION_ENABLED"},
    {"storage.disk_pressure_grace_seconds", "60", "RUSTQUEUE_DISK_PRESSURE_GRACE_SECONDS"},
    {"queue.max_message_bytes", "20971520", "RUSTQUEUE_MAX_MESSAGE_BYTES"},
    {"queue.message_timeout_ms", "60000", ""},
    {"queue.max_message_timeout_ms", "900000", ""},
    {"queue.max_defer_ms", "3600000", ""},
    {"queue.max_ack_gap", "65536", ""},
    {"queue.unsynced_finishes", "64", "RUSTQUEUE_UNSYNCED_FINISHES"},
    {"queue.max_finish_delay_ms", "1", ""},
    {"queue.max_topics", "10000", "RUSTQUEUE_MAX_TOPICS"},
    {"queue.max_publish_workers", "1024", "RUSTQUEUE_MAX_PUBLISH_WORKERS"},
    {"queue.publish_worker_idle_seconds", "60", "RUSTQUEUE_PUBLISH_WORKER_IDLE_SECONDS"},
    {"queue.publish_ack_mode", "durable", "RUSTQUEUE_PUBLISH_ACK_MODE"},
    {"queue.relaxed_sync_messages", "2500", "RUSTQUEUE_RELAXED_SYNC_MESSAGES"},
    {"queue.relaxed_sync_bytes", "8388608", "RUSTQUEUE_RELAXED_SYNC_BYTES"},
    {"queue.relaxed_sync_interval_ms", "10", "RUSTQUEUE_RELAXED_SYNC_INTERVAL_MS"},
    {"queue.bootstrap_retention_seconds", "90", "RUSTQUEUE_BOOTSTRAP_RETENTION_SECONDS"},
    {"queue.message_retention_seconds", "0", "RUSTQUEUE_MESSAGE_RETENTION_SECONDS"},
    {"queue.max_delivery_attempts", "16", "RUSTQUEUE_MAX_DELIVERY_ATTEMPTS"},
    {"queue.dead_letter_suffix", ".DLQ", "RUSTQUEUE_DEAD_LETTER_SUFFIX"},
    {"queue.topics_file", "", "RUSTQUEUE_TOPICS_FILE"},
    {"security.auth_http_addresses", "[]", ""},
    {"security.users_file", "", "RUSTQUEUE_USERS_FILE"},
    {"security.admin_token_file", "", ""},
    {"security.publish_token_file", "", ""},
    {"security.registry_token_file", "", ""},
    {"security.console_token_file", "", ""},
    {"security.kodo_cleanup_token_file", "", ""},
    {"security.open_bodies", "false", ""},
    {"security.console_management_enabled", "false", ""},
    {"security.console_dead_letters", "false", ""},
    {"security.console_errors", "false", ""},
    {"security.kodo_cleanup_enabled", "false", ""},
    {"security.tls.certificate_file", "", ""},
    {"security.tls.private_key_file", "", ""},
    {"security.tls.client_ca_file", "", ""},
    {"security.tls.require_client_certificate", "false", ""},
    {"security.tls.required", "false", ""},
    {"limits.max_body_bytes", "67108864", "RUSTQUEUE_MAX_BODY_BYTES"},
    {"limits.node_publish_inflight_bytes", "536870912", "RUSTQUEUE_NODE_PUBLISH_INFLIGHT_BYTES"},
    {"limits.connection_publish_inflight_bytes", "83886080", "RUSTQUEUE_CONNECTION_PUBLISH_INFLIGHT_BYTES"},
    {"limits.node_delivery_inflight_bytes", "536870912", "RUSTQUEUE_NODE_DELIVERY_INFLIGHT_BYTES"},
    {"limits.node_delivery_inflight_messages", "262144", "RUSTQUEUE_NODE_DELIVERY_INFLIGHT_MESSAGES"},
    {"limits.connection_delivery_inflight_bytes", "33554432", "RUSTQUEUE_CONNECTION_DELIVERY_INFLIGHT_BYTES"},
    {"limits.max_rdy_count", "2500", ""},
    {"limits.max_connections", "10000", ""},
    {"limits.client_handshake_timeout_ms", "5000", ""},
    {"limits.tcp_command_timeout_ms", "30000", "RUSTQUEUE_TCP_COMMAND_TIMEOUT_MS"},
    {"limits.heartbeat_interval_ms", "30000", ""},
    {"limits.max_heartbeat_interval_ms", "60000", ""},
    {"limits.output_buffer_size", "16384", ""},
    {"limits.max_output_buffer_size", "65536", ""},
    {"limits.output_buffer_timeout_ms", "250", ""},
    {"limits.min_output_buffer_timeout_ms", "25", ""},
    {"limits.max_output_buffer_timeout_ms", "30000", ""},
    {"limits.auth_response_bytes", "1048576", ""},
    {"limits.auth_timeout_ms", "5000", ""},
    {"limits.auth_max_ttl_seconds", "3600", ""},
    {"limits.auth_cache_max_entries", "10000", ""},
    {"limits.auth_memory_bytes", "268435456", ""},
    {"limits.http_body_timeout_ms", "30000", "RUSTQUEUE_HTTP_BODY_TIMEOUT_MS"},
    {"limits.disconnect_on_retriable_publish_error", "false", "RUSTQUEUE_DISCONNECT_ON_RETRIABLE_PUBLISH_ERROR"},
    {"metrics.detailed_queue_metrics", "false", "RUSTQUEUE_DETAILED_QUEUE_METRICS"},
    {"metrics.max_detailed_series", "1000", "RUSTQUEUE_MAX_DETAILED_METRIC_SERIES"},
    {"shutdown.grace_seconds", "30", ""},
    // unknown to older readers of the file
    {"node.discovery_urls", "[]", "RUSTQUEUE_BROKER_DISCOVERY_URLS"},
    {"network.nsqlookupd_tcp_addresses", "[]", "RUSTQUEUE_NSQLOOKUPD_TCP_ADDRESSES"},
    {"network.io_threads", "0", "RUSTQUEUE_IO_THREADS"},
    {"storage.barrier", "auto", ""},
    {"storage.nsqd_data_path", "", "RUSTQUEUE_NSQD_DATA_PATH"},
    {"queue.ephemeral_queue_messages", "10000", ""},
    {"queue.ephemeral_channels_consume", "false", "RUSTQUEUE_EPHEMERAL_CHANNELS_CONSUME"},
    {"queue.bootstrap_window_yields", "false", "RUSTQUEUE_BOOTSTRAP_WINDOW_YIELDS"},
    {"queue.http_consumers", "true", ""},
    {"security.http_origins", "[]", ""},
    {"storage.max_reserve_bytes", "83886080", ""},
    {"security.tls.min_version", "tls1.2", ""},
    {"security.tls.client_auth", "none", ""},
    {"limits.max_http_connections", "1024", ""},
    {"limits.max_channel_consumers", "0", ""},
    {"limits.node_ephemeral_bytes", "67108864", ""},
    {"limits.node_gap_bytes", "268435456", ""},
    {"limits.node_unique_bytes", "268435456", ""},
    {"node.hostname", "", ""},
    {"network.https_address", "", ""},
    {"security.tls.required_for_http", "false", ""},
    {"limits.close_after_publish_error", "false", ""},
    {"limits.independent", "false", ""},
    {"metrics.latency_quantiles", "[]", ""},
    {"metrics.latency_window_ms", "600000", ""},
    {"metrics.statsd_address", "", ""},
    {"metrics.statsd_prefix", "nsq.%s", ""},
    {"metrics.statsd_interval_ms", "60000", ""},
    {"metrics.statsd_packet_bytes", "508", ""},
    {"metrics.statsd_exclude_ephemeral", "false", ""},
    {"metrics.statsd_memory", "true", ""},
};
// clang-format on

TEST(ConfigTable, HoldsEveryKeyWithItsDefaultAndItsVariable) {
  Config for_new_data;
  choose_level(for_new_data, {}, std::nullopt);
  choose_installation_defaults(for_new_data, false);
  std::set<std::string_view> expected;
  for (const Row& row : kRows) {
    const ConfigKey* key = find_config_key(row.key);
    ASSERT_NE(key, nullptr) << row.key;
    EXPECT_EQ(key->environment, row.environment) << row.key;
    // The level is listed as unset, because existing data keeps its own.
    EXPECT_EQ(config_value_text(for_new_data, row.key), key->name == "storage.feature_level" ? "4" : row.value) << row.key;
    expected.insert(row.key);
  }
  for (const std::string_view key : config_keys()) EXPECT_TRUE(expected.contains(key)) << key;
}

// One "key = value" of the example file, in comments or not.
struct Shown {
  std::string value;
  std::string comment;  // the comment lines above it
  bool active = true;
};

bool is_key_character(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.'; }

// By dotted name. A line of prose in a comment is no key: it has no "word = ".
std::map<std::string, Shown> read_example() {
  std::ifstream file(RQ_SOURCE_DIR "/rustqueued.example.toml");
  EXPECT_TRUE(file.is_open());
  std::map<std::string, Shown> shown;
  std::string line, section, comment;
  while (std::getline(file, line)) {
    const bool commented = line.starts_with("# ");
    const std::string text = commented ? line.substr(2) : line;
    if (text.starts_with("[")) {
      section = text.substr(1, text.find(']') - 1) + ".";
      continue;
    }
    std::size_t end = 0;
    while (end < text.size() && is_key_character(text[end])) ++end;
    if (end == 0 || text.substr(end, 3) != " = ") {
      comment = commented ? comment + text + " " : "";
      continue;
    }
    const std::string key = section + text.substr(0, end);
    EXPECT_FALSE(shown.contains(key)) << key << " is listed twice";
    std::string value = text.substr(end + 3);
    if (value.size() > 1 && value.front() == '"') value = value.substr(1, value.size() - 2);
    shown[key] = {value, comment, !commented};
  }
  return shown;
}

TEST(ConfigExample, ShowsEveryKeyOnceWithItsVariableAndItsDefault) {
  // People install this file, so only the data directory, which is the image's volume, may differ from the defaults. Keys that
  // are unset by default show a value to copy.
  const std::map<std::string, Shown> shown = read_example();
  for (const Row& row : kRows) {
    const auto found = shown.find(row.key);
    ASSERT_NE(found, shown.end()) << row.key;
    const Shown& example = found->second;
    if (*row.environment != 0) {
      EXPECT_NE(example.comment.find(row.environment), std::string::npos) << row.key << " without " << row.environment;
    }
    if (std::string_view(row.key) == "storage.data_path") {
      const std::size_t at = example.comment.find("built-in default ");
      EXPECT_NE(example.comment.find(row.value, std::min(at, example.comment.size())), std::string::npos) << row.key;
    } else if (*row.value != 0) {
      EXPECT_EQ(example.value, row.value) << row.key;
    } else {
      EXPECT_FALSE(example.active) << row.key << " is unset by default";
    }
  }
  for (const auto& [key, example] : shown) EXPECT_NE(find_config_key(key), nullptr) << key;
}

// The package and Compose run with this file, so a key that it sets would keep its value when the default changes.
TEST(ConfigExample, SetsNothingButTheDataDirectory) {
  for (const auto& [key, example] : read_example()) EXPECT_EQ(example.active, key == "storage.data_path") << key;
}

}  // namespace
}  // namespace rq::broker
