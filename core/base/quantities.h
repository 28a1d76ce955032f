// Sizes and durations as people write them, for all our flags, variables and files. Units ignore case, and blanks may stand
// between a number and its unit. No result exceeds INT64_MAX.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rq {

// "1048576", "512MiB", "10Gi" or "1.5 GB". The units with an "i" are powers of 1,024, and the others are powers of 1,000.
// "1.1GiB" is rounded down, but a fraction of a byte, such as "0.4", is refused.
std::optional<std::uint64_t> parse_bytes(std::string_view text);

// "90s", "1h30m", "1.5h", "250ms" or "7 days". A bare number is in seconds. parse_seconds() refuses a fraction of a second.
std::optional<std::uint64_t> parse_seconds(std::string_view text);
std::optional<std::int64_t> parse_nanoseconds(std::string_view text);

// The error for a duration that parses, but whose writer may have meant another one, as with "1M". Otherwise empty.
std::string duration_doubt(std::string_view text);

// The unit of a setting, which is also that of a bare number.
struct SettingUnit {
  std::string_view expected;  // for an error: "a size such as 64MiB"
  std::int64_t ns = 0;        // 0 for bytes

  // By the end of a name such as "max_defer_ms" or "--max-body-bytes". Nothing for a count.
  static std::optional<SettingUnit> of(std::string_view name);

  std::optional<std::uint64_t> parse(std::string_view text) const;  // A duration must be a whole number of this unit.
  std::string doubt(std::string_view text) const { return ns == 0 ? std::string() : duration_doubt(text); }
};

}  // namespace rq
