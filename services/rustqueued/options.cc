#include "services/rustqueued/options.h"

#include <fmt/core.h>
#include <toml++/toml.h>

#include <optional>

#include "core/base/crc32c.h"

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

tl::expected<broker::Config, std::string> load_text(const std::string& path, std::string_view text,
                                                    const broker::Environment& environment) {
  broker::ConfigFile file;
  try {
    if (auto error = flatten(toml::parse(text, path), "", file)) return tl::unexpected(fmt::format("{}: {}", path, *error));
  } catch (const toml::parse_error& error) {
    const toml::source_position at = error.source().begin;
    return tl::unexpected(fmt::format("{}: line {}, column {}: {}", path, at.line, at.column, error.description()));
  }
  // By itself first, so that what is wrong with the file is reported as the file's.
  if (auto alone = broker::load_config(file, {}); !alone) return tl::unexpected(fmt::format("{}: {}", path, alone.error()));
  auto config = broker::load_config(file, environment);
  if (config) config->file_crc32c = crc32c(bytes_of(text));
  return config;
}

}  // namespace rq::service
