// UTF-8 from clients, as far as it takes to print it safely.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace rq {

struct Character {
  std::uint32_t code = 0;
  std::size_t bytes = 1;  // an invalid sequence counts as one byte
  bool valid = false;
};

// `text` is not empty. Overlong forms and surrogates are invalid.
constexpr Character first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x80) return {lead, 1, true};
  const std::size_t bytes = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc0 || lead > 0xf4 || text.size() < bytes) return {};
  std::uint32_t code = lead & (0x7fu >> bytes);
  for (std::size_t i = 1; i < bytes; ++i) {
    const auto next = static_cast<unsigned char>(text[i]);
    if ((next & 0xc0) != 0x80) return {};
    code = code << 6 | (next & 0x3fu);
  }
  const std::uint32_t least = bytes == 2 ? 0x80 : bytes == 3 ? 0x800 : 0x1'0000;
  if (code < least || code > 0x10'ffff || (code >= 0xd800 && code <= 0xdfff)) return {};
  return {code, bytes, true};
}

constexpr bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const Character next = first_character(text);
    if (!next.valid) return false;
    text.remove_prefix(next.bytes);
  }
  return true;
}

// What a terminal obeys instead of showing it: C0 and C1 controls, DEL, line separators and overrides of the writing direction.
constexpr bool is_control(std::uint32_t code) {
  return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

// UTF-8 text stays as it is. Control characters, direction overrides and bytes that are not UTF-8 become \n, \t, \r or \xNN.
inline std::string escaped_controls(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  while (!bytes.empty()) {
    const Character next = first_character(bytes);
    const std::string_view part = bytes.substr(0, next.bytes);
    bytes.remove_prefix(next.bytes);
    if (next.valid && !is_control(next.code)) {
      out += part;
      continue;
    }
    for (const char c : part) {
      const auto byte = static_cast<unsigned char>(c);
      out += c == '\n'   ? "\\n"
             : c == '\t' ? "\\t"
             : c == '\r' ? "\\r"
                         : std::string{'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return out;
}

}  // namespace rq
