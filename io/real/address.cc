#include "io/real/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <cstring>

#include "core/base/host_port.h"
#include "io/real/unix_socket.h"

namespace rq::real {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
constexpr std::size_t kNameBytesMax = 253;

}  // namespace

std::optional<HostPort> parse_host_port(std::string_view text) {
  const auto parts = split_host_port(text);
  if (!parts || parts->port == 0) return std::nullopt;
  const std::string_view host = parts->host;
  if (host.size() > kNameBytesMax || host.find_first_not_of(kNameCharacters) != std::string_view::npos) return std::nullopt;
  const std::string_view last = host.substr(host.rfind('.') + 1);
  if (!last.empty() && last.find_first_not_of(kDigits) == std::string_view::npos) return std::nullopt;
  return HostPort{std::string(host), std::to_string(parts->port)};
}

std::optional<SocketAddress> parse_address(std::string_view text) {
  const auto parts = split_host_port(text);
  if (!parts) return std::nullopt;
  const std::string host(parts->host);
  SocketAddress address;
  if (host.find(':') != std::string::npos) {
    sockaddr_in6 v6{};
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(parts->port);
    if (::inet_pton(AF_INET6, host.c_str(), &v6.sin6_addr) != 1) return std::nullopt;
    std::memcpy(&address.storage, &v6, sizeof v6);
    address.length = sizeof v6;
    return address;
  }
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_port = htons(parts->port);
  if (::inet_pton(AF_INET, host.c_str(), &v4.sin_addr) != 1) return std::nullopt;
  std::memcpy(&address.storage, &v4, sizeof v4);
  address.length = sizeof v4;
  return address;
}

std::string format_address(const SocketAddress& address) {
  if (address.storage.ss_family == AF_UNIX) return unix_path(address);
  char text[INET6_ADDRSTRLEN] = {};
  if (address.storage.ss_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address.storage, sizeof v4);
    ::inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    return join_host_port(text, ntohs(v4.sin_port));
  }
  if (address.storage.ss_family != AF_INET6) return {};
  sockaddr_in6 v6{};
  std::memcpy(&v6, &address.storage, sizeof v6);
  const bool mapped = IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr);
  ::inet_ntop(mapped ? AF_INET : AF_INET6, &v6.sin6_addr.s6_addr[mapped ? 12 : 0], text, sizeof text);
  return join_host_port(text, ntohs(v6.sin6_port));
}

}  // namespace rq::real
