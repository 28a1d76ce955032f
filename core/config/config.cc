// Loading: the flat file and the environment over the defaults.
#include "core/config/config.h"

#include <algorithm>
#include <charconv>

#include "core/base/edit_distance.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/listen_default.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/config/config_keys.h"
#include "core/config/config_notes.h"
#include "core/config/values.h"
#include "core/http/url_secrets.h"
#include "core/io/address_forms.h"

namespace rq::broker {
namespace {

using Failure = std::optional<std::string>;

bool all_digits(std::string_view text) {
  if (text.empty()) return false;
  for (char c : text)
    if (c < '0' || c > '9') return false;
  return true;
}

std::optional<std::uint64_t> parse_u64(std::string_view text) {
  if (!all_digits(text)) return std::nullopt;
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// Items trimmed, blanks dropped.
std::vector<std::string> tidy(const std::vector<std::string>& items) {
  std::vector<std::string> out;
  for (const std::string& item : items)
    if (std::string_view text = trimmed(item, " \t\r\n"); !text.empty()) out.emplace_back(text);
  return out;
}

std::vector<std::string> split_commas(std::string_view text) {
  std::vector<std::string> out;
  for (;;) {
    const std::size_t comma = text.find(',');
    out.emplace_back(text.substr(0, comma));
    if (comma == std::string_view::npos) return out;
    text.remove_prefix(comma + 1);
  }
}

const char* type_name(const ConfigValue& value) {
  static constexpr const char* kNames[] = {"a table or another type", "an integer", "a boolean", "a string", "a list of strings"};
  return kNames[value.index()];
}

std::string one_of(std::span<const std::string_view> names) {
  std::string out = "must be one of";
  for (std::string_view name : names) {
    out += out.back() == 'f' ? " " : ", ";
    out += name;
  }
  return out;
}

template <class Enum>
Failure set_enum(Enum& out, std::string_view text) {
  const auto names = enum_names(&out);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i] != text) continue;
    out = static_cast<Enum>(i);
    return std::nullopt;
  }
  return one_of(names);
}

Failure check_text(const ConfigKey& key, std::string_view text) {
  if (key.name == "network.http_address" && text == kNoListener) return std::nullopt;
  if (key.form == ConfigKey::Form::address && !is_listen_address(text))
    return "must be an IP:port literal, \":port\" for every address of this machine, or \"unix:PATH\" with a path of up to " +
           std::to_string(io::kUnixPathBytesMax) + " bytes";
  if (key.name == "metrics.statsd_address" && !is_host_port(text)) return "must be host:port";
  if ((key.name.ends_with("data_path") || key.name == "security.users_file") && text.empty()) return "must not be empty";
  return std::nullopt;
}

Failure check_list(const ConfigKey& key, const std::vector<std::string>& items) {
  if (key.name == "security.auth_http_addresses") {
    for (const std::string& item : items)
      if (!parse_auth_server(item))
        return "must be host:port or an http:// or https:// URL, found \"" + http::without_secrets(item) + "\"" +
               (item.find('@') == item.npos ? "" : " (write % in a user or password as %25; a user cannot have a colon)");
  }
  if (key.name == "node.discovery_urls") {
    for (const std::string& item : items)
      if (!parse_discovery_url(item)) return "must be host:port or an http:// or https:// URL, found \"" + item + "\"";
  }
  if (key.name == "metrics.latency_quantiles") {
    if (items.size() > kQuantilesMax) return "has too many items, at most " + std::to_string(kQuantilesMax);
    for (const std::string& item : items)
      if (!parse_quantile(item)) return "must be numbers above 0 and at most 1, found " + item;
  }
  if (key.name != "network.nsqlookupd_tcp_addresses") return std::nullopt;
  if (items.size() > kLookupServersMax) return "has too many items, at most " + std::to_string(kLookupServersMax);
  for (const std::string& item : items)
    if (!is_host_port(item)) return "must be host:port, found \"" + item + "\"";
  return std::nullopt;
}

Failure check_ceiling(const ConfigKey& key, std::uint64_t value) {
  if (value > key.ceiling) return "is out of range, at most " + std::to_string(key.ceiling);
  return std::nullopt;
}

Failure set_quantity(const ConfigKey& key, const SettingUnit& unit, std::string_view text, std::uint64_t& out) {
  const auto value = unit.parse(text);
  if (!value) return "expected " + std::string(unit.expected) + ", found " + json_quoted(text);
  out = *value;
  return check_ceiling(key, out);
}

// One value of the file into its place; the failure says what is wrong with it, without the key's name.
struct FileSetter {
  const ConfigKey& key;
  const ConfigValue& value;

  Failure expected(const char* what) const { return std::string("expected ") + what + ", found " + type_name(value); }

  Failure operator()(std::uint64_t* out) const {
    const auto* text = std::get_if<std::string>(&value);
    if (const auto unit = SettingUnit::of(key.name); unit && text != nullptr) return set_quantity(key, *unit, *text, *out);
    const auto* number = std::get_if<std::int64_t>(&value);
    if (number == nullptr) return expected("an integer");
    if (*number < 0) return "is out of range, at least 0";
    *out = static_cast<std::uint64_t>(*number);
    return check_ceiling(key, *out);
  }
  Failure operator()(bool* out) const {
    const auto* flag = std::get_if<bool>(&value);
    if (flag == nullptr) return expected("a boolean");
    *out = *flag;
    return std::nullopt;
  }
  Failure operator()(std::string* out) const {
    const auto* text = std::get_if<std::string>(&value);
    if (text == nullptr) return expected("a string");
    *out = *text;
    return check_text(key, *text);
  }
  Failure operator()(std::optional<std::string>* out) const { return (*this)(&out->emplace()); }
  Failure operator()(std::vector<std::string>* out) const {
    const auto* list = std::get_if<std::vector<std::string>>(&value);
    if (list == nullptr) return expected("a list of strings");
    *out = tidy(*list);
    return check_list(key, *out);
  }
  template <class Enum>
  Failure operator()(Enum* out) const {
    const auto* text = std::get_if<std::string>(&value);
    if (text == nullptr) return expected("a string");
    return set_enum(*out, *text);
  }
};

// One environment variable into its place.
struct EnvironmentSetter {
  const ConfigKey& key;
  const std::string& text;

  Failure operator()(std::uint64_t* out) const {
    const auto number = parse_u64(text);
    if (const auto unit = SettingUnit::of(key.name); unit && !number) return set_quantity(key, *unit, text, *out);
    if (!number) return "must be an integer in decimal";
    *out = *number;
    return check_ceiling(key, *out);
  }
  Failure operator()(bool* out) const {
    if (text != "true" && text != "false") return "must be true or false";
    *out = text == "true";
    return std::nullopt;
  }
  Failure operator()(std::string* out) const {
    *out = text;
    return check_text(key, text);
  }
  Failure operator()(std::optional<std::string>* out) const { return (*this)(&out->emplace()); }
  Failure operator()(std::vector<std::string>* out) const {
    *out = tidy(split_commas(text));
    return check_list(key, *out);
  }
  template <class Enum>
  Failure operator()(Enum* out) const {
    return set_enum(*out, text);
  }
};

std::string section_hint(std::string_view name) {
  std::vector<std::string_view> sections;
  for (const ConfigKey& key : config_table())
    if (key.name.contains('.')) sections.push_back(key.name.substr(0, key.name.rfind('.')));
  const std::string_view meant = name == "tls" ? "security.tls" : nearest_key(name, sections);
  return meant.empty() ? "" : "; did you mean [" + std::string(meant) + "]?";
}

Failure apply_file(Config& config, const ConfigFile& file) {
  for (const auto& [name, value] : file) {
    const bool table = std::holds_alternative<std::monostate>(value);
    if (name == "security.tls" || name.starts_with("security.tls.")) config.security.tls.present = true;
    if (table && is_config_section(name)) continue;
    const ConfigKey* key = find_config_key(name);
    if (key == nullptr) {
      if (is_config_section(name)) return name + ": expected a table, found " + type_name(value);
      return table ? "unknown section or type of value: " + name + section_hint(name) : "unknown key: " + name + key_hint(name);
    }
    if (Failure failure = std::visit(FileSetter{*key, value}, key->slot(config))) return name + ": " + *failure;
    config.given_keys.push_back(key->name);
  }
  return std::nullopt;
}

// The number after the last "-" of a StatefulSet's Pod name, plus 1.
Failure apply_pod_name(Config& config, const std::string& pod) {
  const std::size_t dash = pod.rfind('-');
  const auto ordinal = dash == std::string::npos ? std::nullopt : parse_u64(std::string_view(pod).substr(dash + 1));
  if (!ordinal || *ordinal == UINT64_MAX) return "POD_NAME: no ordinal after the last \"-\", which node.id is derived from";
  config.node.id = *ordinal + 1;
  return std::nullopt;
}

Failure apply_environment(Config& config, const Environment& environment) {
  for (const ConfigKey& key : config_table()) {
    const auto* found = key.variable_in(environment);
    if (found == nullptr) continue;
    // A switch at its default asks for nothing. Any other value must not end in a Broker without TLS.
    if (key.name.starts_with("security.tls.") &&
        (key.name.ends_with("_file") || found->second != config_value_text({}, key.name)))
      config.security.tls.present = true;
    if (Failure failure = std::visit(EnvironmentSetter{key, found->second}, key.slot(config)))
      return found->first + " (" + std::string(key.name) + "): " + *failure;
    config.given_keys.push_back(key.name);
  }
  const auto pod = environment.find("POD_NAME");
  config.in_pod = pod != environment.end();
  if (!config.in_pod || environment.contains("RUSTQUEUE_NODE_ID")) return std::nullopt;
  return apply_pod_name(config, pod->second);
}

// An env file or a Compose list can leave these around a value, and no host name has them.
void unwrap_host(std::string& host) {
  if (const std::string_view inner = trimmed(host, " \t\r\n\"'"); !inner.empty()) host = std::string(inner);
}

// A Broker that gives its clients a remote address expects remote clients.
Failure choose_listeners(Config& config, const Environment& environment) {
  const auto variable = environment.find(std::string(kListenEverywhereVariable));
  const std::string_view everywhere = variable == environment.end() ? std::string_view("false") : variable->second;
  if (everywhere != "true" && everywhere != "false") return variable->first + ": must be true or false";
  const std::string_view own = trimmed(config.node.broadcast_address, "[]");
  const std::string_view loopback = is_ipv4(own) || is_ipv6(own) ? own : "127.0.0.1";
  const auto address = [&](std::uint16_t port) {
    return everywhere == "true" || !is_loopback_host(own) ? ":" + std::to_string(port) : join_host_port(loopback, port);
  };
  if (!config.gives("network.tcp_address")) config.network.tcp_address = address(4150);
  if (!config.gives("network.http_address")) config.network.http_address = address(4151);
  return std::nullopt;
}

}  // namespace

bool Config::gives(std::string_view key) const { return std::ranges::find(given_keys, key) != given_keys.end(); }

bool is_socket_address(std::string_view text) {
  const auto parts = split_host_port(text);
  return parts && (is_ipv4(parts->host) || is_ipv6(parts->host));
}

bool is_listen_address(std::string_view text) {
  if (text.starts_with(io::kUnixForm))
    return text.size() > io::kUnixForm.size() && text.size() <= io::kUnixForm.size() + io::kUnixPathBytesMax;
  return is_socket_address(text.starts_with(':') ? "0.0.0.0" + std::string(text) : std::string(text));
}

std::expected<Config, std::string> load_config(const ConfigFile& file, const Environment& environment) {
  Config config;
  if (const auto usual = environment.find(kDefaultDataPathVariable); usual != environment.end() && !usual->second.empty())
    config.storage.data_path = usual->second;
  if (Failure failure = apply_file(config, file)) return std::unexpected(*failure);
  if (Failure failure = apply_environment(config, environment)) return std::unexpected(*failure);
  unwrap_host(config.node.broadcast_address);
  if (Failure failure = choose_listeners(config, environment)) return std::unexpected(*failure);
  // Otherwise a client would get around the check by not starting TLS.
  if (config.security.tls.requires_certificate()) config.security.tls.required = true;
  return config;
}

}  // namespace rq::broker
