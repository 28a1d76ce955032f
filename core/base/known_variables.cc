#include "core/base/known_variables.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/edit_distance.h"
#include "core/base/text.h"

namespace rq {
namespace {

// The lists are separated by blanks, and their names follow kVariablePrefix.
struct VariableReader {
  std::string_view program;
  std::string_view families;  // Any name that begins like this is the program's to judge.
  std::string_view names;
};

// The Broker's families are the sections of its configuration, so a new key needs an entry only if it resembles another
// program's.
constexpr VariableReader kVariableReaders[] = {
    {"rustqueued", "NODE_ NETWORK_ WEBSOCKET_ STORAGE_ QUEUE_ SECURITY_ LIMITS_ METRICS_ SHUTDOWN_",
     "BOOTSTRAP_RETENTION_SECONDS BOOTSTRAP_WINDOW_YIELDS BROADCAST_ADDRESS BROKER_DISCOVERY_URLS CONFIG "
     "CONNECTION_DELIVERY_INFLIGHT_BYTES CONNECTION_PUBLISH_INFLIGHT_BYTES DATA_PATH DEAD_LETTER_SUFFIX DEFAULT_DATA_PATH "
     "DETAILED_QUEUE_METRICS DISCONNECT_ON_RETRIABLE_PUBLISH_ERROR DISK_HIGH_WATERMARK_PERCENT DISK_LOW_WATERMARK_PERCENT "
     "DISK_PRESSURE_GRACE_SECONDS EPHEMERAL_CHANNELS_CONSUME HTTP_ADDRESS HTTP_BODY_TIMEOUT_MS IO_THREADS KODO_HTTP_ADDRESS "
     "LISTEN_EVERYWHERE LOG_FORMAT MAINTENANCE_STARTUP_DELAY_SECONDS MAX_BODY_BYTES MAX_DELIVERY_ATTEMPTS "
     "MAX_DETAILED_METRIC_SERIES MAX_MESSAGE_BYTES MAX_PUBLISH_WORKERS MAX_TOPICS MESSAGE_INDEX_CACHE_BYTES "
     "MESSAGE_RETENTION_SECONDS MIN_FREE_BYTES NSQD_DATA_PATH NSQLOOKUPD_TCP_ADDRESSES OPERATOR_ADOPT_LEVEL "
     "OPERATOR_LEAVING_BROKER OPERATOR_NEW_DATA_LEVEL OPERATOR_NEW_INSTALLATION PROTECTIVE_EVICTION_ENABLED PUBLISH_ACK_MODE "
     "PUBLISH_WORKER_IDLE_SECONDS RELAXED_SYNC_BYTES RELAXED_SYNC_INTERVAL_MS RELAXED_SYNC_MESSAGES SCRUB_BYTES_PER_SECOND "
     "SHUTDOWN_GRACE_SECONDS TCP_ADDRESS TCP_COMMAND_TIMEOUT_MS TOPICS_FILE UNSYNCED_FINISHES USERS_FILE "
     "WEBSOCKET_ALLOWED_ORIGINS"},
    {"rustqueue-proxy", "PROXY_",
     "DISCOVERY_URLS KODO_CLEANUP_ENABLED KODO_COMPATIBILITY_ENABLED KODO_GATEWAY_ORDINAL LISTEN_EVERYWHERE LOG_FORMAT "
     "PROXY_BROKER_CA_FILE PROXY_HTTPS_ADDRESS PROXY_HTTP_ADDRESS PROXY_HTTP_BODY_TIMEOUT_MS PROXY_HTTP_ORIGINS "
     "PROXY_MAX_BODY_BYTES PROXY_MAX_CONNECTIONS PROXY_MAX_INFLIGHT_BYTES PROXY_MAX_MESSAGE_BYTES "
     "PROXY_REFUSE_CHANNEL_DELETE PROXY_SHUTDOWN_DELAY_SECONDS PROXY_SHUTDOWN_GRACE_SECONDS PROXY_TCP_ADDRESS "
     "PROXY_TCP_COMMAND_TIMEOUT_MS PROXY_TCP_MAX_CONNECTION_AGE_SECONDS PROXY_TCP_OPAQUE PROXY_TCP_RETRY_BUFFER_BYTES "
     "PROXY_TLS_CERT_FILE PROXY_TLS_KEY_FILE"},
    {"rustqueue-discovery", "DISCOVERY_",
     "BROKERS BROKER_HTTP_PORT BROKER_SERVICE DISCOVERY_ADDRESS DISCOVERY_EXTERNAL_ADDRESS DISCOVERY_EXTERNAL_BROKERS_FILE "
     "DISCOVERY_SHUTDOWN_DELAY_SECONDS ENDPOINT_SLICE_TIMEOUT_MS FALLBACK_TOKEN_FILES KODO_CLEANUP_ENABLED "
     "KODO_COMPATIBILITY_ENABLED KODO_GATEWAY_ADDRESS LISTEN_EVERYWHERE LOG_FORMAT REGISTRY_TOKEN_FILE "
     "WEBSOCKET_ALLOWED_ORIGINS"},
    {"rustqueue-console", "CONSOLE_",
     "BROKER_HTTP_PORT CONSOLE_ADDRESS CONSOLE_BASE_PATH CONSOLE_BROKERS CONSOLE_CATALOG_REFRESH_SECONDS "
     "CONSOLE_DEAD_LETTERS CONSOLE_DISCOVERY CONSOLE_GRACE_SECONDS CONSOLE_HISTORY_MINUTES CONSOLE_MANAGEMENT_ENABLED "
     "CONSOLE_MANAGEMENT_HOSTS CONSOLE_MANAGEMENT_UNLOCK_SECONDS CONSOLE_MANAGEMENT_USERS CONSOLE_POLL_SECONDS "
     "CONSOLE_STATIC_DIR CONSOLE_TOKEN_FILE CONSOLE_TOMBSTONE_SECONDS CONSOLE_USER_HEADER LISTEN_EVERYWHERE LOG_FORMAT NAME"},
    {"rustqueue-operator", "OPERATOR_", "LISTEN_EVERYWHERE LOG_FORMAT OPERATOR_ADDRESS OPERATOR_CLUSTER_READ"},
    {"rustqueuectl", "",
     "AUTH_SECRET_FILE BROKERS CONSOLE_TOKEN_FILE LOG_FORMAT LOOKUP NAME NAMESPACE PUBLISH_TOKEN_FILE TLS_CA TLS_CERT "
     "TLS_KEY TOKEN_FILE"},
    {"a command of rustqueuectl consume", "", "ATTEMPTS KEY MESSAGE_ID TRACEPARENT"},
    {"the client libraries", "", "CA_FILE TOKEN URL"},
    {"compose.yaml and the scripts", "", "BIND SETUP"},
};

std::vector<std::string_view> blank_separated(std::string_view list) {
  std::vector<std::string_view> out;
  while (!list.empty()) {
    out.push_back(list.substr(0, list.find(' ')));
    list.remove_prefix(std::min(out.back().size() + 1, list.size()));
  }
  return out;
}

bool has_any_word(std::string_view name, std::string_view words) {
  const std::string padded = fmt::format("_{}_", lower(name));
  return std::ranges::any_of(blank_separated(words),
                             [&](std::string_view word) { return padded.contains(fmt::format("_{}_", word)); });
}

}  // namespace

std::vector<OwnVariable> variables_of(std::string_view program) {
  std::vector<OwnVariable> out;
  for (const VariableReader& reader : kVariableReaders)
    if (reader.program == program)
      for (const std::string_view name : blank_separated(reader.names))
        out.push_back({fmt::format("{}{}", kVariablePrefix, name)});
  return out;
}

bool is_known_variable(std::string_view name) {
  return std::ranges::any_of(kVariableReaders, [&](const VariableReader& reader) {
    return std::ranges::count(blank_separated(reader.names), name) > 0;
  });
}

bool is_of_another_family(std::string_view program, std::string_view name) {
  const auto begins_it = [&](std::string_view family) { return name.starts_with(family); };
  return std::ranges::any_of(kVariableReaders, [&](const VariableReader& reader) {
    return reader.program != program && std::ranges::any_of(blank_separated(reader.families), begins_it);
  });
}

std::string variable_refusal(std::string_view program, std::span<const OwnVariable> own, std::string_view variable,
                             std::string_view value) {
  if (!variable.starts_with(kVariablePrefix) || value.empty()) return {};
  const std::string_view name = variable.substr(kVariablePrefix.size());
  if (std::ranges::find(own, variable, &OwnVariable::name) != own.end() || is_service_link(name, value) ||
      is_known_variable(name))
    return {};

  const OwnVariable* meant = meant_variable(name, own);
  const std::size_t distance = meant == nullptr ? SIZE_MAX : edit_distance(variable, meant->name);
  // A client that misses its token gets an error anyway, but one that misses its CA sends everything in clear text.
  const bool protects = has_any_word(
      name, program == "rustqueuectl" ? "ca cert ssl tls" : "auth cert password secret security ssl tls token users");
  // A single word such as VERSION ends the name of some setting, but hardly ever stands for it.
  bool near = protects || (meant != nullptr && (name.contains('_') || distance <= name.size() / 3));
  if (is_of_another_family(program, name)) near = distance <= 2 || (meant != nullptr && meant->name.contains(name));
  if (!near) return {};
  if (meant != nullptr) return fmt::format("unknown variable {}; did you mean {}?", variable, meant->name);
  return fmt::format("unknown variable {}; {} has no such security setting, so correct or unset it", variable, program);
}

}  // namespace rq
