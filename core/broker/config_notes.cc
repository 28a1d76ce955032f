#include "core/broker/config_notes.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/edit_distance.h"
#include "core/base/quantities.h"
#include "core/broker/config_keys.h"

namespace rq::broker {
namespace {

// The names below are what follows this prefix.
constexpr std::string_view kVariablePrefix = "RUSTQUEUE_";

// Our programs and scripts often share one environment.
bool is_read_elsewhere(std::string_view name) {
  constexpr std::string_view kFamilies[] = {"CONSOLE_", "DISCOVERY_", "KODO_", "OPERATOR_", "PROXY_"};
  constexpr std::string_view kNames =
      " ADMIN_TOKEN ATTEMPTS BIND BROKERS BROKER_HTTP_PORT BROKER_SERVICE CONFIG DEFAULT_DATA_PATH ENDPOINT_SLICE_TIMEOUT_MS "
      "FALLBACK_TOKEN_FILES LOOKUP MESSAGE_ID NAME NAMESPACE REGISTRY_TOKEN_FILE SETUP ";
  return kNames.find(fmt::format(" {} ", name)) != kNames.npos ||
         std::ranges::any_of(kFamilies, [&](std::string_view family) { return name.starts_with(family); });
}

// Kubernetes sets these for every Service of the namespace, such as one named rustqueue-brokers.
bool is_service_link(std::string_view name, std::string_view value) {
  if (name.ends_with("SERVICE_HOST") || name.find("SERVICE_PORT") != name.npos) return true;
  if (name.ends_with("PORT") && value.find("://") != value.npos) return true;
  const std::size_t port = name.rfind("PORT_");
  return port != name.npos && name.substr(port + 5).find_first_of("0123456789") == 0;
}

// The variable that a name misspells, or that has other words around it, such as a section or a unit. Empty if none is near.
std::string intended_variable(std::string_view name) {
  std::string best;
  std::pair<bool, std::size_t> least{true, name.size() / 3 + 1};
  for (const ConfigKey& key : config_table()) {
    const std::string full = key.full_variable();
    const std::string last_part = full.substr(kVariablePrefix.size() + (key.name.rfind('.') + 1));
    const bool contained = (name.find('_') != name.npos && (full + "_").find(fmt::format("_{}_", name)) != full.npos) ||
                           (last_part.find('_') != last_part.npos && name.ends_with(last_part));
    const std::string_view shorter = key.environment.empty() ? std::string_view(full) : key.environment;
    const std::pair distance{!contained,
                             std::min({edit_distance(name, last_part), edit_distance(name, full.substr(kVariablePrefix.size())),
                                       edit_distance(name, shorter.substr(kVariablePrefix.size()))})};
    if (distance >= least) continue;
    least = distance;
    best = shorter;
  }
  return best;
}

void add_unknown_variables(const Environment& environment, std::vector<std::string>& out) {
  for (const auto& each : environment) {
    const std::string_view variable = each.first;
    if (!variable.starts_with(kVariablePrefix)) continue;
    const std::string_view name = variable.substr(kVariablePrefix.size());
    const auto sets = [&](const ConfigKey& key) { return variable == key.environment || variable == key.full_variable(); };
    if (is_read_elsewhere(name) || is_service_link(name, each.second) || std::ranges::any_of(config_table(), sets)) continue;
    const std::string intended = intended_variable(name);
    out.push_back(
        fmt::format("unknown variable {} is ignored{}", variable, intended.empty() ? "" : "; did you mean " + intended + "?"));
  }
}

}  // namespace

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
  add_unknown_variables(environment, out);
  return out;
}

}  // namespace rq::broker
