// Readers for header fields that do not come in a message's head, or whose value has a grammar of its own.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "core/base/time.h"
#include "core/http/headers.h"

namespace rq::http {

// A file of lines "Name: value". Blank lines and lines that begin with # are skipped. The fields that frame a request are
// refused. The error names the line by its number and never quotes a value, which may be a secret.
tl::expected<Headers, std::string> read_header_file(std::string_view text);

inline constexpr std::int64_t kRetryAfterNsMax = 86'400 * kSecond;
// The wait that a Retry-After field asks for, as seconds or as a date (RFC 9110 section 10.2.3), from 0 to kRetryAfterNsMax.
std::optional<std::int64_t> retry_after_ns(std::string_view value, WallTime now);

}  // namespace rq::http
