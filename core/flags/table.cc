#include "core/flags/table.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::flags {
namespace {

// tests/lint/reference.py reads these rows.
// clang-format off
constexpr Flag kFlags[] = {
    {"config", Type::text, "", Effect::acts, "",
     "The TOML file of nsqd. A flag replaces its value in the file, and unknown keys are ignored."},
    {"version", Type::boolean, "false", Effect::acts, "", "Prints the version and exits."},
    {"print-config", Type::boolean, "false", Effect::acts, "", "Prints the equivalent file for rustqueued and exits."},
    {"log-level", Type::log_level, "info", Effect::logs, "", "One of debug, info, warn, error and fatal."},
    {"log-prefix", Type::text, "[nsqd] ", Effect::logs, "", "The text before each line of the log."},
    {"data-path", Type::text, "", Effect::derives, "storage.data_path",
     "An existing directory, by default the working directory. The Broker imports nsqd's files into its subdirectory rustqueue-data."},
    {"node-id", Type::integer, "", Effect::derives, "node.id",
     "0 to 1023, by default a hash of the host name. New data gets this number plus 1 as its ID, and keeps it."},

    {"tcp-address", Type::text, "0.0.0.0:4150", Effect::derives, "network.tcp_address",
     "The host:port of the NSQ protocol. Any other text is the path of a Unix socket."},
    {"http-address", Type::text, "0.0.0.0:4151", Effect::derives, "network.http_address",
     "The same for HTTP. An empty address turns the listener off."},
    {"https-address", Type::text, "0.0.0.0:4152", Effect::derives, "network.https_address",
     "The host:port of HTTPS, which listens if there is a certificate. An empty address turns it off."},
    {"broadcast-address", Type::text, "", Effect::derives, "node.broadcast_address",
     "The address that nsqlookupd gives to consumers, by default the host name."},
    {"broadcast-tcp-port", Type::integer, "0", Effect::sets, "network.advertised_tcp_port",
     "The NSQ port that nsqlookupd gives out. 0 is the port of the listener."},
    {"broadcast-http-port", Type::integer, "0", Effect::sets, "network.advertised_http_port", "The same for HTTP."},
    {"lookupd-tcp-address", Type::list, "", Effect::derives, "network.nsqlookupd_tcp_addresses",
     "The host:port of an nsqlookupd. Repeat the flag for each server."},
    {"auth-http-address", Type::list, "", Effect::derives, "security.auth_http_addresses",
     "The host:port or URL of an auth server. Repeat the flag for each server."},
    {"http-client-request-timeout", Type::duration, "5s", Effect::sets, "limits.auth_timeout_ms",
     "The time limit of a request to an auth server."},
    {"http-client-connect-timeout", Type::duration, "2s", Effect::none, "", "Connecting may take 2 s at most."},

    {"max-msg-size", Type::integer, "1048576", Effect::sets, "queue.max_message_bytes",
     "The largest message in bytes, up to 100 MiB."},
    {"max-body-size", Type::integer, "5242880", Effect::sets, "limits.max_body_bytes",
     "The largest MPUB in bytes, up to 128 MiB."},
    {"msg-timeout", Type::duration, "60s", Effect::sets, "queue.message_timeout_ms",
     "How long a consumer may hold a message, unless it asks for another timeout."},
    {"max-msg-timeout", Type::duration, "15m", Effect::sets, "queue.max_message_timeout_ms",
     "The longest timeout that IDENTIFY or TOUCH can obtain."},
    {"max-req-timeout", Type::duration, "1h", Effect::sets, "queue.max_defer_ms", "The longest delay of REQ and DPUB."},
    {"max-rdy-count", Type::integer, "2500", Effect::sets, "limits.max_rdy_count", "The highest RDY count."},
    {"max-channel-consumers", Type::integer, "0", Effect::sets, "limits.max_channel_consumers",
     "The most consumers of one Channel. 0 is no limit."},
    {"max-heartbeat-interval", Type::duration, "60s", Effect::sets, "limits.max_heartbeat_interval_ms",
     "The longest heartbeat interval that a client may ask for."},
    {"max-output-buffer-size", Type::integer, "65536", Effect::sets, "limits.max_output_buffer_size",
     "The largest output buffer that a client may ask for."},
    {"output-buffer-timeout", Type::duration, "250ms", Effect::sets, "limits.output_buffer_timeout_ms",
     "The default that IDENTIFY reports. Messages never wait for it."},
    {"min-output-buffer-timeout", Type::duration, "25ms", Effect::sets, "limits.min_output_buffer_timeout_ms",
     "The shortest such timeout that a client may ask for."},
    {"max-output-buffer-timeout", Type::duration, "30s", Effect::sets, "limits.max_output_buffer_timeout_ms",
     "The longest such timeout that a client may ask for."},
    {"snappy", Type::boolean, "true", Effect::sets, "network.snappy_enabled", "Offers Snappy compression."},
    {"deflate", Type::boolean, "true", Effect::sets, "network.deflate_enabled", "Offers Deflate compression."},
    {"max-deflate-level", Type::integer, "6", Effect::sets, "network.max_deflate_level", "The highest Deflate level, 1 to 9."},

    {"mem-queue-size", Type::integer, "10000", Effect::derives, "queue.ephemeral_queue_messages",
     "The length of an ephemeral queue, at least 1. All other messages are on disk."},
    {"max-bytes-per-file", Type::integer, "104857600", Effect::derives, "storage.max_segment_bytes",
     "The size of a segment file. It is raised to hold the largest publish."},
    {"sync-every", Type::integer, "2500", Effect::none, "", "Every publish is synced before its OK."},
    {"sync-timeout", Type::duration, "2s", Effect::none, "", "Every publish is synced before its OK."},
    {"queue-scan-selection-count", Type::integer, "20", Effect::none, "", "Timeouts need no scan."},
    {"queue-scan-worker-pool-max", Type::integer, "4", Effect::none, "", "Timeouts need no scan."},
    {"verbose", Type::boolean, "false", Effect::none, "", "nsqd ignores it too."},
    {"worker-id", Type::boolean, "false", Effect::none, "", "nsqd ignores it too."},
    {"topology-region", Type::text, "", Effect::none, "", "It is newer than nsqd 1.3.0. No consumer is preferred."},
    {"topology-zone", Type::text, "", Effect::none, "", "It is newer than nsqd 1.3.0. No consumer is preferred."},

    {"tls-cert", Type::text, "", Effect::derives, "security.tls.certificate_file", "The certificate chain of the server."},
    {"tls-key", Type::text, "", Effect::derives, "security.tls.private_key_file", "The private key of the server."},
    {"tls-root-ca-file", Type::text, "", Effect::derives, "security.tls.client_ca_file",
     "The CA certificates that verify clients and auth servers."},
    {"tls-required", Type::tls_required, "false", Effect::derives, "security.tls.required",
     "With true, both plain ports refuse their clients. With tcp-https, plain HTTP stays open."},
    {"tls-client-auth-policy", Type::text, "", Effect::derives, "security.tls.client_auth",
     "Either require or require-verify. Any policy turns a tls-required of false into true."},
    {"tls-min-version", Type::tls_version, "tls1.0", Effect::derives, "security.tls.min_version",
     "The oldest TLS version. Versions before tls1.2 count as tls1.2."},

    {"statsd-address", Type::text, "", Effect::derives, "metrics.statsd_address", "The host:port of a statsd server."},
    {"statsd-interval", Type::duration, "60s", Effect::sets, "metrics.statsd_interval_ms", "The time between two pushes."},
    {"statsd-prefix", Type::text, "nsq.%s", Effect::sets, "metrics.statsd_prefix",
     "The start of each name. %s stands for the broadcast address and HTTP port."},
    {"statsd-udp-packet-size", Type::integer, "508", Effect::sets, "metrics.statsd_packet_bytes", "The largest packet in bytes."},
    {"statsd-exclude-ephemeral", Type::boolean, "false", Effect::sets, "metrics.statsd_exclude_ephemeral",
     "Leaves out ephemeral Topics and Channels."},
    {"statsd-mem-stats", Type::boolean, "true", Effect::sets, "metrics.statsd_memory",
     "Sends the figures of the Go runtime, which are always 0."},
    {"e2e-processing-latency-percentile", Type::quantiles, "", Effect::sets, "metrics.latency_quantiles",
     "Quantiles of the time from publish to FIN, such as 0.99,0.95."},
    {"e2e-processing-latency-window-time", Type::duration, "10m", Effect::sets, "metrics.latency_window_ms",
     "The time that those quantiles cover."},
};

constexpr std::pair<std::string_view, std::string_view> kOddFileKeys[] = {
    {"node-id", "id"},
    {"lookupd-tcp-address", "nsqlookupd_tcp_addresses"},
    {"auth-http-address", "auth_http_addresses"},
    {"e2e-processing-latency-percentile", "e2e_processing_latency_percentiles"},
};
// clang-format on

std::string hint_about(const Flag& flag, std::string_view spelled, std::string_view kind) {
  std::string ours = "rustqueued needs no such setting";
  if (!flag.key.empty()) ours = fmt::format("rustqueued has the key {} in the file that --config names", flag.key);
  if (flag.name == "log-level") ours = "rustqueued reads the variable RUST_LOG";
  if (flag.name == "config" || flag.name == "version") ours = fmt::format("rustqueued has --{}, with two dashes", flag.name);
  return fmt::format(
      "{} is a {} of {}, and {}. rustqueue-nsqd takes the flags and the file of nsqd unchanged, and converts them with "
      "--print-config",
      spelled, kind, flag.name == "print-config" ? "rustqueue-nsqd" : "nsqd", ours);
}

}  // namespace

std::string Flag::file_key() const {
  if (effect == Effect::acts) return {};
  for (const auto& [flag, odd] : kOddFileKeys)
    if (flag == name) return std::string(odd);
  std::string out(name);
  std::replace(out.begin(), out.end(), '-', '_');
  return out;
}

std::span<const Flag> table() { return kFlags; }

const Flag* find_flag(std::string_view name) {
  const auto found = std::ranges::find(kFlags, name, &Flag::name);
  return found == std::end(kFlags) ? nullptr : found;
}

const Flag* find_file_key(std::string_view key) {
  const auto found = std::ranges::find(kFlags, key, &Flag::file_key);
  return key.empty() || found == std::end(kFlags) ? nullptr : found;
}

std::string help_text(std::string_view program) {
  std::string out = fmt::format("Usage of {}, the RustQueue Broker with the command line of nsqd 1.3.0:\n", program);
  for (const Flag& flag : kFlags) {
    const char* value = flag.type == Type::integer ? " int" : flag.type == Type::duration ? " duration" : " value";
    out += fmt::format("  -{}{}\n        {}{}", flag.name, flag.stands_alone() ? "" : value,
                       flag.effect == Effect::none ? "No effect. " : "", flag.meaning);
    out += flag.preset.empty() || flag.preset == "false" ? "\n" : fmt::format(" (default \"{}\")\n", flag.preset);
  }
  return out;
}

std::optional<std::string> hint_for_word(std::string_view word) {
  const std::string_view spelled = word.substr(0, word.find('='));
  if (!spelled.starts_with('-') || spelled == "--config" || spelled == "--version") return std::nullopt;
  const Flag* flag = find_flag(spelled.substr(spelled.starts_with("--") ? 2 : 1));
  return flag == nullptr ? std::nullopt : std::optional(hint_about(*flag, spelled, "flag"));
}

std::optional<std::string> hint_for_key(std::string_view key) {
  const Flag* flag = find_file_key(key);
  if (flag == nullptr) flag = find_flag(key);
  return flag == nullptr || flag->effect == Effect::acts ? std::nullopt : std::optional(hint_about(*flag, key, "setting"));
}

}  // namespace rq::flags
