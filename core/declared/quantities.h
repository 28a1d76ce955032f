// Sizes and durations as people write them. Units ignore case, and blanks may stand between a number and its unit.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rq::declared {

// "1048576", "512MiB", "10Gi" or "1.5 GB". The units with an "i" are powers of 1,024, and the others are powers of 1,000.
std::optional<std::uint64_t> parse_bytes(std::string_view text);

// "86400", "90s", "1h30m", "1.5h" or "7 days". A duration that is no whole number of seconds is refused.
std::optional<std::uint64_t> parse_seconds(std::string_view text);

}  // namespace rq::declared
