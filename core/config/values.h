// The values of the configuration that have a syntax of their own: addresses of other servers, quantiles and log levels.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/url.h"
#include "core/io/ports.h"

namespace rq::broker {

struct AuthServer {
  http::Url url;
  std::string authorization;  // the header's value for "user:password@", else empty
};
// A URL is asked as it stands, without a path for "/"; "host:port" means http://host:port/auth. Nothing for what is neither.
std::optional<AuthServer> parse_auth_server(std::string_view text);

// "host:port", or an http:// or https:// URL without a query.
std::optional<http::Url> parse_discovery_url(std::string_view text);

inline constexpr std::size_t kLookupServersMax = 64;
inline constexpr std::size_t kQuantilesMax = 64;

// A decimal number above 0 and at most 1, in parts of queue::kWholeQuantile. It is rounded, but never to 0.
std::optional<std::uint64_t> parse_quantile(std::string_view text);
std::vector<std::uint64_t> parse_quantiles(const std::vector<std::string>& texts);  // which must all be valid
std::string quantile_text(std::uint64_t quantile);                                  // 0.99

// The least level of log events, as PUT /config/log_level sets it (io::LogSink); none: no event at all.
struct LogLevel {
  std::optional<io::Level> least = io::Level::info;
  bool operator==(const LogLevel&) const = default;
};

// nsqd's five levels, a bare word in any letter case: debug, info, warn, error, fatal. `fatal` lets no event through, since a
// Broker that dies of something says so on standard error.
std::optional<LogLevel> parse_log_level(std::string_view text);

}  // namespace rq::broker
