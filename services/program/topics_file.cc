#include "services/program/topics_file.h"

#include <fmt/format.h>

#include <boost/json/value.hpp>

#include "core/base/text_file.h"
#include "services/program/toml.h"

namespace rq::service {
namespace {

boost::json::value json_of_toml(const toml::node& node) {
  if (const toml::table* table = node.as_table()) {
    boost::json::object object;
    for (const auto& [key, member] : *table) object.emplace(key.str(), json_of_toml(member));
    return object;
  }
  if (const toml::array* list = node.as_array()) {
    boost::json::array array;
    for (const toml::node& item : *list) array.push_back(json_of_toml(item));
    return array;
  }
  if (const auto* text = node.as_string()) return boost::json::string(text->get());
  if (const auto* integer = node.as_integer()) return integer->get();
  if (const auto* number = node.as_floating_point()) return number->get();
  if (const auto* flag = node.as_boolean()) return flag->get();
  return "a date or time";
}

// The line of a syntax error is shown, because the parser does not know the entry and the key yet.
std::string syntax_error(std::string_view text, const toml::parse_error& error) {
  constexpr std::size_t kShownBytesMax = 100;
  const toml::source_position at = error.source().begin;
  std::string line(line_of_error(text, error).substr(0, kShownBytesMax));
  for (char& c : line)
    if (c < ' ' || c > '~') c = '?';
  return fmt::format("line {}, column {}: {}: {}", at.line, at.column, line, explain_toml_error(text, error));
}

}  // namespace

declared::Parsed parse_topics_text(std::string_view text, const declared::Reading& reading) {
  const auto decoded = utf8_text(text);
  if (!decoded) return std::unexpected(fmt::format("it {}", decoded.error()));
  text = *decoded;
  try {
    return declared::read_file_root(json_of_toml(parse_toml_text(text)), reading);
  } catch (const toml::parse_error& error) {
    return std::unexpected(syntax_error(text, error));
  }
}

declared::Parsed parse_topics_file(std::string_view text) { return parse_topics_text(text, {}); }
declared::Parsed parse_dev_topics_file(std::string_view text) { return parse_topics_text(text, {.dev = true}); }

}  // namespace rq::service
