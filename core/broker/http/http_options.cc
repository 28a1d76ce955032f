#include "core/broker/http/http_options.h"

#include <algorithm>
#include <string>

#include "core/base/text.h"
#include "core/broker/node/latency_text.h"
#include "core/broker/stats/statsd_lines.h"
#include "core/config/values.h"

namespace rq::broker {
namespace {

std::string_view client_auth_text(ClientAuth policy) {
  switch (policy) {
    case ClientAuth::none:
      return "";
    case ClientAuth::request:
      return "request";
    case ClientAuth::require:
      return "require";
    case ClientAuth::require_verify:
      break;
  }
  return "require-verify";
}

std::string nanoseconds_text(std::uint64_t ms) { return std::to_string(ms * 1'000'000); }

// An empty text has no Content-Type, as nsqd answers it.
http::Response text(std::string_view value) { return value.empty() ? http::empty_response() : http::text_response(value); }

std::string quantiles_json(const Config::Metrics& metrics) {
  std::string out;
  for (const std::uint64_t quantile : parse_quantiles(metrics.latency_quantiles))
    out += (out.empty() ? "" : ",") + quantile_text(quantile);
  return "[" + out + "]";
}

std::optional<http::Response> metrics_option(const Config& config, std::string_view option) {
  const Config::Metrics& metrics = config.metrics;
  if (option == "e2e_processing_latency_percentiles") return http::json_response(quantiles_json(metrics));
  if (option == "e2e_processing_latency_window_time") return http::json_response(nanoseconds_text(metrics.latency_window_ms));
  if (option == "statsd_address") return text(metrics.statsd_address.value_or(""));
  if (option == "statsd_prefix") return text(statsd_prefix(config));
  if (option == "statsd_interval") return http::json_response(nanoseconds_text(metrics.statsd_interval_ms));
  if (option == "statsd_udp_packet_size") return http::json_response(std::to_string(metrics.statsd_packet_bytes));
  if (option == "statsd_mem_stats") return http::json_response(metrics.statsd_memory ? "true" : "false");
  if (option == "statsd_exclude_ephemeral") return http::json_response(metrics.statsd_exclude_ephemeral ? "true" : "false");
  return std::nullopt;
}

}  // namespace

std::optional<http::Response> given_option(const Config& config, std::string_view option) {
  for (const Config::GivenOption& given : config.given_options)
    if (given.name == option) return given.json ? http::json_response(given.value) : text(given.value);
  return std::nullopt;
}

std::optional<http::Response> further_option(const Config& config, std::string_view option) {
  const Config::Tls& tls = config.security.tls;
  if (option == "tls_cert") return text(tls.certificate_file);
  if (option == "tls_key") return text(tls.private_key_file);
  if (option == "tls_root_ca_file") return text(tls.client_ca_file.value_or(""));
  if (option == "tls_client_auth_policy") return text(client_auth_text(tls.effective_client_auth()));
  // 0 not required, 1 required except for HTTP, 2 required everywhere.
  if (option == "tls_required") return http::json_response(!tls.required ? "0" : tls.required_for_http ? "2" : "1");
  // The numbers of the TLS protocol.
  if (option == "tls_min_version") return http::json_response(tls.min_version == TlsVersion::tls1_2 ? "771" : "772");
  if (option == "mem_queue_size") return http::json_response(std::to_string(config.queue.ephemeral_queue_messages));
  if (option == "sync_every") return http::json_response(std::to_string(config.queue.relaxed_sync_messages));
  if (option == "sync_timeout") return http::json_response(nanoseconds_text(config.queue.relaxed_sync_interval_ms));
  if (option == "https_address" && config.network.https_address) return text(*config.network.https_address);
  const std::uint64_t auth_ms = config.limits.auth_timeout_ms;
  if (option == "http_client_connect_timeout")
    return http::json_response(nanoseconds_text(std::min<std::uint64_t>(auth_ms, 2'000)));
  if (option == "http_client_request_timeout") return http::json_response(nanoseconds_text(auth_ms));
  return metrics_option(config, option);
}

int log_level_number(const LogLevel& level) { return level.least ? static_cast<int>(*level.least) + 1 : 5; }

}  // namespace rq::broker
