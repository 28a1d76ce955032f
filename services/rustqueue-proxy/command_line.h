// Flags and environment of rustqueue-proxy.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <variant>

#include "core/proxy/proxy.h"

namespace rq::service {

struct ProxyLine {
  std::string log_format = "text";
  std::string discovery_urls = "http://rustqueue-discovery:4161";
  std::string tcp_address = "127.0.0.1:4150", http_address = "127.0.0.1:4151", https_address, loopback_reason;
  std::string http_origins;
  std::uint64_t max_body_bytes = 67'108'864, max_inflight_bytes = 536'870'912;
  std::uint64_t max_connections = 10'000;
  std::uint64_t http_body_timeout_ms = 30'000;
  std::optional<std::uint64_t> max_message_bytes, tcp_command_timeout_ms;  // unset: the Broker decides
  std::uint64_t tcp_retry_buffer_bytes = 67'108'864;
  std::string tls_cert_file, tls_key_file, broker_ca_file;
  bool tcp_opaque = false;
  std::uint64_t tcp_max_connection_age_seconds = 300, shutdown_grace_seconds = 30;
  std::uint32_t shutdown_delay_seconds = 0;
  bool refuse_channel_delete = false;
  bool kodo = false, kodo_cleanup = false;
  std::string kodo_ordinal, pod_name;
};

// What was asked for, or the exit status of a process that has said all it was to say.
std::variant<ProxyLine, int> parse_proxy_line(int argc, char** argv);
// The failure names the flag and what is wrong with it.
std::expected<proxy::Options, std::string> proxy_options(const ProxyLine& line);

}  // namespace rq::service
