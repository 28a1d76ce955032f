// GET /v1/proxy: what a proxy knows of discovery and DNS, which Brokers it avoids, and what keeps producers out.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/wire/access_state.h"

namespace rq::wire {

inline constexpr std::string_view kProxyStatusPath = "/v1/proxy";
inline constexpr std::string_view kBrokerHeader = "X-RustQueue-Broker";  // names the Broker that a relayed response came from

struct AvoidedBroker {
  static constexpr std::string_view kTlsFailed = "tls_failed";  // a reason that concerns only requests that came over HTTPS

  std::uint64_t node_id = 0;
  std::string name;     // that it broadcasts
  std::string address;  // that the proxy connects to: its name or its Pod's IP address
  std::uint16_t http_port = 0;
  std::string reason;  // "stalled", "unreachable", "timed_out", "slow", kTlsFailed, or "refused" for a pause of seconds
  std::string detail;  // for people
  std::uint64_t seconds_left = 0;  // of its pause; 0: until the reason ends
  bool operator==(const AvoidedBroker&) const = default;
};

struct ProxyStatus {
  std::uint64_t brokers = 0;  // that take publishes and are not unreachable
  bool discovery_stale = false;
  std::uint64_t discovery_age_seconds = 0;  // since the latest list, or since the start
  std::vector<std::string> unresolved;      // the Brokers' names whose latest lookup failed
  std::vector<AvoidedBroker> avoided;
  std::uint64_t collected_at_ms = 0;   // by the proxy's clock
  AccessState access{};                // It has a certificate only if the proxy ends TLS.
  std::uint64_t refused_receives = 0;  // for lack of room, unless that has ended
  bool operator==(const ProxyStatus&) const = default;
};

std::string proxy_status_json(const ProxyStatus& status);
std::expected<ProxyStatus, std::string> read_proxy_status(ConstBuf json);

}  // namespace rq::wire
