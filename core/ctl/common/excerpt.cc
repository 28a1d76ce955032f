#include "core/ctl/common/excerpt.h"

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/short_text.h"
#include "core/base/utf8.h"

namespace rq::ctl {
namespace {

constexpr std::size_t kAroundBytes = 40;
constexpr int kEncodingsMax = 3;  // An envelope holds its JSON payload as a string, which escapes the escapes.

// Escapes that follow each other are decoded together, because two of them may be one character. Invalid ones stay as they are.
std::string without_json_escapes(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; (at = text.find('\\')) != std::string_view::npos;) {
    std::size_t end = at;
    while (end < text.size() && text[end] == '\\')
      end = std::min(text.size(), end + (text.substr(end).starts_with("\\u") ? 6 : 2));
    const std::string_view escapes = text.substr(at, end - at);
    boost::system::error_code error;
    const boost::json::value decoded = boost::json::parse('"' + std::string(escapes) + '"', error);
    out.append(text.substr(0, at)).append(decoded.is_string() ? std::string_view(decoded.get_string()) : escapes);
    text.remove_prefix(end);
  }
  return out.append(text);
}

}  // namespace

std::optional<std::string> excerpt_around(std::string_view body, std::string_view text) {
  std::string decoded;
  std::size_t at = body.find(text);
  for (int i = 0; i < kEncodingsMax && at == std::string_view::npos && body.find('\\') != std::string_view::npos; ++i) {
    decoded = without_json_escapes(body);
    body = decoded;
    at = body.find(text);
  }
  if (at == std::string_view::npos) return std::nullopt;
  const std::size_t first = character_start(body, at - std::min(at, kAroundBytes));
  const std::size_t end = character_start(body, std::min(body.size(), at + text.size() + kAroundBytes));
  return std::string(body.substr(first, end - first));
}

// A split character is the end of the bytes that one to three more would make valid.
std::string_view whole_characters(std::string_view start) {
  for (std::size_t back = 1; back < kCharacterBytesMax && back <= start.size(); ++back) {
    const std::string_view rest = start.substr(start.size() - back);
    for (const char* filler : {"\x80\x80\x80", "\xa0\x80\x80"})
      if (first_character(std::string(rest) + filler).bytes > back) return start.substr(0, start.size() - back);
  }
  return start;
}

}  // namespace rq::ctl
