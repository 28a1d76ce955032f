#include "services/rustqueued/options.h"

#include <fmt/format.h>

#include <optional>

#include "core/base/crc32c.h"
#include "core/base/text_file.h"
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

// Adds one table under its dotted name; an error message, or nothing.
std::optional<std::string> flatten(const toml::table& table, const std::string& prefix, broker::ConfigFile& out) {
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* inner = node.as_table()) {
      out.emplace_back(name, std::monostate{});
      if (auto error = flatten(*inner, name + ".", out)) return error;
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

}  // namespace

std::expected<broker::Config, std::string> load_text(const std::string& path, std::string_view text,
                                                     const broker::Environment& environment) {
  const auto table = parse_toml(path, text);
  if (!table) return std::unexpected(table.error());
  for (const auto& [key, node] : *table)
    if (const auto hint = flags::hint_for_key(key.str())) return std::unexpected(fmt::format("{}: {}", path, *hint));
  if (table->contains("users"))
    return std::unexpected(path + ": [[users]] belongs in a file of its own, which security.users_file names");
  if (table->contains("topics"))
    return std::unexpected(path + ": [[topics]] belongs in a file of its own, which queue.topics_file names");
  broker::ConfigFile file;
  if (auto error = flatten(*table, "", file)) return std::unexpected(fmt::format("{}: {}", path, *error));
  // By itself first, so that what is wrong with the file is reported as the file's.
  if (auto alone = broker::load_config(file, {}); !alone) return std::unexpected(fmt::format("{}: {}", path, alone.error()));
  auto config = broker::load_config(file, environment);
  if (config) config->file_crc32c = crc32c(bytes_of(text));
  return config;
}

std::vector<std::string> doubts_of_text(std::string_view text, const broker::Environment& environment) {
  broker::ConfigFile file;
  flatten(parse_toml("", text).value(), "", file);
  return broker::spelling_doubts(file, environment);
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
