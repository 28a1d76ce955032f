#include "core/base/base64.h"

#include <cstdint>

namespace rq {

namespace {

constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4, '=');
  char* digit = out.data();
  const auto byte = [&](std::size_t at) -> std::uint32_t { return at < bytes.size() ? static_cast<std::uint8_t>(bytes[at]) : 0; };
  for (std::size_t at = 0; at < bytes.size(); at += 3, digit += 4) {
    const std::uint32_t group = byte(at) << 16 | byte(at + 1) << 8 | byte(at + 2);
    digit[0] = kDigits[group >> 18];
    digit[1] = kDigits[group >> 12 & 63];
    if (at + 1 < bytes.size()) digit[2] = kDigits[group >> 6 & 63];
    if (at + 2 < bytes.size()) digit[3] = kDigits[group & 63];
  }
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  text.remove_suffix(padding);
  std::string out;
  std::uint32_t group = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t digit = kDigits.find(text[at]);
    if (digit == kDigits.npos) return std::nullopt;
    group = group << 6 | static_cast<std::uint32_t>(digit);
    // Each digit but the first of four completes a byte.
    if (at % 4 != 0) out.push_back(static_cast<char>(group >> (6 - 2 * (at % 4)) & 0xff));
  }
  return out;
}

}  // namespace rq
