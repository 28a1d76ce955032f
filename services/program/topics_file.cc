#include "services/program/topics_file.h"

#include <fmt/format.h>

#include <boost/json/value.hpp>

#include "core/base/text_file.h"
#include "core/declared/sources.h"
#include "services/program/toml.h"
#include "services/program/topics_sources.h"
#include "services/program/zones.h"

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

// The line of `wanted`, which lies somewhere inside `value`, the JSON of `node`. It is 0 for any other value, and for `value`
// itself.
toml::source_index line_of_value(const toml::node& node, const boost::json::value& value, const boost::json::value* wanted) {
  const auto search = [&](const toml::node& inner, const boost::json::value& twin, const toml::source_region& source) {
    return &twin == wanted ? source.begin.line : line_of_value(inner, twin, wanted);
  };
  if (const toml::table* table = node.as_table())
    for (const auto& [key, member] : *table)
      if (const toml::source_index line = search(member, value.at(key.str()), key.source())) return line;
  if (const toml::array* list = node.as_array())
    for (std::size_t i = 0; i < list->size(); ++i)
      if (const toml::source_index line = search((*list)[i], value.at(i), (*list)[i].source())) return line;
  return 0;
}

bool holds_only_comments(std::string_view text) {
  try {
    return text.contains('#') && parse_toml_text(text).empty();
  } catch (const toml::parse_error&) {
    return false;
  }
}

// The line of a syntax error is shown, because the parser does not know the entry and the key yet.
std::string syntax_error(std::string_view text, const toml::parse_error& error) {
  constexpr std::size_t kShownBytesMax = 100;
  const toml::source_position at = error.source().begin;
  std::string line(line_of_error(text, error).substr(0, kShownBytesMax));
  for (char& c : line)
    if (c < ' ' || c > '~') c = '?';
  const bool follows_a_list = line.contains("[[topics]]") && error.description().contains("redefine");
  return fmt::format(
      "line {}, column {}: {}: {}", at.line, at.column, line,
      follows_a_list ? "topics is already set; remove topics = [] when you add an entry" : explain_toml_error(text, error));
}

using RootReader = decltype(&declared::read_file_root);

declared::Parsed parse_one_file(std::string_view text, const declared::Reading& reading, RootReader read_root) {
  const auto decoded = utf8_text(text);
  if (!decoded) return std::unexpected(fmt::format("it {}", decoded.error()));
  text = *decoded;
  try {
    const toml::table table = parse_toml_text(text);
    const boost::json::value root = json_of_toml(table);
    auto document = read_root(root, reading);
    if (document) return std::move(*document);
    const auto& [error, at] = document.error();
    const toml::source_index line = line_of_value(table, root, at);
    return std::unexpected(line == 0 ? error : fmt::format("line {}: {}", line, error));
  } catch (const toml::parse_error& error) {
    return std::unexpected(syntax_error(text, error));
  }
}

declared::Parsed parse_directory(const declared::Directory& directory, const declared::Reading& reading) {
  // A volume that isn't mounted yet must not lift every limit.
  if (directory.files.empty()) return std::unexpected("it has no .toml file; add one with topics = [] to declare no Topics");
  declared::Document whole;
  std::vector<declared::SourceFile> files;
  for (const auto& [name, text] : directory.files) {
    declared::Parsed parsed = parse_one_file(text, reading, &declared::read_source_root);
    if (!parsed) return std::unexpected(fmt::format("{}: {}", name, parsed.error()));
    for (const std::string& warning : parsed->warnings)
      if (whole.warnings.size() < declared::Document::kWarningsMax)
        whole.warnings.push_back(fmt::format("{}: {}", name, warning));
    files.push_back({name, std::move(parsed->declarations)});
  }
  std::vector<const declared::SourceFile*> all;
  for (const declared::SourceFile& file : files) all.push_back(&file);
  auto merged = declared::merge_files(std::move(all), directory.dead_letter_suffix);
  if (!merged) return std::unexpected(merged.error().front().text);
  whole.declarations = reading.dev ? declared::on_dev_broker(merged->declarations) : std::move(merged->declarations);
  return whole;
}

}  // namespace

declared::Parsed parse_topics_text(std::string_view text, const declared::Reading& reading) {
  const std::optional<declared::Directory> directory = declared::Directory::unpack(text);
  if (directory) return parse_directory(*directory, reading);
  declared::Parsed parsed = parse_one_file(text, reading, &declared::read_file_root);
  if (parsed) declared::read_origins(text, parsed->declarations);
  return parsed;
}

declared::Parsed parse_topics_source(std::string_view text) {
  return parse_one_file(text, {.zones = &real_zones()}, &declared::read_source_root);
}

declared::Parsed parse_topics_file(std::string_view text) { return parse_topics_text(text, {.zones = &real_zones()}); }
declared::Parsed parse_dev_topics_file(std::string_view text) {
  return parse_topics_text(text, {.dev = true, .zones = &real_zones()});
}

declared::Parsed parse_pod_topics_file(std::string_view text) {
  declared::Parsed parsed = parse_topics_file(text);
  return !parsed && holds_only_comments(text) ? declared::Document() : std::move(parsed);
}

}  // namespace rq::service
