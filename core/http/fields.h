// Readers for header fields that do not come in a message's head, or whose value has a grammar of its own.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/http/headers.h"
#include "core/http/url.h"

namespace rq::http {

// A file of lines "Name: value". Blank lines and lines that begin with # are skipped. The fields that frame a request are
// refused. The error names the line by its number and never quotes a value, which may be a secret.
std::expected<Headers, std::string> read_header_file(std::string_view text);

struct UrlWithUser {
  Url url;                      // without the user and the password
  std::string authorization{};  // these as the value of an Authorization field (RFC 7617); empty if the URL had none
};
// As parse_url(), but "user:password@" may precede the host. The error never quotes the text.
std::expected<UrlWithUser, std::string> parse_url_with_user(std::string_view text);

inline constexpr std::int64_t kRetryAfterNsMax = 86'400 * kSecond;
// The wait that a Retry-After field asks for, as seconds or as a date (RFC 9110 section 10.2.3), from 0 to kRetryAfterNsMax.
std::optional<std::int64_t> retry_after_ns(std::string_view value, WallTime now);

}  // namespace rq::http
