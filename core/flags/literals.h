// Values as the flags of a Go program accept them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rq::flags {

// 1, t, T, true, True and TRUE, and the same for false.
std::optional<bool> parse_boolean(std::string_view text);
// With a sign, in decimal, or as 0x10, 0o10, 010 or 0b10. An underscore may stand between digits, and after such a prefix.
std::optional<std::int64_t> parse_integer(std::string_view text);
// With a sign, in decimal only.
std::optional<std::int64_t> parse_plain_integer(std::string_view text);
// Nanoseconds of "1.5m" or "3h0m0s". Only 0 needs no unit.
std::optional<std::int64_t> parse_duration(std::string_view text);

}  // namespace rq::flags
