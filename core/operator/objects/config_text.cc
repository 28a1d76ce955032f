#include "core/operator/objects/config_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <map>
#include <vector>

#include "core/base/text.h"
#include "core/operator/objects/names.h"
#include "core/operator/objects/validation.h"

namespace rq::op {
namespace {

constexpr std::string_view kTokenFolder = "/run/secrets/rustqueue/", kTlsFolder = "/run/tls/rustqueue/";

class Toml {
 public:
  void section(std::string_view name) { out_ += fmt::format("{}[{}]\n", out_.empty() ? "" : "\n", name); }
  void comment(std::string_view text) { out_ += fmt::format("# {}\n", text); }
  void put(std::string_view key, std::int64_t value) { out_ += fmt::format("{} = {}\n", key, value); }
  void put(std::string_view key, bool value) { out_ += fmt::format("{} = {}\n", key, value); }
  void put(std::string_view key, std::string_view value) { out_ += fmt::format("{} = {}\n", key, toml_string(value)); }
  void put(std::string_view key, const char* value) { put(key, std::string_view(value)); }
  void put(std::string_view key, const std::vector<std::string>& values) {
    std::string list;
    for (const std::string& value : values) list += (list.empty() ? "" : ", ") + toml_string(value);
    out_ += fmt::format("{} = [{}]\n", key, list);
  }
  std::string take() { return std::move(out_); }

 private:
  // A basic string of TOML is written as one of JSON.
  static std::string toml_string(std::string_view text) {
    return boost::json::serialize(boost::json::string(text.data(), text.size()));
  }
  std::string out_;
};

void put_storage(Toml& out, const Spec& spec) {
  out.section("storage");
  out.put("data_path", "/data");
  out.put("feature_level", spec.feature_level);
  out.put("max_segment_bytes", (spec.message_bytes > 64 * kMiB ? 256 : 100) * kMiB);
  out.put("min_free_bytes", spec.min_free_bytes);
  out.put("disk_high_watermark_percent", spec.high_percent);
  out.put("disk_low_watermark_percent", spec.low_percent);
  out.put("protective_eviction_enabled", spec.evicts);
  out.put("disk_pressure_grace_seconds", spec.pressure_grace_seconds);
  out.put("maintenance_startup_delay_seconds", spec.startup_delay_seconds);
}

void put_queue(Toml& out, const Spec& spec) {
  out.section("queue");
  out.put("bootstrap_retention_seconds", spec.bootstrap_seconds);
  out.put("max_message_bytes", spec.message_bytes);
  out.put("max_topics", spec.topics);
  out.put("max_publish_workers", spec.workers);
  out.put("publish_worker_idle_seconds", spec.worker_idle_seconds);
  out.put("publish_ack_mode", spec.ack_mode);
  out.put("relaxed_sync_messages", spec.sync_messages);
  out.put("relaxed_sync_bytes", spec.sync_bytes);
  out.put("relaxed_sync_interval_ms", spec.sync_interval_ms);
}

void put_limits(Toml& out, const Spec& spec) {
  const bool large = spec.message_bytes > 64 * kMiB;
  out.section("limits");
  out.put("max_body_bytes", batch_bytes_of(spec));
  out.put("node_publish_inflight_bytes", publish_bytes_of(spec));
  out.put("connection_publish_inflight_bytes", (large ? 160 : 80) * kMiB);
  out.put("node_delivery_inflight_bytes", spec.node_delivery_bytes);
  out.put("connection_delivery_inflight_bytes", spec.connection_delivery_bytes);
  out.put("disconnect_on_retriable_publish_error", false);
  if (!spec.auth_addresses.empty() && spec.auth_timeout_ms != 5'000) out.put("auth_timeout_ms", spec.auth_timeout_ms);
}

void put_security(Toml& out, const Spec& spec, bool uses_publish_token) {
  out.section("security");
  for (const std::string_view who : {"admin", "registry", "console"})
    out.put(fmt::format("{}_token_file", who), fmt::format("{}{}-token", kTokenFolder, who));
  if (spec.kodo.enabled || uses_publish_token)
    out.put("publish_token_file", fmt::format("{}{}-token", kTokenFolder, spec.kodo.enabled ? "admin" : "publish"));
  out.put("console_management_enabled", spec.management);
  out.put("kodo_cleanup_enabled", false);
  if (!spec.auth_addresses.empty()) out.put("auth_http_addresses", spec.auth_addresses);
  if (!spec.users_secret.empty()) out.put("users_file", fmt::format("{}/{}", kUsersFolder, kUsersKey));
  if (spec.tls_secret.empty()) return;
  out.section("security.tls");
  out.put("certificate_file", fmt::format("{}tls.crt", kTlsFolder));
  out.put("private_key_file", fmt::format("{}tls.key", kTlsFolder));
  out.put("client_ca_file", fmt::format("{}ca.crt", kTlsFolder));
  out.put("require_client_certificate", false);
  out.put("required", spec.tls_required);
  if (spec.tls_client_auth != "none") out.put("client_auth", spec.tls_client_auth);
}

}  // namespace

std::map<std::string, std::string> config_values(std::string_view text) {
  std::map<std::string, std::string> out;
  std::string section;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.starts_with('[')) section = std::string(trimmed(line, "[] ")) + ".";
    if (const std::size_t equal = line.find(" = "); equal != line.npos && !line.starts_with('#'))
      out[section + std::string(line.substr(0, equal))] = line.substr(equal + 3);
  }
  return out;
}

std::string config_text(const Spec& spec, std::string_view secret, bool uses_publish_token) {
  Toml out;
  out.comment(fmt::format("Written by the operator. Tokens: Secret {}", secret));
  if (spec.websocket.enabled) {
    out.section("websocket");
    out.put("enabled", true);
    out.put("max_connections", spec.websocket.connections);
    out.put("max_connections_per_topic", spec.websocket.topic_connections);
    out.put("frame_inflight_bytes", spec.websocket.frame_bytes);
    out.put("allowed_origins", spec.websocket.origins);
  }
  put_storage(out, spec);
  put_queue(out, spec);
  put_limits(out, spec);
  out.section("metrics");
  out.put("detailed_queue_metrics", spec.detailed_metrics);
  out.put("max_detailed_series", spec.metric_series);
  put_security(out, spec, uses_publish_token);
  return out.take();
}

std::string changed_keys(std::string_view before, std::string_view after) {
  constexpr std::size_t kKeysMax = 5;
  const auto old = config_values(before), now = config_values(after);
  std::vector<std::string> keys;
  for (const auto& [key, value] : now)
    if (const auto at = old.find(key); at == old.end() || at->second != value) keys.push_back(key);
  for (const auto& [key, value] : old)
    if (!now.contains(key)) keys.push_back(key);
  const bool more = keys.size() > kKeysMax;
  if (more) keys.resize(kKeysMax);
  return fmt::format("{}{}", fmt::join(keys, ", "), more ? " and others" : "");
}

}  // namespace rq::op
