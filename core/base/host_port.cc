#include "core/base/host_port.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace rq {
namespace {

constexpr std::size_t kHostBytesMax = 255;  // a name has at most 253
constexpr std::size_t kPortDigitsMax = 5;

bool is_host_char(char c) { return c > ' ' && c <= '~' && c != '/' && c != '"' && c != '[' && c != ']'; }

// Leading zeros are allowed.
std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size() || text.size() > kPortDigitsMax) return std::nullopt;
  return port;
}

// inet_pton() would stop at a NUL, and accept what is before it.
bool is_ip_address(int family, std::string_view text) {
  in6_addr address{};
  return text.find('\0') == text.npos && ::inet_pton(family, std::string(text).c_str(), &address) == 1;
}

}  // namespace

std::optional<HostPort> split_host_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || colon > kHostBytesMax) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const bool bracketed = host.front() == '[' && host.back() == ']' && host.size() > 2;
  if (bracketed) host = host.substr(1, host.size() - 2);
  const bool has_colon = host.find(':') != std::string_view::npos;
  const auto port = parse_port(text.substr(colon + 1));
  if (bracketed != has_colon || !port || !std::ranges::all_of(host, is_host_char)) return std::nullopt;
  return HostPort{host, *port};
}

std::string join_host_port(std::string_view host, std::uint16_t port) {
  const bool bare = host.find(':') != std::string_view::npos && !host.starts_with('[');
  std::string out(bare ? "[" : "");
  out.append(host).append(bare ? "]:" : ":").append(std::to_string(port));
  return out;
}

bool is_host_port(std::string_view text) { return split_host_port(text) && text[text.rfind(':') + 1] != '0'; }

std::string_view host_of(std::string_view address) {
  const auto parts = split_host_port(address);
  return parts ? parts->host : address;
}

bool is_ipv4(std::string_view text) { return is_ip_address(AF_INET, text); }
bool is_ipv6(std::string_view text) { return is_ip_address(AF_INET6, text); }

}  // namespace rq
