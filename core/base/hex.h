// Lowercase hexadecimal, as names and message ids are written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace rq {

std::string to_hex(std::string_view bytes);                  // two digits per byte
std::optional<std::string> from_hex(std::string_view text);  // none unless an even number of 0-9 a-f
std::string hex16(std::uint64_t value);                      // exactly 16 digits

// Every delivery writes an id and every FIN reads one, so eight digits are converted at once, one in each byte of a word.
namespace hex_words {

inline constexpr std::uint64_t kEachByte = 0x0101010101010101;

inline std::uint64_t digits_of(std::uint32_t value) {
  std::uint64_t word = value;
  word = (word | word << 16) & 0x0000ffff0000ffff;
  word = (word | word << 8) & 0x00ff00ff00ff00ff;
  word = (word | word << 4) & 15 * kEachByte;
  const std::uint64_t letters = (word + 6 * kEachByte) >> 4 & kEachByte;
  return word + '0' * kEachByte + ('a' - '0' - 10) * letters;
}

// The inverse; of what are no digits, some value that has others.
inline std::uint32_t value_of(std::uint64_t digits) {
  const std::uint64_t letters = digits >> 6 & kEachByte;
  std::uint64_t word = (digits & 15 * kEachByte) + 9 * letters;
  word = (word | word >> 4) & 0x00ff00ff00ff00ff;
  word = (word | word >> 8) & 0x0000ffff0000ffff;
  return static_cast<std::uint32_t>(word | word >> 16);
}

}  // namespace hex_words

// As hex16(), where the digits have room.
inline void store_hex16(std::byte* at, std::uint64_t value) {
  store64(at, hex_words::digits_of(static_cast<std::uint32_t>(value >> 32)));
  store64(at + 8, hex_words::digits_of(static_cast<std::uint32_t>(value)));
}

// None unless exactly 16 of 0-9 a-f.
inline std::optional<std::uint64_t> parse_hex16(std::string_view text) {
  if (text.size() != 16) return std::nullopt;
  const std::uint64_t first = load64(bytes_of(text).data()), second = load64(bytes_of(text).data() + 8);
  const std::uint32_t high = hex_words::value_of(first), low = hex_words::value_of(second);
  if (hex_words::digits_of(high) != first || hex_words::digits_of(low) != second) return std::nullopt;
  return std::uint64_t{high} << 32 | low;
}

}  // namespace rq
