#include "core/flags/translate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/config/values.h"
#include "core/flags/addresses.h"
#include "core/flags/limits.h"
#include "core/io/address_forms.h"
#include "core/storage/format/format_files.h"

namespace rq::flags {
namespace {

constexpr std::int64_t kNodeIdMax = 1'023;
constexpr const char* kSystemRoots = "/etc/ssl/certs/ca-certificates.crt";

// Collects the keys of a file for rustqueued. Each step returns why the options are refused, if they are.
class Translator {
 public:
  using Refused = std::optional<std::string>;

  Translator(const Options& options, const Machine& machine, std::vector<std::string>& warnings)
      : options_(options), machine_(machine), warnings_(warnings) {}

  Refused run(const std::string& folder) {
    set_defaults();
    set_plain_values();
    set_storage(folder);
    set_peers();
    if (Refused refused = set_node()) return refused;
    if (Refused refused = set_auth()) return refused;
    if (Refused refused = set_tls()) return refused;
    return set_listeners();
  }
  const broker::ConfigFile& file() const { return file_; }

 private:
  void set(std::string_view flag, broker::ConfigValue value) { file_.emplace_back(find_flag(flag)->key, std::move(value)); }
  bool has_certificate() const { return !options_.text("tls-cert").empty() || !options_.text("tls-key").empty(); }

  // nsqd fills its volume, keeps a failing message for ever, and is given a few seconds to stop.
  void set_defaults() {
    file_ = {{"storage.feature_level", std::int64_t{storage::kKeyLevel}},
             {"storage.min_free_bytes", std::int64_t{64} << 20},
             {"storage.disk_high_watermark_percent", std::int64_t{100}},
             {"storage.disk_low_watermark_percent", std::int64_t{99}},
             {"queue.max_delivery_attempts", std::int64_t{0}},
             {"limits.close_after_publish_error", true},
             {"limits.independent", true},
             {"shutdown.grace_seconds", std::int64_t{2}}};
  }

  void set_plain_values() {
    for (const Flag& flag : table()) {
      if (flag.effect != Effect::sets) continue;
      Value value = options_.value(flag.name);
      if (auto* number = std::get_if<std::int64_t>(&value)) *number = within_range(flag, *number, warnings_);
      std::visit([&](const auto& each) { set(flag.name, each); }, value);
    }
  }

  void set_storage(const std::string& folder) {
    set("data-path", fmt::format("{}{}{}", folder, folder.ends_with('/') ? "" : "/", kDataFolder));
    file_.emplace_back("storage.nsqd_data_path", folder);
    for (const char* flag : {"mem-queue-size", "max-bytes-per-file"}) set(flag, std::max<std::int64_t>(1, options_.number(flag)));
  }

  Refused set_node() {
    const std::string host = machine_.host_name();
    const std::int64_t id = options_.given.contains("node-id") ? options_.number("node-id") : crc32c(bytes_of(host)) & kNodeIdMax;
    if (id < 0 || id > kNodeIdMax) return fmt::format("-node-id must be from 0 to {}, is {}", kNodeIdMax, id);
    if (const std::int64_t level = options_.number("max-deflate-level"); level < 1 || level > 9)
      return fmt::format("-max-deflate-level must be from 1 to 9, is {}", level);
    set("node-id", id + 1);
    const std::string address = options_.text("broadcast-address");
    const bool blank = trimmed(address, " \t\r\n\v\f").empty();
    if (blank && options_.given.contains("broadcast-address"))
      warnings_.emplace_back("-broadcast-address is empty, so the host name is used");
    set("broadcast-address", blank ? host : address);
    file_.emplace_back("node.hostname", host);
    return std::nullopt;
  }

  // nsqd starts with a peer that it can never reach, and logs each failure.
  bool reachable(std::string_view flag, const std::string& address) {
    if (is_host_port(address)) return true;
    warnings_.push_back(fmt::format("-{} {} is not host:port, and is left out", flag, rq::json_quoted(address)));
    return false;
  }

  void set_peers() {
    std::vector<std::string> lookups;
    for (const std::string& text : options_.list("lookupd-tcp-address"))
      if (std::string address = peer_address(trimmed(text, " ")); reachable("lookupd-tcp-address", address))
        lookups.push_back(std::move(address));
    set("lookupd-tcp-address", std::move(lookups));
    const std::string statsd = peer_address(options_.text("statsd-address"));
    if (!statsd.empty() && reachable("statsd-address", statsd)) set("statsd-address", statsd);
  }

  Refused set_auth() {
    std::vector<std::string> servers;
    for (const std::string& text : options_.list("auth-http-address")) {
      servers.push_back(peer_address(trimmed(text, " \t\r\n")));
      if (!broker::parse_auth_server(servers.back()))
        return fmt::format("-auth-http-address number {} must be host:port or an http:// or https:// URL", servers.size());
    }
    set("auth-http-address", std::move(servers));
    return std::nullopt;
  }

  Refused set_tls() {
    const std::string policy = options_.text("tls-client-auth-policy");
    std::int64_t required = options_.number("tls-required");
    if (required == kTlsOptional && !policy.empty()) required = kTlsEverywhere;
    if (!has_certificate() && required == kTlsOptional) return std::nullopt;
    if (options_.text("tls-cert").empty() || options_.text("tls-key").empty()) return "TLS needs both -tls-cert and -tls-key";
    for (const char* flag : {"tls-cert", "tls-key"}) set(flag, options_.text(flag));
    set("tls-required", required != kTlsOptional);
    file_.emplace_back("security.tls.required_for_http", required == kTlsEverywhere);

    if (policy == "require" || policy == "require-verify") {
      set("tls-client-auth-policy", policy);
    } else if (!policy.empty()) {
      warnings_.emplace_back("-tls-client-auth-policy is neither require nor require-verify, so clients need no certificate");
    }
    if (const std::string roots = options_.text("tls-root-ca-file"); !roots.empty()) {
      set("tls-root-ca-file", roots);
    } else if (policy == "require-verify") {
      set("tls-root-ca-file", std::string(kSystemRoots));
      warnings_.emplace_back("-tls-root-ca-file is not set, so every CA that the system trusts can vouch for a client");
    }
    if (const std::string version = options_.text("tls-min-version"); version >= "tls1.2") {
      set("tls-min-version", version);
    } else {
      warnings_.emplace_back("-tls-min-version is below tls1.2, which is the oldest version that is accepted");
    }
    return std::nullopt;
  }

  Refused set_listeners() {
    for (const std::string_view flag : {"tcp-address", "http-address", "https-address"}) {
      const std::string text = options_.text(flag);
      if (flag == "https-address" && (text.empty() || !has_certificate())) continue;
      const auto address =
          flag == "http-address" && text.empty() ? std::string(broker::kNoListener) : listen_address(text, machine_);
      if (!address) return fmt::format("-{} {}: {}", flag, rq::json_quoted(text), address.error());
      if (flag == "https-address" && address->starts_with(io::kUnixForm))
        return fmt::format("-{} {}: expected host:port", flag, rq::json_quoted(text));
      set(flag, *address);
    }
    return std::nullopt;
  }

  const Options& options_;
  const Machine& machine_;
  std::vector<std::string>& warnings_;
  broker::ConfigFile file_;
};

// Under /config/, these options keep the values that were given, because their keys have another form or do not exist.
void keep_given_options(const Options& options, broker::Config& config) {
  constexpr std::string_view kRewritten[] = {"data-path",     "tcp-address",    "http-address",
                                             "https-address", "mem-queue-size", "max-bytes-per-file"};
  config.given_options.push_back({"id", std::to_string(config.node.id - 1), true});
  for (const Flag& flag : table()) {
    const bool kept = flag.effect == Effect::none || flag.name == "log-prefix" || flag.key.starts_with("metrics.") ||
                      std::ranges::find(kRewritten, flag.name) != std::end(kRewritten);
    if (!kept || flag.name == "statsd-prefix") continue;  // The prefix is shown with its port filled in.
    const Value value = options.value(flag.name);
    if (const auto* text = std::get_if<std::string>(&value)) config.given_options.push_back({flag.file_key(), *text, false});
    if (const auto* number = std::get_if<std::int64_t>(&value))
      config.given_options.push_back({flag.file_key(), std::to_string(*number), true});
    if (const auto* on = std::get_if<bool>(&value))
      config.given_options.push_back({flag.file_key(), *on ? "true" : "false", true});
  }
}

}  // namespace

std::expected<Translation, std::string> translate(const Options& options, broker::Environment environment,
                                                  const Machine& machine) {
  Translation out;
  out.folder = machine.absolute(options.text("data-path"));
  Translator translator(options, machine, out.warnings);
  if (auto refused = translator.run(out.folder)) return std::unexpected(std::move(*refused));

  environment.erase("POD_NAME");  // Pods of nsqd have it for their broadcast address, also in a Deployment.
  broker::ConfigFile file = translator.file();
  const auto given = broker::load_config(file, environment);
  if (!given) return std::unexpected(given.error());
  const auto stored = machine.stored(given->storage.data_path);
  const Resources resources = machine.resources(given->storage.data_path);
  for (auto& fitted : fitted_keys(*given, resources)) file.push_back(std::move(fitted));
  for (const char* key : {"queue.ephemeral_channels_consume", "queue.bootstrap_window_yields"})
    file.emplace_back(key, !stored || stored->marked);
  if (auto cause = shortage(resources, given->storage.data_path); cause && stored) {
    out.warnings.push_back(std::move(*cause));
  } else {
    out.shortage = std::move(cause);
  }

  const auto alone = broker::load_config(file, {});
  const auto loaded = alone ? broker::load_config(file, environment) : alone;
  if (!loaded) return std::unexpected(loaded.error());
  out.overrides = broker::overrides(*alone, *loaded, environment);
  broker::Config& config = out.config = *loaded;

  // A container gets a new host name, and with it another default ID, each time that it is created.
  if (stored) {
    if (!environment.contains("RUSTQUEUE_NODE_ID")) config.node.id = stored->node_id.value_or(config.node.id);
    if (!environment.contains("RUSTQUEUE_STORAGE_FEATURE_LEVEL")) {
      config.storage.feature_level = stored->feature_level;
      if (stored->feature_level < storage::kJournalLevel)
        out.warnings.push_back(fmt::format("the data keeps feature level {}, until RUSTQUEUE_STORAGE_FEATURE_LEVEL={} raises it",
                                           stored->feature_level, storage::kJournalLevel));
    }
  }
  // Without a certificate it still verifies auth servers.
  if (const std::string roots = options.text("tls-root-ca-file"); !roots.empty()) config.security.tls.client_ca_file = roots;
  fit_sizes(config, out.warnings);
  config.logs_listeners = true;
  config.ignores_pollers = true;
  config.security.leaves_http_open = true;
  keep_given_options(options, config);
  return out;
}

}  // namespace rq::flags
