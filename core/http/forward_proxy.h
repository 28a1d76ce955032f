// A forward proxy that connections to a server go through: an HTTP proxy that accepts CONNECT, or a SOCKS5 proxy.
#pragma once

#include <cstdint>
#include <string>

namespace rq::http {

struct ForwardProxy {
  enum class Kind : std::uint8_t { none, http, socks5 } kind = Kind::none;
  std::string address{};  // "host:port"
  std::string user{}, password{};
  bool operator==(const ForwardProxy&) const = default;
};

}  // namespace rq::http
