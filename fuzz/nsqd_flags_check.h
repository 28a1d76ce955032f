// What must hold for any command line and file of nsqd. The fuzz target and the property tests share it.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/flags/config_text.h"
#include "core/flags/translate.h"
#include "services/rustqueued/options.h"

namespace rq::fuzz {

struct KnownMachine final : flags::Machine {
  std::string name = "queue-1";
  std::optional<Stored> data;
  flags::Resources given;

  std::string host_name() const override { return name; }
  std::string absolute(const std::string& path) const override { return path.starts_with('/') ? path : "/srv/" + path; }
  std::optional<std::string> ip_of(const std::string& host) const override {
    return host == "localhost" ? std::optional<std::string>("127.0.0.1") : std::nullopt;
  }
  std::optional<Stored> stored(const std::string&) const override { return data; }
  flags::Resources resources(const std::string&) const override { return given; }
};

// Either the options are refused with a reason, or they give a valid configuration that rustqueued reads back from its printed
// form. Returns the rule that is broken.
inline std::optional<std::string> broken_rule(const std::vector<std::string>& words, std::string_view file,
                                              const KnownMachine& machine) {
  auto options = flags::read_command_line(words);
  if (!options) return options.error().reason.empty() ? std::optional<std::string>("a refusal has no reason") : std::nullopt;
  if (service::add_nsqd_text(*options, "nsqd.cfg", file)) return std::nullopt;
  const auto translated = flags::translate(*options, {}, machine);
  if (!translated) return std::nullopt;
  const broker::Config& config = translated->config;
  if (const auto violated = broker::validate(config)) return "the configuration is invalid: " + *violated;

  const bool closed = options->number("tls-required") != flags::kTlsOptional || !options->text("tls-client-auth-policy").empty();
  if (closed != config.security.tls.required) return "TLS is required by one side only";
  if (options->list("auth-http-address").size() != config.security.auth_http_addresses.size()) return "an auth server is lost";

  const std::string text = flags::config_text(config);
  if (std::ranges::any_of(text, [](char c) { return (c & 0x80) != 0; })) return std::nullopt;  // TOML holds only UTF-8.
  const auto again = service::load_text("printed", text, {});
  if (!again) return "the printed file is refused: " + again.error();
  for (const std::string_view key : broker::config_keys()) {
    if (key == "security.tls.client_ca_file" && !config.security.tls.present) continue;
    if (broker::config_value_text(*again, key) != broker::config_value_text(config, key))
      return "the printed file changes " + std::string(key);
  }
  return broker::validate(*again);
}

}  // namespace rq::fuzz
