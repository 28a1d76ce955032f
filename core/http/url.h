// http:// and https:// URLs of servers that are to be asked.
//
//  I1 text() of a URL is read back as the same one.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace rq::http {

struct Url {
  bool https = false;
  std::string host;         // IPv6 without its brackets
  std::uint16_t port = 80;  // at least 1; of the scheme when none is written
  std::string authority;    // host and port as they were written: what a Host header says
  std::string target;       // path and query as they were written, from "/" on

  std::string address() const;  // "host:port", to connect to
  std::string text() const;
  bool operator==(const Url&) const = default;
};

// The failure says what is wrong, without the text. A fragment is left out. A user or password is refused: it would stand in logs
// and arguments, so whoever takes one keeps it apart.
std::expected<Url, std::string> parse_url(std::string_view text);

}  // namespace rq::http
