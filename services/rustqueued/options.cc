#include "services/rustqueued/options.h"

#include <fmt/format.h>

#include <optional>

#include "core/base/crc32c.h"
#include "core/base/text_file.h"
#include "core/config/config_keys.h"
#include "core/config/config_notes.h"
#include "core/config/values.h"
#include "services/program/toml.h"

namespace rq::service {
namespace {

const char* kind_of(const toml::node& node) {
  if (node.is_floating_point()) return "a float";
  if (node.is_date() || node.is_time() || node.is_date_time()) return "a date or time";
  if (node.is_integer()) return "an integer";
  if (node.is_boolean()) return "a boolean";
  if (node.is_table()) return "a table";
  return "a list";
}

std::optional<std::string> number_text(const toml::node& node) {
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* number = node.as_floating_point()) return fmt::format("{}", number->get());
  return std::nullopt;
}

std::expected<toml::table, std::string> parse_toml(const std::string& path, std::string_view content) {
  const auto text = utf8_text(content);
  if (!text) return std::unexpected(fmt::format("{} {}", path, text.error()));
  try {
    return parse_toml_text(*text);
  } catch (const toml::parse_error& error) {
    const toml::source_position at = error.source().begin;
    return std::unexpected(fmt::format("{}: line {}, column {}: {}", path, at.line, at.column, explain_toml_error(*text, error)));
  }
}

flags::FileEntry nsqd_entry(std::string key, const toml::node& node) {
  using Kind = flags::FileEntry::Kind;
  if (const auto* text = node.as_string()) return {std::move(key), Kind::text, text->get()};
  if (const auto* flag = node.as_boolean()) return {std::move(key), Kind::scalar, flag->get() ? "true" : "false"};
  if (const auto number = number_text(node)) return {std::move(key), node.is_integer() ? Kind::integer : Kind::scalar, *number};
  if (!node.is_array()) return {std::move(key)};
  std::vector<std::string> items;
  for (const toml::node& item : *node.as_array()) {
    const std::optional<std::string> text = item.is_string() ? item.as_string()->get() : number_text(item);
    if (!text) return {std::move(key)};
    items.push_back(*text);
  }
  return {std::move(key), Kind::list, "", std::move(items)};
}

struct FlatFile {
  broker::ConfigFile entries;
  std::vector<toml::source_index> lines;  // of each entry
};

std::string in_line(const std::string& path, toml::source_index line, std::string_view error) {
  return fmt::format("{}: line {}: {}", path, line, error);
}

// Adds one table under its dotted name. An error is about the last line that it has added.
std::optional<std::string> flatten(const toml::table& table, const std::string& prefix, FlatFile& file) {
  broker::ConfigFile& out = file.entries;
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    file.lines.push_back(key.source().begin.line);
    if (const toml::table* inner = node.as_table()) {
      out.emplace_back(name, std::monostate{});
      if (auto error = flatten(*inner, name + ".", file)) return error;
    } else if (const auto* number = node.as_integer()) {
      out.emplace_back(name, std::int64_t{number->get()});
    } else if (const auto* flag = node.as_boolean()) {
      out.emplace_back(name, flag->get());
    } else if (const auto* text = node.as_string()) {
      out.emplace_back(name, text->get());
    } else if (const toml::array* list = node.as_array()) {
      std::vector<std::string> items;
      for (const toml::node& item : *list) {
        if (const auto quantile = number_text(item); quantile && name == "metrics.latency_quantiles") {
          const auto valid = broker::parse_quantile(*quantile);
          items.push_back(valid ? broker::quantile_text(*valid) : *quantile);
          continue;
        }
        const auto* element = item.as_string();
        if (element == nullptr) return fmt::format("{}: expected a list of strings, found {} in it", name, kind_of(item));
        items.push_back(element->get());
      }
      out.emplace_back(name, std::move(items));
    } else {
      return fmt::format("{}: {} is not a valid value for any key", name, kind_of(node));
    }
  }
  return std::nullopt;
}

std::optional<std::string> misplaced_key(std::string_view key) {
  if (key == "users") return "[[users]] belongs in a file of its own, which security.users_file names";
  if (key == "topics") return "[[topics]] belongs in a file of its own, which queue.topics_file names";
  return flags::hint_for_key(key);
}

}  // namespace

std::expected<broker::Config, std::string> load_text(const std::string& path, std::string_view text,
                                                     const broker::Environment& environment) {
  const auto table = parse_toml(path, text);
  if (!table) return std::unexpected(table.error());
  for (const auto& [key, node] : *table)
    if (const auto hint = misplaced_key(key.str())) return std::unexpected(in_line(path, key.source().begin.line, *hint));
  FlatFile file;
  if (const auto error = flatten(*table, "", file)) return std::unexpected(in_line(path, file.lines.back(), *error));
  // Each entry by itself first, so that its error has a line.
  for (std::size_t i = 0; i < file.entries.size(); ++i) {
    const auto& [key, value] = file.entries[i];
    const auto alone = broker::load_config({file.entries[i]}, {});
    if (const auto error = alone ? broker::ambiguous_value(key, value) : alone.error())
      return std::unexpected(in_line(path, file.lines[i], *error));
  }
  if (auto error = broker::misspelt_variable(environment)) return std::unexpected(std::move(*error));
  auto config = broker::load_config(file.entries, environment);
  if (config && !path.empty()) config->file_crc32c = crc32c(bytes_of(text));
  return config;
}

std::optional<std::string> config_refusal(const broker::Config& config, const broker::PathProbe& paths) {
  if (auto violated = broker::validate(config, &paths)) return violated;
  return broker::idle_security_setting(config);
}

std::string with_origin(const std::string& path, std::string_view text, const broker::Environment& environment,
                        const std::string& error) {
  FlatFile file;
  flatten(parse_toml(path, text).value(), "", file);
  constexpr std::string_view kOfKeys = "abcdefghijklmnopqrstuvwxyz_.";
  for (std::size_t at = 0, end = 0; (at = error.find_first_of(kOfKeys, end)) != error.npos;) {
    end = error.find_first_not_of(kOfKeys, at);
    const broker::ConfigKey* key = broker::find_config_key(std::string_view(error).substr(at, end - at));
    if (key == nullptr) continue;
    if (const auto* variable = key->variable_in(environment)) return fmt::format("{}: {}", variable->first, error);
    for (std::size_t i = 0; i < file.entries.size(); ++i)
      if (file.entries[i].first == key->name) return in_line(path, file.lines[i], error);
  }
  return error;
}

std::optional<std::string> add_nsqd_text(flags::Options& options, const std::string& path, std::string_view text) {
  const auto table = parse_toml(path, text);
  if (!table) return table.error();
  std::vector<flags::FileEntry> file;
  for (const auto& [key, node] : *table) file.push_back(nsqd_entry(std::string(key.str()), node));
  const auto wrong = flags::add_file(options, file);
  return wrong ? std::optional(fmt::format("{}: {}", path, *wrong)) : std::nullopt;
}

}  // namespace rq::service
