#include "core/config/config_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "core/base/edit_distance.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/known_variables.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/config/config_keys.h"
#include "core/config/values.h"
#include "core/io/address_forms.h"

namespace rq::broker {
namespace {

constexpr std::string_view kBrokerProgram = "rustqueued";

// A key's short variable comes before its full one, so a hint prefers it.
std::vector<OwnVariable> own_variables(const Config& config) {
  const Config defaults{};
  std::vector<OwnVariable> out;
  for (const ConfigKey& key : config_table()) {
    // The example file lists the keys with their defaults.
    const bool set = config_value_text(config, key.name) != config_value_text(defaults, key.name);
    if (!key.environment.empty()) out.push_back({std::string(key.environment), set});
    out.push_back({key.full_variable(), set});
  }
  return out;
}

// Another program's variable gets a warning only if it seems to set a key that the Broker has not been given.
std::string doubt_of_foreign_variable(std::string_view name, const Config& config) {
  constexpr std::pair<std::string_view, std::string_view> kInOtherWords[] = {{"AUTH_SECRET_FILE", "AUTH_HTTP_ADDRESSES"},
                                                                             {"BIND", "TCP_ADDRESS"},
                                                                             {"TLS_CA", "TLS_CLIENT_CA_FILE"},
                                                                             {"TLS_KEY", "TLS_PRIVATE_KEY_FILE"},
                                                                             {"TOKEN_FILE", "ADMIN_TOKEN_FILE"}};
  if (name == "AUTH_SECRET_FILE" && config.security.users_file) return {};
  std::string_view words = name;
  for (const auto& [theirs, ours] : kInOtherWords)
    if (name == theirs) words = ours;
  const std::vector<OwnVariable> own = own_variables(config);
  const OwnVariable* meant = words.find('_') == words.npos ? nullptr : meant_variable(words, own);
  if (meant == nullptr || meant->set || meant->name.find(words) == std::string::npos) return {};
  return fmt::format("{}{} has no effect on a Broker; did you mean {}?", kVariablePrefix, name, meant->name);
}

void add_unread_variables(const Config& config, const Environment& environment, std::vector<std::string>& out) {
  for (const auto& each : environment) {
    const std::string_view variable = each.first;
    if (!variable.starts_with(kVariablePrefix)) continue;
    const std::string_view name = variable.substr(kVariablePrefix.size());
    const auto sets = [&](const ConfigKey& key) { return variable == key.environment || variable == key.full_variable(); };
    if (is_service_link(name, each.second) || std::ranges::any_of(config_table(), sets)) continue;
    if (name == "CA_FILE") continue;  // The client libraries read it, often in the same shell.
    if (is_known_variable(name) || is_of_another_family(kBrokerProgram, name)) {
      if (each.second.empty() || each.second == "false") continue;
      if (std::string doubt = doubt_of_foreign_variable(name, config); !doubt.empty()) out.push_back(std::move(doubt));
      continue;
    }
    const std::vector<OwnVariable> own = own_variables(config);
    const OwnVariable* meant = meant_variable(name, own);
    out.push_back(
        fmt::format("unknown variable {} is ignored{}", variable, meant == nullptr ? "" : "; did you mean " + meant->name + "?"));
  }
}

// Why consumers cannot dial a broadcast address. It is empty if they can.
std::string_view host_defect(std::string_view host) {
  if (host.find("://") != host.npos) return "has a scheme";
  if (host == "0.0.0.0" || host == "::" || host == "[::]") return "is an address to listen on";
  if (split_host_port(host)) return "has a port, which belongs in network.advertised_tcp_port";
  if (is_ipv6(trimmed(host.substr(0, host.find('%')), "[]"))) return {};
  const auto fits = [](char c) {
    return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
  };
  return std::ranges::all_of(host, fits) ? "" : "is neither a host name nor an IP address";
}

constexpr std::string_view kIdleCa =
    "security.tls.client_ca_file is set, but clients are verified only with security.tls.client_auth = \"require-verify\"";

bool has_idle_ca(const Config::Tls& tls) {
  return tls.present && tls.client_ca_file && tls.effective_client_auth() != ClientAuth::require_verify;
}

// The CA also verifies auth servers. And the operator always names one, but says in so many words that it verifies no client.
bool explains_idle_ca(const Config& config) {
  const auto is_https = [](const std::string& address) {
    const auto server = parse_auth_server(address);
    return server && server->url.https;
  };
  return config.gives("security.tls.require_client_certificate") ||
         (config.gives("security.tls.client_auth") && config.security.tls.client_auth == ClientAuth::none) ||
         std::ranges::any_of(config.security.auth_http_addresses, is_https);
}

// A key of the same name in another section comes first.
std::string_view nearest_config_key(std::string_view name) {
  const auto last_part = [](std::string_view key) { return key.substr(key.rfind('.') + 1); };
  const std::vector<std::string_view> keys = config_keys();
  std::vector<std::string_view> namesakes;
  std::ranges::copy_if(keys, std::back_inserter(namesakes),
                       [&](std::string_view key) { return last_part(key) == last_part(name); });
  if (namesakes.empty()) return nearest_key(name, keys);
  return std::ranges::min(namesakes, {}, [&](std::string_view key) { return edit_distance(name, key); });
}

std::string unit_doubt(std::string_view key, const std::string& text) {
  const auto unit = SettingUnit::of(key);
  return unit ? unit->doubt(text) : "";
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
  if (auto idle = idle_security_setting(config))
    out.push_back(std::move(*idle));
  else if (has_idle_ca(config.security.tls) && config.security.tls.client_auth != ClientAuth::none)
    out.emplace_back(kIdleCa);
  if (config.security.publish_token_file && !config.security.admin_token_file && !config.security.users_file)
    out.emplace_back(
        "security.publish_token_file also closes the admin routes, so nobody can drain this Broker or change a Topic until you "
        "set security.admin_token_file");
  const std::string_view defect = host_defect(config.node.broadcast_address);
  if (!defect.empty() && !config.network.tcp_address.starts_with(io::kUnixForm))
    out.push_back(fmt::format("node.broadcast_address {} {}, so consumers that use a lookup may not reach this Broker",
                              json_quoted(config.node.broadcast_address), defect));
  return out;
}

std::vector<std::string> spelling_doubts(const Environment& environment, const Config& config) {
  std::vector<std::string> out;
  for (const ConfigKey& key : config_table()) {
    const auto* used = key.variable_in(environment);
    if (used == nullptr) continue;
    if (const std::string doubt = unit_doubt(key.name, used->second); !doubt.empty())
      out.push_back(fmt::format("{}: {}", used->first, doubt));
    if (const auto full = environment.find(key.full_variable()); full != environment.end() && full->second != used->second)
      out.push_back(fmt::format("{} is ignored, because {} is set too", full->first, used->first));
  }
  add_unread_variables(config, environment, out);
  return out;
}

std::optional<std::string> ambiguous_value(std::string_view key, const ConfigValue& value) {
  const auto* text = std::get_if<std::string>(&value);
  const std::string doubt = text != nullptr ? unit_doubt(key, *text) : "";
  return doubt.empty() ? std::nullopt : std::optional(fmt::format("{}: {}", key, doubt));
}

std::optional<std::string> misspelt_variable(const Environment& environment) {
  std::vector<OwnVariable> own;
  for (const ConfigKey& key : config_table()) {
    if (!key.environment.empty()) own.push_back({std::string(key.environment)});
    own.push_back({key.full_variable()});
    if (const auto* used = key.variable_in(environment))
      if (const std::string doubt = unit_doubt(key.name, used->second); !doubt.empty())
        return fmt::format("{} ({}): {}", used->first, key.name, doubt);
  }
  for (OwnVariable& other : variables_of(kBrokerProgram)) own.push_back(std::move(other));
  for (const auto& [variable, value] : environment)
    if (std::string refusal = variable_refusal(kBrokerProgram, own, variable, value); !refusal.empty()) return refusal;
  return std::nullopt;
}

std::optional<std::string> idle_security_setting(const Config& config) {
  const Config::Security& security = config.security;
  if (has_idle_ca(security.tls) && !explains_idle_ca(config)) return fmt::format("{}; set that, or remove the CA", kIdleCa);
  if (security.console_dead_letters && !security.can_trust_console())
    return "security.console_dead_letters needs security.console_token_file, because administration is protected";
  if (security.console_errors && !(security.console_dead_letters && security.shows_bodies()))
    return "security.console_errors has no effect: it needs security.console_dead_letters, and a Broker that shows bodies "
           "(see security.open_bodies)";
  return std::nullopt;
}

std::string key_hint(std::string_view name) {
  const std::string_view meant = nearest_config_key(name);
  return meant.empty() ? "" : fmt::format("; did you mean {}?", meant);
}

}  // namespace rq::broker
