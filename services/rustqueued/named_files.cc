#include "services/rustqueued/named_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/broker/node/topics_file.h"
#include "core/config/values.h"
#include "core/io/token_file.h"
#include "services/program/topics_file.h"
#include "services/program/topics_sources.h"
#include "services/program/users_file.h"
#include "services/rustqueued/config_file.h"

namespace rq::service {
namespace {

real::TlsOptions tls_options(const broker::Config::Tls& tls) {
  real::TlsOptions options;
  options.certificate.file = tls.certificate_file;
  options.private_key.file = tls.private_key_file;
  options.tls1_3_only = tls.min_version == broker::TlsVersion::tls1_3;
  switch (tls.effective_client_auth()) {
    case broker::ClientAuth::none:
      break;
    case broker::ClientAuth::request:
      options.client_certificates = real::ClientCertificates::request;
      break;
    case broker::ClientAuth::require:
      options.client_certificates = real::ClientCertificates::require;
      break;
    case broker::ClientAuth::require_verify:
      options.client_certificates = real::ClientCertificates::require_verify;
      options.ca.file = tls.client_ca_file.value_or("");
      break;
  }
  return options;
}

bool asks_over_tls(const broker::Config& config) {
  const auto& addresses = config.security.auth_http_addresses;
  return std::any_of(addresses.begin(), addresses.end(), [](const std::string& address) {
    const auto server = broker::parse_auth_server(address);
    return server && server->url.https;
  });
}

std::expected<std::vector<std::string>, std::string> check_topics_file(const broker::Config& config) {
  const std::string path = config.queue.topics_file.value_or("");
  if (path.empty()) return {};
  if (!FileProbe().exists(path)) {
    if (!config.in_pod) return std::unexpected(fmt::format("topics file {}: {}", path, broker::kTopicsFileMissing));
    return std::vector{fmt::format("topics file {} does not exist, and counts as empty", path)};
  }
  const auto text = read_topics({path}, config.queue.dead_letter_suffix);
  if (!text) return std::unexpected(text.error());
  declared::Parsed parsed = topics_parser_of(config)(*text);
  if (!parsed) return std::unexpected(fmt::format("topics file {}: {}", path, parsed.error()));
  broker::warn_of_excess(*parsed, config.queue.max_topics);
  declared::warn_of_delays(*parsed, config.storage.feature_level);
  for (std::string& warning : parsed->warnings) warning = fmt::format("topics file {}: {}", path, warning);
  return std::move(parsed->warnings);
}

std::expected<void, std::string> check_users_file(const broker::Config& config) {
  if (!config.security.users_file) return {};
  const std::string& path = *config.security.users_file;
  const auto text = read_text(path, "users file", users::kFileBytesMax);
  if (!text) return std::unexpected(text.error());
  if (const users::Parsed parsed = parse_users_file(*text); !parsed)
    return std::unexpected(fmt::format("users file {}: {}", path, parsed.error()));
  return {};
}

std::expected<void, std::string> check_token_files(const broker::Config::Security& security) {
  for (const auto& path :
       {security.publish_token_file, security.admin_token_file, security.registry_token_file, security.console_token_file}) {
    if (!path) continue;
    const auto text = read_text(*path, "token file", io::TokenFile::kBytesMax);
    if (!text) return std::unexpected(text.error());
    if (const auto token = io::parse_token(*text); !token)
      return std::unexpected(fmt::format("token file {} {}", *path, token.error()));
  }
  return {};
}

std::expected<void, std::string> check_certificates(const broker::Config& config) {
  if (const auto served = served_tls(config))
    if (const auto made = real::tls_server_context(*served); !made) return std::unexpected("security.tls: " + made.error());
  if (const auto trusted = auth_server_tls(config))
    if (const auto made = real::tls_client_context(*trusted); !made) return std::unexpected("security.tls: " + made.error());
  return {};
}

}  // namespace

std::optional<real::TlsOptions> served_tls(const broker::Config& config) {
  return config.security.tls.present ? std::optional(tls_options(config.security.tls)) : std::nullopt;
}

std::optional<real::TlsOptions> auth_server_tls(const broker::Config& config) {
  if (!asks_over_tls(config)) return std::nullopt;
  real::TlsOptions options;
  options.ca.file = config.security.tls.client_ca_file.value_or("");
  options.tls1_3_only = config.security.tls.min_version == broker::TlsVersion::tls1_3;
  return options;
}

declared::FileParser topics_parser_of(const broker::Config& config) {
  if (config.throwaway) return &parse_dev_topics_file;
  return config.in_pod ? &parse_pod_topics_file : &parse_topics_file;
}

std::expected<std::vector<std::string>, std::string> check_named_files(const broker::Config& config) {
  for (const auto& checked : {check_certificates(config), check_token_files(config.security), check_users_file(config)})
    if (!checked) return std::unexpected(checked.error());
  return check_topics_file(config);
}

}  // namespace rq::service
