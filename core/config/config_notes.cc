#include "core/config/config_notes.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/base/variables.h"
#include "core/config/config_keys.h"
#include "core/io/address_forms.h"

namespace rq::broker {
namespace {

// Our programs and scripts often share one environment. Here and below, a name is what follows kVariablePrefix.
bool is_read_elsewhere(std::string_view name) {
  constexpr std::string_view kFamilies[] = {"CONSOLE_", "DISCOVERY_", "KODO_", "OPERATOR_", "PROXY_"};
  constexpr std::string_view kNames =
      " ATTEMPTS AUTH_SECRET_FILE BIND BROKERS BROKER_HTTP_PORT BROKER_SERVICE CONFIG DEFAULT_DATA_PATH "
      "ENDPOINT_SLICE_TIMEOUT_MS FALLBACK_TOKEN_FILES KEY LISTEN_EVERYWHERE LOOKUP MESSAGE_ID NAME NAMESPACE "
      "PUBLISH_TOKEN_FILE REGISTRY_TOKEN_FILE SETUP TLS_CA TLS_CERT TLS_KEY TOKEN_FILE TRACEPARENT ";
  return kNames.find(fmt::format(" {} ", name)) != kNames.npos ||
         std::ranges::any_of(kFamilies, [&](std::string_view family) { return name.starts_with(family); });
}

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
    if (name == "URL" || name == "CA_FILE") continue;  // The client libraries read these, often in the same shell.
    if (is_read_elsewhere(name)) {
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

// The operator always names a CA file. It also writes require_client_certificate, which shows that the choice was made.
bool seems_to_verify_clients(const Config& config) {
  const Config::Tls& tls = config.security.tls;
  if (!tls.present || !tls.client_ca_file || tls.effective_client_auth() == ClientAuth::require_verify) return false;
  if (tls.client_auth != ClientAuth::none) return true;
  const auto is_https = [](const std::string& address) { return address.starts_with("https://"); };
  return !config.gives("security.tls.require_client_certificate") && !config.gives("security.tls.client_auth") &&
         std::ranges::none_of(config.security.auth_http_addresses, is_https);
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
  if (seems_to_verify_clients(config))
    out.emplace_back(
        "security.tls.client_ca_file is set, but clients are verified only with security.tls.client_auth = \"require-verify\"");
  if (config.security.console_dead_letters && !config.security.can_trust_console())
    out.emplace_back("security.console_dead_letters needs security.console_token_file, because administration is protected");
  if (config.security.console_errors && !(config.security.console_dead_letters && config.security.shows_bodies()))
    out.emplace_back(
        "security.console_errors has no effect: it needs security.console_dead_letters, and a Broker that shows bodies "
        "(see security.open_bodies)");
  const std::string_view defect = host_defect(config.node.broadcast_address);
  if (!defect.empty() && !config.network.tcp_address.starts_with(io::kUnixForm))
    out.push_back(fmt::format("node.broadcast_address {} {}, so consumers that use a lookup may not reach this Broker",
                              json_quoted(config.node.broadcast_address), defect));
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
  if (const auto config = load_config(file, environment)) add_unread_variables(*config, environment, out);
  return out;
}

}  // namespace rq::broker
