// What must hold of a configuration: each rule broken alone, at both bounds.
#include <gtest/gtest.h>

#include "core/config/config.h"

namespace rq::broker {
namespace {

using Values = std::vector<std::pair<std::string, std::uint64_t>>;
constexpr std::uint64_t kI64 = 9'223'372'036'854'775'807ull;
constexpr std::uint64_t kSemaphore = 2'305'843'009'213'693'951ull;

// Integers go in through the environment-free file form where they fit, else directly.
Config with(const Values& values) {
  ConfigFile file;
  Config config;
  for (const auto& [key, value] : values)
    if (value <= kI64) file.emplace_back(key, static_cast<std::int64_t>(value));
  auto loaded = load_config(file, {});
  EXPECT_TRUE(loaded.has_value()) << loaded.error();
  config = loaded.value_or(Config{});
  for (const auto& [key, value] : values) {
    if (value <= kI64) continue;
    if (key == "queue.max_message_timeout_ms") config.queue.max_message_timeout_ms = value;
    if (key == "queue.max_defer_ms") config.queue.max_defer_ms = value;
    if (key == "limits.max_heartbeat_interval_ms") config.limits.max_heartbeat_interval_ms = value;
    if (key == "limits.max_output_buffer_size") config.limits.max_output_buffer_size = value;
    if (key == "limits.max_output_buffer_timeout_ms") config.limits.max_output_buffer_timeout_ms = value;
  }
  return config;
}

struct Case {
  const char* failure;
  Values good;  // the bound itself
  Values bad;   // one beyond it
};

const std::vector<Case>& cases() {
  static const std::vector<Case> kCases = {
      {"node.id must be at least 1, is 0", {{"node.id", 1}}, {{"node.id", 0}}},
      {"node.id must be at most 65535, is 65536", {{"node.id", 65'535}}, {{"node.id", 65'536}}},
      {"queue.max_message_bytes must be at least 1, is 0", {{"queue.max_message_bytes", 1}}, {{"queue.max_message_bytes", 0}}},
      {"queue.max_message_bytes (1001) must be at most limits.max_body_bytes (1000)",
       {{"queue.max_message_bytes", 1'000}, {"limits.max_body_bytes", 1'000}},
       {{"queue.max_message_bytes", 1'001}, {"limits.max_body_bytes", 1'000}}},
      {"queue.max_message_bytes must be at most 104857600, is 104857601", {}, {{"queue.max_message_bytes", 104'857'601}}},
      {"queue.bootstrap_retention_seconds must be at least 1, is 0",
       {{"queue.bootstrap_retention_seconds", 1}},
       {{"queue.bootstrap_retention_seconds", 0}}},
      {"queue.message_timeout_ms must be at least 1, is 0", {{"queue.message_timeout_ms", 1}}, {{"queue.message_timeout_ms", 0}}},
      {"queue.message_timeout_ms (900001) must be at most queue.max_message_timeout_ms (900000)",
       {{"queue.message_timeout_ms", 900'000}},
       {{"queue.message_timeout_ms", 900'001}}},
      {"queue.max_message_timeout_ms must be at least 1000, is 999",
       {{"queue.max_message_timeout_ms", 1'000}, {"queue.message_timeout_ms", 1'000}},
       {{"queue.max_message_timeout_ms", 999}, {"queue.message_timeout_ms", 999}}},
      {"queue.max_message_timeout_ms must be at most 9223372036854775807, is 9223372036854775808",
       {},
       {{"queue.max_message_timeout_ms", kI64 + 1}}},
      {"queue.max_defer_ms must be at most 9223372036854775807, is 9223372036854775808",
       {{"queue.max_defer_ms", 0}},
       {{"queue.max_defer_ms", kI64 + 1}}},
      {"queue.max_ack_gap must be at least 1, is 0", {{"queue.max_ack_gap", 1}}, {{"queue.max_ack_gap", 0}}},
      {"queue.max_topics must be at least 1, is 0", {{"queue.max_topics", 1}}, {{"queue.max_topics", 0}}},
      {"queue.max_publish_workers must be at least 1, is 0",
       {{"queue.max_publish_workers", 1}},
       {{"queue.max_publish_workers", 0}}},
      {"queue.publish_worker_idle_seconds must be at least 1, is 0",
       {{"queue.publish_worker_idle_seconds", 1}},
       {{"queue.publish_worker_idle_seconds", 0}}},
      {"queue.ephemeral_queue_messages must be at least 1, is 0",
       {{"queue.ephemeral_queue_messages", 1}},
       {{"queue.ephemeral_queue_messages", 0}}},
      {"limits.max_body_bytes must be at most 134217728, is 134217729",
       {},
       {{"queue.max_message_bytes", 1}, {"limits.max_body_bytes", 134'217'729}}},
      {"limits.connection_publish_inflight_bytes must be at least 75497524, is 75497523",
       {{"limits.connection_publish_inflight_bytes", 75'497'524}},
       {{"limits.connection_publish_inflight_bytes", 75'497'523}}},
      {"limits.connection_publish_inflight_bytes (83886080) must be at most limits.node_publish_inflight_bytes (83886079)",
       {{"limits.node_publish_inflight_bytes", 83'886'080}},
       {{"limits.node_publish_inflight_bytes", 83'886'079}}},
      {"limits.node_publish_inflight_bytes must be at most 17592186040320, is 17592186040321",
       {{"limits.node_publish_inflight_bytes", 17'592'186'040'320}},
       {{"limits.node_publish_inflight_bytes", 17'592'186'040'321}}},
      {"limits.auth_memory_bytes must be at most 17592186040320, is 17592186040321",
       {{"limits.auth_memory_bytes", 17'592'186'040'320}},
       {{"limits.auth_memory_bytes", 17'592'186'040'321}}},
      {"limits.auth_response_bytes (67108865) must be at most a quarter of limits.auth_memory_bytes (67108864)",
       {{"limits.auth_response_bytes", 67'108'864}},
       {{"limits.auth_response_bytes", 67'108'865}}},
      {"limits.connection_delivery_inflight_bytes must be at least 20971520, is 20971519",
       {{"limits.connection_delivery_inflight_bytes", 20'971'520}},
       {{"limits.connection_delivery_inflight_bytes", 20'971'519}}},
      {"limits.connection_delivery_inflight_bytes (33554432) must be at most half of limits.node_delivery_inflight_bytes "
       "(33554431)",
       {{"limits.node_delivery_inflight_bytes", 67'108'864}},
       {{"limits.node_delivery_inflight_bytes", 67'108'863}}},
      {"limits.node_delivery_inflight_bytes must be at most 4294967295, is 4294967296",
       {{"limits.node_delivery_inflight_bytes", 4'294'967'295}},
       {{"limits.node_delivery_inflight_bytes", 4'294'967'296}}},
      {"limits.connection_delivery_inflight_bytes must be at least 104857600, is 104857599",
       {{"storage.feature_level", 2}, {"limits.connection_delivery_inflight_bytes", 104'857'600}},
       {{"storage.feature_level", 2}, {"limits.connection_delivery_inflight_bytes", 104'857'599}}},
      {"storage.entry_cache_bytes must be at least 1, is 0",
       {{"storage.entry_cache_bytes", 1}},
       {{"storage.entry_cache_bytes", 0}}},
      {"storage.message_index_cache_bytes must be at least 65536, is 65535",
       {{"storage.message_index_cache_bytes", 65'536}},
       {{"storage.message_index_cache_bytes", 65'535}}},
      {"storage.max_segment_bytes must be at least 67108928, is 67108927",
       {{"storage.max_segment_bytes", 67'108'928}},
       {{"storage.max_segment_bytes", 67'108'927}}},
      {"storage.feature_level must be at least 1, is 0", {{"storage.feature_level", 1}}, {{"storage.feature_level", 0}}},
      {"storage.feature_level must be at most 4, is 5",
       {{"storage.feature_level", 4}},
       {{"storage.feature_level", 5}, {"limits.connection_delivery_inflight_bytes", 104'857'600}}},
      {"storage.scrub_interval_seconds must be at least 1, is 0",
       {{"storage.scrub_interval_seconds", 1}},
       {{"storage.scrub_interval_seconds", 0}}},
      {"storage.scrub_bytes_per_second must be at least 1, is 0",
       {{"storage.scrub_bytes_per_second", 1}},
       {{"storage.scrub_bytes_per_second", 0}}},
      {"storage.payload_read_queue must be at least 1, is 0",
       {{"storage.payload_read_queue", 1}},
       {{"storage.payload_read_queue", 0}}},
      {"storage.disk_high_watermark_percent must be at most 100, is 101",
       {{"storage.disk_high_watermark_percent", 100}},
       {{"storage.disk_high_watermark_percent", 101}}},
      {"storage.disk_low_watermark_percent must be below storage.disk_high_watermark_percent",
       {{"storage.disk_low_watermark_percent", 84}},
       {{"storage.disk_low_watermark_percent", 85}}},
      {"limits.client_handshake_timeout_ms must be at least 1, is 0",
       {{"limits.client_handshake_timeout_ms", 1}},
       {{"limits.client_handshake_timeout_ms", 0}}},
      {"limits.tcp_command_timeout_ms must be at least 1, is 0",
       {{"limits.tcp_command_timeout_ms", 1}},
       {{"limits.tcp_command_timeout_ms", 0}}},
      {"limits.auth_timeout_ms must be at least 1, is 0", {{"limits.auth_timeout_ms", 1}}, {{"limits.auth_timeout_ms", 0}}},
      {"limits.http_body_timeout_ms must be at least 1, is 0",
       {{"limits.http_body_timeout_ms", 1}},
       {{"limits.http_body_timeout_ms", 0}}},
      {"limits.auth_max_ttl_seconds must be at least 1, is 0",
       {{"limits.auth_max_ttl_seconds", 1}},
       {{"limits.auth_max_ttl_seconds", 0}}},
      {"limits.auth_cache_max_entries must be at least 1, is 0",
       {{"limits.auth_cache_max_entries", 1}},
       {{"limits.auth_cache_max_entries", 0}}},
      {"limits.auth_memory_bytes must be at least 1, is 0",
       {},
       {{"limits.auth_memory_bytes", 0}, {"limits.auth_response_bytes", 0}}},
      {"limits.auth_response_bytes must be at least 1, is 0",
       {{"limits.auth_response_bytes", 1}},
       {{"limits.auth_response_bytes", 0}}},
      {"limits.max_connections must be at least 1, is 0", {{"limits.max_connections", 1}}, {{"limits.max_connections", 0}}},
      {"limits.max_http_connections must be at least 1, is 0",
       {{"limits.max_http_connections", 1}},
       {{"limits.max_http_connections", 0}}},
      {"limits.max_rdy_count must be at least 1, is 0", {{"limits.max_rdy_count", 1}}, {{"limits.max_rdy_count", 0}}},
      {"limits.node_gap_bytes must be at least 1, is 0", {{"limits.node_gap_bytes", 1}}, {{"limits.node_gap_bytes", 0}}},
      {"limits.node_unique_bytes must be at least 1, is 0", {{"limits.node_unique_bytes", 1}}, {{"limits.node_unique_bytes", 0}}},
      {"limits.node_ephemeral_bytes must be at least 1, is 0",
       {{"limits.node_ephemeral_bytes", 1}},
       {{"limits.node_ephemeral_bytes", 0}}},
      {"shutdown.grace_seconds must be at least 1, is 0", {{"shutdown.grace_seconds", 1}}, {{"shutdown.grace_seconds", 0}}},
      {"metrics.max_detailed_series must be at least 1, is 0",
       {{"metrics.max_detailed_series", 1}},
       {{"metrics.max_detailed_series", 0}}},
      {"network.max_deflate_level must be at least 1, is 0",
       {{"network.max_deflate_level", 1}},
       {{"network.max_deflate_level", 0}}},
      {"network.max_deflate_level must be at most 9, is 10",
       {{"network.max_deflate_level", 9}},
       {{"network.max_deflate_level", 10}}},
      {"network.io_threads must be at most 64, is 65", {{"network.io_threads", 64}}, {{"network.io_threads", 65}}},
      {"websocket.max_connections must be at most 2305843009213693951, is 2305843009213693952",
       {{"websocket.max_connections", kSemaphore}},
       {{"websocket.max_connections", kSemaphore + 1}}},
      {"websocket.max_connections must be at least 1, is 0", {}, {{"websocket.max_connections", 0}}},
      {"websocket.max_connections_per_topic must be at least 1, is 0",
       {{"websocket.max_connections_per_topic", 1}},
       {{"websocket.max_connections_per_topic", 0}}},
      {"websocket.max_connections_per_topic (1025) must be at most websocket.max_connections (1024)",
       {{"websocket.max_connections_per_topic", 1'024}},
       {{"websocket.max_connections_per_topic", 1'025}}},
      {"websocket.frame_inflight_bytes must be at least 20971544, is 20971543",
       {{"websocket.frame_inflight_bytes", 20'971'544}},
       {{"websocket.frame_inflight_bytes", 20'971'543}}},
      {"websocket.frame_inflight_bytes must be at most 4294967295, is 4294967296",
       {{"websocket.frame_inflight_bytes", 4'294'967'295}},
       {{"websocket.frame_inflight_bytes", 4'294'967'296}}},
      {"limits.heartbeat_interval_ms must be at least 1000, is 999",
       {{"limits.heartbeat_interval_ms", 1'000}},
       {{"limits.heartbeat_interval_ms", 999}}},
      {"limits.heartbeat_interval_ms (60001) must be at most limits.max_heartbeat_interval_ms (60000)",
       {{"limits.heartbeat_interval_ms", 60'000}},
       {{"limits.heartbeat_interval_ms", 60'001}}},
      {"limits.max_heartbeat_interval_ms must be at most 9223372036854775807, is 9223372036854775808",
       {},
       {{"limits.max_heartbeat_interval_ms", kI64 + 1}}},
      {"limits.output_buffer_size must be at least 64, is 63",
       {{"limits.output_buffer_size", 64}},
       {{"limits.output_buffer_size", 63}}},
      {"limits.output_buffer_size (65537) must be at most limits.max_output_buffer_size (65536)",
       {{"limits.output_buffer_size", 65'536}},
       {{"limits.output_buffer_size", 65'537}}},
      {"limits.max_output_buffer_size must be at most 9223372036854775807, is 9223372036854775808",
       {{"limits.max_output_buffer_size", kI64}},
       {{"limits.max_output_buffer_size", kI64 + 1}}},
      {"limits.min_output_buffer_timeout_ms must be at least 1, is 0",
       {{"limits.min_output_buffer_timeout_ms", 1}},
       {{"limits.min_output_buffer_timeout_ms", 0}}},
      {"limits.min_output_buffer_timeout_ms (25) must be at most limits.output_buffer_timeout_ms (24)",
       {{"limits.output_buffer_timeout_ms", 25}},
       {{"limits.output_buffer_timeout_ms", 24}}},
      {"limits.output_buffer_timeout_ms (30001) must be at most limits.max_output_buffer_timeout_ms (30000)",
       {{"limits.output_buffer_timeout_ms", 30'000}},
       {{"limits.output_buffer_timeout_ms", 30'001}}},
      {"limits.max_output_buffer_timeout_ms must be at most 9223372036854775807, is 9223372036854775808",
       {},
       {{"limits.max_output_buffer_timeout_ms", kI64 + 1}}},
      {"limits.max_connections must be at most 2305843009213693951, is 2305843009213693952",
       {{"limits.max_connections", kSemaphore}},
       {{"limits.max_connections", kSemaphore + 1}}},
      {"limits.node_delivery_inflight_messages must be at least 1, is 0",
       {{"limits.node_delivery_inflight_messages", 1}},
       {{"limits.node_delivery_inflight_messages", 0}}},
      {"limits.node_delivery_inflight_messages must be at most 2305843009213693951, is 2305843009213693952",
       {{"limits.node_delivery_inflight_messages", kSemaphore}},
       {{"limits.node_delivery_inflight_messages", kSemaphore + 1}}},
      {"shutdown.grace_seconds must be at most 4611686018, is 4611686019",
       {{"shutdown.grace_seconds", 4'611'686'018}},
       {{"shutdown.grace_seconds", 4'611'686'019}}},
      {"limits.http_body_timeout_ms must be at most 4611686018427, is 4611686018428",
       {{"limits.http_body_timeout_ms", 4'611'686'018'427}},
       {{"limits.http_body_timeout_ms", 4'611'686'018'428}}},
      {"limits.max_heartbeat_interval_ms must be at most 36028797018, is 36028797019",
       {{"limits.max_heartbeat_interval_ms", 36'028'797'018}},
       {{"limits.max_heartbeat_interval_ms", 36'028'797'019}}},
      {"queue.max_message_timeout_ms plus limits.max_output_buffer_timeout_ms is too large for a timer",
       {{"queue.max_message_timeout_ms", 4'611'685'988'427}},
       {{"queue.max_message_timeout_ms", 4'611'685'988'428}}},
      {"storage.maintenance_startup_delay_seconds must be at most 4611686018, is 4611686019",
       {{"storage.maintenance_startup_delay_seconds", 0}},
       {{"storage.maintenance_startup_delay_seconds", 4'611'686'019}}},
  };
  return kCases;
}

TEST(ConfigValidate, B_04_EachRuleViolatedAloneNamesItsKeyAtBothBounds) {
  for (const Case& c : cases()) {
    EXPECT_EQ(validate(with(c.good)), std::nullopt) << c.failure;
    EXPECT_EQ(validate(with(c.bad)), c.failure);
  }
}

TEST(ConfigValidate, B_04_TextRulesNameTheirKeys) {
  Config c;
  c.node.broadcast_address = " \t";
  EXPECT_EQ(validate(c), "node.broadcast_address must not be blank");
  for (const char* suffix : {"", "12345678901234567", ".D/Q", "\xC3\xA4", "#e"}) {
    c = {};
    c.queue.dead_letter_suffix = suffix;
    EXPECT_EQ(validate(c), "queue.dead_letter_suffix must be 1 to 16 bytes of A-Za-z0-9._-") << suffix;
  }
  for (const char* suffix : {"x", "1234567890123456", ".DLQ", "_-"}) {
    c = {};
    c.queue.dead_letter_suffix = suffix;
    EXPECT_EQ(validate(c), std::nullopt) << suffix;
  }
  c = {};
  c.security.kodo_cleanup_enabled = true;
  EXPECT_EQ(validate(c), "security.kodo_cleanup_enabled must be false");
  c = {};
  c.network.kodo_http_address = "0.0.0.0:4152";
  EXPECT_EQ(validate(c), "network.kodo_http_address must stay unset");
  c = {};
  c.log_format = "xml";
  EXPECT_EQ(validate(c), "log_format must be text or json");
  c.log_format = "json";
  EXPECT_EQ(validate(c), std::nullopt);
  c = {};
  c.security.console_management_enabled = true;
  EXPECT_EQ(validate(c), "security.console_management_enabled needs security.console_token_file");
}

TEST(ConfigValidate, B_04_RelaxedModesNeedTheirBounds) {
  for (auto mode : {queue::AckMode::write_ack, queue::AckMode::nsq_relaxed}) {
    Config c;
    c.queue.relaxed_sync_messages = 0;
    EXPECT_EQ(validate(c), std::nullopt);
    c.queue.publish_ack_mode = mode;
    EXPECT_EQ(validate(c), "queue.relaxed_sync_messages must be at least 1, is 0");
    c.queue.relaxed_sync_messages = 1;
    c.queue.relaxed_sync_bytes = 4'095;
    EXPECT_EQ(validate(c), "queue.relaxed_sync_bytes must be at least 4096, is 4095");
    c.queue.relaxed_sync_bytes = 4'096;
    c.queue.relaxed_sync_interval_ms = 0;
    EXPECT_EQ(validate(c), "queue.relaxed_sync_interval_ms must be at least 1, is 0");
    c.queue.relaxed_sync_interval_ms = 1;
    EXPECT_EQ(validate(c), std::nullopt);
  }
}

struct Files final : PathProbe {
  bool exists(const std::string& path) const override { return path == "file" || path == "directory"; }
  bool regular_file(const std::string& path) const override { return path == "file"; }
};

TEST(ConfigValidate, B_04_FilesMustExist) {
  Files files;
  Config c;
  c.security.tls.present = true;
  c.security.tls.private_key_file = "file";
  EXPECT_TRUE(validate(c, &files).value_or("").starts_with("security.tls.certificate_file is not set"));
  c.security.tls.certificate_file = "none";
  EXPECT_EQ(validate(c, &files), "security.tls.certificate_file does not exist");
  c.security.tls.certificate_file = "file";
  c.security.tls.private_key_file = "none";
  EXPECT_EQ(validate(c, &files), "security.tls.private_key_file does not exist");
  c.security.tls.private_key_file = "file";
  c.security.tls.client_ca_file = "none";
  EXPECT_EQ(validate(c, &files), std::nullopt);
  c.security.tls.require_client_certificate = true;
  EXPECT_EQ(validate(c, &files), "security.tls.client_ca_file does not exist, and client certificates are required");
  c.security.tls.client_ca_file = "file";
  EXPECT_EQ(validate(c, &files), std::nullopt);
  using Security = Config::Security;
  const std::pair<std::string, std::optional<std::string> Security::*> tokens[] = {
      {"security.admin_token_file", &Security::admin_token_file},
      {"security.publish_token_file", &Security::publish_token_file},
      {"security.registry_token_file", &Security::registry_token_file},
      {"security.console_token_file", &Security::console_token_file},
      {"security.kodo_cleanup_token_file", &Security::kodo_cleanup_token_file},
  };
  for (const auto& [key, member] : tokens) {
    Config t;
    t.security.*member = "directory";
    EXPECT_EQ(validate(t, &files), key + " is not a regular file");
    t.security.*member = "file";
    EXPECT_EQ(validate(t, &files), std::nullopt);
  }
}

TEST(ConfigValidate, B_07_OriginsAreSchemeAndAuthorityFeedEnabledOrNot) {
  for (bool enabled : {false, true}) {
    for (const char* origin :
         {"*", "https://a/", "https://a?b", "a.example", "https://", "http://*.a", "ftp://a", "https://a#b"}) {
      Config c;
      c.websocket.enabled = enabled;
      c.websocket.allowed_origins = {"https://ok.example:8443", origin};
      EXPECT_EQ(validate(c), "websocket.allowed_origins: \"" + std::string(origin) +
                                 "\" is not an origin: use http:// or https:// and a host, with no path");
    }
  }
  Config c;
  c.websocket.allowed_origins = {"http://a", "https://a:1"};
  EXPECT_EQ(validate(c), std::nullopt);
}

TEST(ConfigValidate, B_08_TheLargeProfileNeedsFeatureLevel2) {
  Values large = {{"storage.max_segment_bytes", 268'435'456},
                  {"queue.max_message_bytes", 104'857'600},
                  {"limits.max_body_bytes", 134'217'728},
                  {"limits.connection_publish_inflight_bytes", 167'772'160},
                  {"limits.node_publish_inflight_bytes", 1'073'741'824},
                  {"limits.connection_delivery_inflight_bytes", 134'217'728},
                  {"limits.node_delivery_inflight_bytes", 1'073'741'824},
                  {"storage.feature_level", 1}};
  EXPECT_EQ(validate(with(large)),
            "the largest record of queue.max_message_bytes and limits.max_body_bytes is 135266304 bytes, at "
            "storage.feature_level 1 at most 75497472");
  large.back().second = 2;
  EXPECT_EQ(validate(with(large)), std::nullopt);
}

}  // namespace
}  // namespace rq::broker
