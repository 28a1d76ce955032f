#include "core/base/hex.h"

#include "core/base/bytes.h"

namespace rq {
namespace {

constexpr char kHexDigits[] = "0123456789abcdef";

int digit_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

// Every delivery writes an id and every FIN reads one, so eight digits are converted at once, one in each byte of a word.
constexpr std::uint64_t kEachByte = 0x0101010101010101;

std::uint64_t digits_of(std::uint32_t value) {
  std::uint64_t word = value;
  word = (word | word << 16) & 0x0000ffff0000ffff;
  word = (word | word << 8) & 0x00ff00ff00ff00ff;
  word = (word | word << 4) & 15 * kEachByte;
  const std::uint64_t letters = (word + 6 * kEachByte) >> 4 & kEachByte;
  return word + '0' * kEachByte + ('a' - '0' - 10) * letters;
}

// The inverse; of what are no digits, some value that has others.
std::uint32_t value_of(std::uint64_t digits) {
  const std::uint64_t letters = digits >> 6 & kEachByte;
  std::uint64_t word = (digits & 15 * kEachByte) + 9 * letters;
  word = (word | word >> 4) & 0x00ff00ff00ff00ff;
  word = (word | word >> 8) & 0x0000ffff0000ffff;
  return static_cast<std::uint32_t>(word | word >> 16);
}

}  // namespace

std::string to_hex(std::string_view bytes) {
  std::string out;
  out.reserve(bytes.size() * 2);
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out.push_back(kHexDigits[byte >> 4]);
    out.push_back(kHexDigits[byte & 15]);
  }
  return out;
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string out;
  out.reserve(text.size() / 2);
  for (std::size_t i = 0; i < text.size(); i += 2) {
    const int high = digit_value(text[i]);
    const int low = digit_value(text[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    out.push_back(static_cast<char>(high << 4 | low));
  }
  return out;
}

void store_hex16(std::byte* at, std::uint64_t value) {
  store64(at, digits_of(static_cast<std::uint32_t>(value >> 32)));
  store64(at + 8, digits_of(static_cast<std::uint32_t>(value)));
}

std::string hex16(std::uint64_t value) {
  std::byte digits[16];
  store_hex16(digits, value);
  return std::string(text_of(digits));
}

std::optional<std::uint64_t> parse_hex16(std::string_view text) {
  if (text.size() != 16) return std::nullopt;
  const std::uint64_t first = load64(bytes_of(text).data()), second = load64(bytes_of(text).data() + 8);
  const std::uint32_t high = value_of(first), low = value_of(second);
  if (digits_of(high) != first || digits_of(low) != second) return std::nullopt;
  return std::uint64_t{high} << 32 | low;
}

}  // namespace rq
