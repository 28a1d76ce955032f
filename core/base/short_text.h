// Text that must fit a number of bytes. No cut splits a character.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/utf8.h"

namespace rq {

inline constexpr std::size_t kCharacterBytesMax = 4;

// The start of the character that has the byte at `at`. A byte that is part of none stands for itself.
constexpr std::size_t character_start(std::string_view text, std::size_t at) {
  for (std::size_t back = 1; back < kCharacterBytesMax && back <= at; ++back)
    if (first_character(text.substr(at - back)).bytes > back) return at - back;
  return at;
}

constexpr std::string_view shortened(std::string_view text, std::size_t bytes_max) {
  return text.size() <= bytes_max ? text : text.substr(0, character_start(text, bytes_max));
}

// As shortened(), after each byte that is not UTF-8 has become U+FFFD.
inline std::string clean_utf8(std::string_view text, std::size_t bytes_max) {
  std::string out;
  while (!text.empty() && out.size() < bytes_max) {
    const Character next = first_character(text);
    out += next.valid ? text.substr(0, next.bytes) : "\xef\xbf\xbd";
    text.remove_prefix(next.bytes);
  }
  out.resize(shortened(out, bytes_max).size());
  return out;
}

}  // namespace rq
