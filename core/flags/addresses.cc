#include "core/flags/addresses.h"

#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/flags/literals.h"
#include "core/io/address_forms.h"

namespace rq::flags {

std::expected<std::string, std::string> listen_address(std::string_view text, const Machine& machine) {
  const std::size_t colon = text.rfind(':');
  std::string_view host = text.substr(0, colon);
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (colon == std::string_view::npos || host.find_first_of(bracketed ? "[]" : ":[]") != std::string_view::npos) {
    if (!text.empty() && text.size() <= io::kUnixPathBytesMax) return std::string(io::kUnixForm).append(text);
    return std::unexpected(
        fmt::format("expected host:port, or the path of a Unix socket in 1 to {} bytes", io::kUnixPathBytesMax));
  }
  const std::optional<std::int64_t> port = colon + 1 == text.size() ? 0 : parse_plain_integer(text.substr(colon + 1));
  if (!port || *port < 0 || *port > 65'535) return std::unexpected<std::string>("the port must be a number from 0 to 65535");
  if (host.empty() || host == "0.0.0.0" || host == "::") return fmt::format(":{}", *port);
  const std::optional<std::string> ip = is_ipv4(host) || is_ipv6(host) ? std::string(host) : machine.ip_of(std::string(host));
  if (!ip) return std::unexpected(fmt::format("the host {} has no address", host));
  return join_host_port(*ip, static_cast<std::uint16_t>(*port));
}

std::string peer_address(std::string_view text) { return std::string(text.starts_with(':') ? "127.0.0.1" : "").append(text); }

}  // namespace rq::flags
