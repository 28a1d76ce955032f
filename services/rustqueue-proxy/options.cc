// What a command line of rustqueue-proxy means, and what is wrong with it.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/gateway/gateway.h"
#include "core/http/cors.h"
#include "services/program/lists.h"
#include "services/rustqueue-proxy/command_line.h"

namespace rq::service {
namespace {

constexpr std::uint64_t kTimerSecondsMax = 10ull * 365 * 24 * 3600;

// What is wrong with the choice of the mode, or with a Gateway's settings; empty: nothing.
std::string gateway_complaint(const ProxyLine& line) {
  if (line.kodo_cleanup) return "--kodo-cleanup-enabled: Kodo's automatic Channel cleanup is not supported; remove the flag";
  if (!line.kodo) return line.kodo_ordinal.empty() ? "" : "--kodo-gateway-ordinal: it requires --kodo-compatibility-enabled";
  if (line.max_message_bytes != gateway::kMessageBytesMax)
    return fmt::format("--max-message-bytes must be {} for a Kodo Gateway", gateway::kMessageBytesMax);
  if (line.max_body_bytes != gateway::kBodyBytesMax)
    return fmt::format("--max-body-bytes must be {} for a Kodo Gateway", gateway::kBodyBytesMax);
  if (line.max_inflight_bytes < gateway::kBudgetBytesMin)
    return fmt::format("--max-inflight-bytes must be at least {} for a Kodo Gateway", gateway::kBudgetBytesMin);
  if (!line.http_address.ends_with(":4151")) return "--http-address must have port 4151 for a Kodo Gateway";
  if (!line.tls_cert_file.empty()) return "--tls-cert-file: a Kodo Gateway has no TLS; remove the flag";
  if (!line.https_address.empty()) return "--https-address: a Kodo Gateway has no TLS; remove the flag";
  if (line.tcp_opaque) return "--tcp-opaque: a Kodo Gateway has no tunnels; remove the flag";
  const std::string ordinal = line.kodo_ordinal.empty() ? line.pod_name.substr(line.pod_name.rfind('-') + 1) : line.kodo_ordinal;
  if (ordinal != "0" && ordinal != "1" && ordinal != "2")
    return "--kodo-gateway-ordinal must be 0, 1 or 2; without the flag, POD_NAME must end in such a number";
  return {};
}

// What is wrong with the values; empty: nothing.
std::string complaint(const ProxyLine& line) {
  const std::pair<const char*, std::uint64_t> positive[] = {
      {"--max-body-bytes", line.max_body_bytes},
      {"--max-message-bytes", line.max_message_bytes.value_or(1)},
      {"--max-inflight-bytes", line.max_inflight_bytes},
      {"--max-connections", line.max_connections},
      {"--http-body-timeout-ms", line.http_body_timeout_ms},
      {"--tcp-command-timeout-ms", line.tcp_command_timeout_ms.value_or(1)},
      {"--shutdown-grace-seconds", line.shutdown_grace_seconds},
  };
  for (const auto& [flag, value] : positive) {
    if (value == 0) return fmt::format("{} must be greater than 0", flag);
  }
  if (line.max_message_bytes > line.max_body_bytes) return "--max-message-bytes must not exceed --max-body-bytes";
  if (line.max_message_bytes > gateway::kMessageBytesMax) return "--max-message-bytes must not exceed 100 MiB";
  if (line.max_body_bytes > gateway::kBodyBytesMax) return "--max-body-bytes must not exceed 128 MiB";
  if (line.max_inflight_bytes < line.max_body_bytes) return "--max-inflight-bytes must be at least --max-body-bytes";
  if (line.max_inflight_bytes > UINT32_MAX) return "--max-inflight-bytes must not exceed 4294967295";
  if (line.tls_cert_file.empty() != line.tls_key_file.empty()) return "--tls-cert-file and --tls-key-file must be given together";
  if (line.tls_cert_file.empty() && !line.broker_ca_file.empty()) return "--broker-ca-file requires --tls-cert-file";
  if (line.tls_cert_file.empty() && !line.https_address.empty())
    return "--https-address requires --tls-cert-file and --tls-key-file";
  const std::uint64_t longest = std::max({line.http_body_timeout_ms / 1'000, line.tcp_command_timeout_ms.value_or(0) / 1'000,
                                          line.shutdown_grace_seconds, line.tcp_max_connection_age_seconds});
  if (longest > kTimerSecondsMax) return "timeouts and the connection age must not exceed ten years";
  return {};
}

}  // namespace

std::expected<proxy::Options, std::string> proxy_options(const ProxyLine& line) {
  if (std::string wrong = gateway_complaint(line); !wrong.empty()) return std::unexpected(std::move(wrong));
  if (std::string wrong = complaint(line); !wrong.empty()) return std::unexpected(std::move(wrong));
  proxy::Options options = line.kodo ? gateway::default_options() : proxy::Options{};
  for (const std::string& item : items_of(line.discovery_urls)) {
    auto url = http::parse_url(is_host_port(item) ? "http://" + item : item);
    if (!url) return std::unexpected(fmt::format("--discovery-urls: \"{}\": {}", item, url.error()));
    options.discoveries.push_back(std::move(*url));
  }
  if (options.discoveries.empty()) return std::unexpected<std::string>("--discovery-urls contains no URL");
  options.tcp_address = line.tcp_address;
  options.http_address = line.http_address;
  options.https_address = line.https_address;
  options.tcp.connections_max = line.max_connections;
  options.tcp.age_seconds = line.tcp_max_connection_age_seconds;
  options.tcp.retry_bytes_max = line.tcp_retry_buffer_bytes;
  options.tcp.message_bytes_max = line.max_message_bytes.value_or(0);
  if (line.tcp_command_timeout_ms)
    options.tcp.command_ns = static_cast<std::int64_t>(*line.tcp_command_timeout_ms) * kMillisecond;
  options.tcp.ends_tls = !line.tls_cert_file.empty();
  options.tcp.opaque = line.tcp_opaque;
  options.forwards = {line.max_connections, line.max_body_bytes, line.max_inflight_bytes,
                      static_cast<std::int64_t>(line.http_body_timeout_ms) * kMillisecond};
  options.forwards.message_bytes_max = options.tcp.message_bytes_max;
  options.forwards.refuses_channel_delete = line.refuse_channel_delete;
  options.forwards.origins = items_of(line.http_origins);
  for (const std::string& item : options.forwards.origins)
    if (!http::is_origin(item))
      return std::unexpected(fmt::format("--http-origins: \"{}\" is not an origin such as https://app.example", item));
  options.linger_ns = line.shutdown_delay_seconds * kSecond;
  options.grace_ns = static_cast<std::int64_t>(line.shutdown_grace_seconds) * kSecond;
  return options;
}

}  // namespace rq::service
