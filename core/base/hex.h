// Lowercase hexadecimal, as names and message ids are written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rq {

std::string to_hex(std::string_view bytes);                       // two digits per byte
std::optional<std::string> from_hex(std::string_view text);       // none unless an even number of 0-9 a-f
std::string hex16(std::uint64_t value);                           // exactly 16 digits
void store_hex16(std::byte* at, std::uint64_t value);             // the same, where they have room
std::optional<std::uint64_t> parse_hex16(std::string_view text);  // none unless exactly 16 of 0-9 a-f

}  // namespace rq
