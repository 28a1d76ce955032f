#include "core/flags/config_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/json_writer.h"
#include "core/config/config_keys.h"

namespace rq::flags {
namespace {

// TOML has the escapes of JSON, and also forbids a bare DEL.
std::string toml_string(std::string_view text) {
  std::string out;
  for (const char c : rq::json_quoted(text)) out += c == '\x7f' ? std::string("\\u007f") : std::string(1, c);
  return out;
}

std::string toml_value(const broker::ConfigKey& key, const broker::ConfigSlot& slot) {
  if (const auto* list = std::get_if<std::vector<std::string>*>(&slot)) {
    std::string items;
    for (const std::string& item : **list)
      items += (items.empty() ? "" : ", ") + (key.name == "metrics.latency_quantiles" ? item : toml_string(item));
    return "[" + items + "]";
  }
  const bool bare = std::holds_alternative<std::uint64_t*>(slot) || std::holds_alternative<bool*>(slot);
  return bare ? broker::slot_text(slot) : toml_string(broker::slot_text(slot));
}

}  // namespace

std::string config_text(broker::Config config) {
  broker::Config defaults;
  // rustqueued refuses a CA that verifies no client, unless the file says so.
  const broker::Config::Tls& tls = config.security.tls;
  const bool has_idle_ca = tls.present && tls.client_ca_file && tls.effective_client_auth() != broker::ClientAuth::require_verify;
  std::string out;
  std::string_view section;
  for (const broker::ConfigKey& key : broker::config_table()) {
    const std::string value = toml_value(key, key.slot(config));
    const bool explains_ca = has_idle_ca && key.name == "security.tls.require_client_certificate";
    if (value == toml_value(key, key.slot(defaults)) && !explains_ca) continue;
    const std::size_t dot = key.name.rfind('.');
    const std::string_view own = key.name.substr(0, dot == std::string_view::npos ? 0 : dot);
    if (own == "security.tls" && !config.security.tls.present) {  // The section would turn TLS on.
      out += fmt::format("# {} = {} needs a certificate in its section.\n", key.name, value);
      continue;
    }
    if (own != section) out += fmt::format("\n[{}]\n", own);
    section = own;
    out += fmt::format("{} = {}\n", key.name.substr(dot + 1), value);
  }
  return out;
}

}  // namespace rq::flags
