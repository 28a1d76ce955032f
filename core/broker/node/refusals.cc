#include "core/broker/node/refusals.h"

#include <fmt/format.h>

#include "core/nsq/rejections.h"

namespace rq::broker {
namespace {

struct RefusalKey {
  std::string_view code, words, key;  // An error has the code at its start, and the words anywhere.
};

constexpr RefusalKey kRefusalKeys[] = {
    {"E_THROTTLED", "publish budget", "limits.node_publish_inflight_bytes"},
    {"E_THROTTLED", nsq::kTopicFull, "max_backlog_bytes"},
    {"E_", "all publish workers are busy", "queue.max_publish_workers"},
    {"E_", "queue.max_topics", "queue.max_topics"},
    {"E_BAD_MESSAGE", "message too big", "queue.max_message_bytes"},
    {"MSG_TOO_BIG", "", "queue.max_message_bytes"},
    {"E_BAD_BODY MPUB body too big", "", "limits.max_body_bytes"},
    {R"(BODY_TOO_BIG"})", "", "limits.max_body_bytes"},  // With a detail, it is about a limit of the format.
    {"E_INVALID DPUB timeout", "", "queue.max_defer_ms,max_defer_seconds"},
    {"E_INVALID RDY count", "", "limits.max_rdy_count"},
    {"E_THROTTLED", "limits.max_rdy_count", "limits.max_rdy_count"},
    {"E_THROTTLED", "limits.max_connections", "limits.max_connections"},
    {"E_THROTTLED", "limits.max_channel_consumers", "limits.max_channel_consumers"},
    {"E_BAD_ARGUMENT", "queue.max_message_timeout_ms", "queue.max_message_timeout_ms,max_lease_seconds"},
    {"E_SUB_FAILED", "exceeds limit of", "limits.max_channel_consumers"},
    {"E_BAD_BODY IDENTIFY heartbeat interval", "", "limits.max_heartbeat_interval_ms"},
    {"E_BAD_BODY IDENTIFY output buffer timeout", "", "limits.min_output_buffer_timeout_ms,limits.max_output_buffer_timeout_ms"},
    {"E_BAD_BODY IDENTIFY output buffer size", "", "limits.max_output_buffer_size"},
    {"E_BAD_BODY IDENTIFY msg timeout", "", "queue.max_message_timeout_ms"},
    {"E_INVALID", " timed out", "limits.tcp_command_timeout_ms"},
    {"E_BODY_TIMEOUT", "", "limits.http_body_timeout_ms"},
    {"E_INVALID cannot", "(TLS required)", "security.tls.required"},
    {"TLS_REQUIRED", "", "security.tls.required_for_http"},
    {"E_AUTH_FIRST", "", "security.auth_http_addresses,security.users_file"},
    {"E_AUTH_DISABLED", "", "security.auth_http_addresses,security.users_file"},
    {"E_WS_ORIGIN", "", "websocket.allowed_origins"},
    {"E_WS_CAPACITY", "", "websocket.max_connections,websocket.max_connections_per_topic"},
};

// The code of an HTTP error is the value of its first member.
std::string_view from_code(std::string_view error) {
  constexpr std::string_view kMember = R"({"message":)";
  if (!error.starts_with(kMember)) return error;
  const std::size_t quote = error.find('"', kMember.size());
  return quote == std::string_view::npos ? "" : error.substr(quote + 1);
}

}  // namespace

std::string_view key_behind(std::string_view error, const Gates& gates) {
  error = from_code(error);
  const auto is = [&](std::string_view code, std::string_view words) {
    return error.starts_with(code) && error.find(words) != std::string_view::npos;
  };
  if (is("E_THROTTLED", "disk pressure")) return gates.disk_key;
  for (const RefusalKey& row : kRefusalKeys)
    if (is(row.code, row.words)) return row.key;
  return {};
}

void log_refusal(io::Host& host, std::string_view key) {
  if (!key.empty()) host.log.log(io::Level::warn, "refused_by_setting", fmt::format("key={}", key));
}

access::Cause cause_of(queue::Code code) {
  using queue::Code;
  const bool covered =
      code == Code::exiting || code == Code::topic_full || code == Code::storage || code == Code::management_unavailable;
  return covered ? access::Cause::covered : access::Cause::other;
}

void record_failure(access::Watch& watch, const access::Request& request, access::Cause cause, std::string_view error,
                    const Gates& gates, Instant now) {
  const std::string_view key = key_behind(error, gates);
  if (key.empty() || error.find(key) != std::string_view::npos) return watch.requests().failed(request, error, cause, now);
  watch.requests().failed(request, fmt::format("{} ({})", error, key), cause, now);
}

http::Response disk_pressure_response(const Gates& gates) {
  std::string_view cause = gates.disk_key.empty() ? "the volume does not report its usage" : gates.disk_key;
  if (gates.disk_starved) cause = "a write waits for space: check the volume's inodes and quotas";
  return http::error_response(429, "E_THROTTLED", fmt::format("disk pressure ({})", cause));
}

}  // namespace rq::broker
