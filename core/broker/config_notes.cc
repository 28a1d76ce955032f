#include "core/broker/config_notes.h"

#include <fmt/format.h>

#include "core/base/quantities.h"
#include "core/broker/config_keys.h"

namespace rq::broker {

std::vector<Override> overrides(const Config& file_alone, const Config& config, const Environment& environment) {
  std::vector<Override> out;
  for (const ConfigKey& key : config_table()) {
    const auto* named = key.variable_in(environment);
    if (named == nullptr && key.name != "node.id") continue;
    const std::string before = config_value_text(file_alone, key.name);
    if (before == config_value_text(config, key.name)) continue;
    out.push_back({key.name, named != nullptr ? named->first : "POD_NAME", before != config_value_text(Config(), key.name)});
  }
  return out;
}

std::vector<std::string> doubts(const Config& config) {
  std::vector<std::string> out;
  if (config.queue.max_delivery_attempts == 1)
    out.emplace_back(
        "queue.max_delivery_attempts is 1, so every message becomes a dead letter without being delivered; "
        "2 allows one delivery, and 0 any number");
  if (config.security.tls.required_for_http && !config.network.https_address)
    out.emplace_back("security.tls.required_for_http is true and there is no HTTPS listener, so no HTTP route can be reached");
  return out;
}

std::vector<std::string> spelling_doubts(const ConfigFile& file, const Environment& environment) {
  std::vector<std::string> out;
  const auto judge = [&](std::string_view key, const std::string& text) {
    const auto unit = SettingUnit::of(key);
    if (const std::string doubt = unit ? unit->doubt(text) : ""; !doubt.empty()) out.push_back(fmt::format("{}: {}", key, doubt));
  };
  for (const auto& [key, value] : file)
    if (const auto* text = std::get_if<std::string>(&value)) judge(key, *text);
  for (const ConfigKey& key : config_table()) {
    const auto* used = key.variable_in(environment);
    if (used == nullptr) continue;
    judge(key.name, used->second);
    if (const auto full = environment.find(key.full_variable()); full != environment.end() && full->second != used->second)
      out.push_back(fmt::format("{} is ignored, because {} is set too", full->first, used->first));
  }
  return out;
}

}  // namespace rq::broker
