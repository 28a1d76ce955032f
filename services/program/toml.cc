#include "services/program/toml.h"

#include <algorithm>

namespace rq::service {
namespace {

// toml++ limits how deeply values nest, but not the parts of a dotted key, and it recurses once for each part.
constexpr int kKeyPartsMax = 16;
// Each dot makes a table, and toml++ takes quadratic time for those. Only [[topics.channels]] has a reason to come often.
constexpr int kKeyDotsMax = 10'000;

// The offset behind the string that opens at `start`, or the end of the text.
std::size_t end_of_string(std::string_view text, std::size_t start) {
  const char quote = text[start];
  const std::string_view triple = quote == '"' ? R"(""")" : "'''";
  const bool multi_line = text.substr(start).starts_with(triple);
  for (std::size_t at = start + (multi_line ? triple.size() : 1); at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (!multi_line && text[at] == quote) {
      return at + 1;
    } else if (multi_line && text.substr(at).starts_with(triple)) {
      return text.find_first_not_of(quote, at);  // The string itself may end in quotes.
    }
  }
  return text.size();
}

// The offset of the first dot too many in a key, or of the key with which the file has too many, or npos.
std::size_t find_deep_key(std::string_view text) {
  int parts = 1, dots = 0;
  std::size_t start = 0;  // of the key or value
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '=' || (c == ']' && (parts > 2 || text.substr(start, at - start).find("topics") == text.npos))) dots += parts - 1;
    if (dots > kKeyDotsMax) return at;
    if (c == '=' || c == ',' || c == '\n' || c == ']') {
      parts = 1;
      start = at;
    }
    if (c == '.' && ++parts > kKeyPartsMax) return at;
    if (c == '"' || c == '\'') {
      at = end_of_string(text, at);
    } else {
      at = c == '#' ? text.find('\n', at) : at + 1;
    }
  }
  return std::string_view::npos;
}

}  // namespace

toml::table parse_toml_text(std::string_view text) {
  const std::size_t dot = find_deep_key(text);
  if (dot == std::string_view::npos) return toml::parse(text);
  const std::string_view before = text.substr(0, dot);
  const toml::source_position at{static_cast<toml::source_index>(std::ranges::count(before, '\n') + 1),
                                 static_cast<toml::source_index>(dot - (before.rfind('\n') + 1) + 1)};
  throw toml::parse_error(text[dot] == '.' ? "a key has too many dots" : "the file has too many dotted keys", at);
}

std::string_view line_of_error(std::string_view text, const toml::parse_error& error) {
  for (toml::source_index line = 1; line < error.source().begin.line && text.find('\n') != text.npos; ++line)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find_first_of("\r\n"));
}

std::string explain_toml_error(std::string_view text, const toml::parse_error& error) {
  const std::string description(error.description());
  if (text.contains('\r') && !text.contains('\n')) return "its lines end in CR alone; save it with LF or CRLF";
  if (line_of_error(text, error).starts_with("```")) return "remove the fence of the code block";
  if (description.contains("u00A0")) return "this is a non-breaking space; replace it with a plain one";
  const std::string_view read = line_of_error(text, error).substr(0, error.source().begin.column);
  const std::size_t value = read.find_last_of("=,");
  const bool unquoted =
      value != read.npos && read.find_first_of("\"'", value) == read.npos && description.find("redefine") == description.npos;
  return description + (unquoted ? " (names, and values with a unit, need quotes)" : "");
}

}  // namespace rq::service
