#include "services/rustqueue-proxy/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdlib>

#include "services/program/command_line.h"

namespace rq::service {
namespace {

template <class Value>
void add(CLI::App& app, const char* flag, const char* variable, Value& value, const char* what) {
  app.add_option(flag, value, what)->envname(variable)->capture_default_str();
}

}  // namespace

std::variant<ProxyLine, int> parse_proxy_line(int argc, char** argv) {
  ProxyLine line;
  CLI::App app{"The RustQueue producer proxy: load-balances producers across the Brokers that accept publishes"};
  app.name("rustqueue-proxy");
  add(app, "--discovery-urls", "RUSTQUEUE_DISCOVERY_URLS", line.discovery_urls,
      "Comma-separated rustqueue-discovery instances, each as HOST:PORT or a URL");
  add(app, "--tcp-address", "RUSTQUEUE_PROXY_TCP_ADDRESS", line.tcp_address,
      "Listen address for NSQ producers, IP:PORT or :PORT for all interfaces");
  add(app, "--http-address", "RUSTQUEUE_PROXY_HTTP_ADDRESS", line.http_address,
      "Listen address for HTTP, IP:PORT or :PORT for all interfaces");
  add(app, "--https-address", "RUSTQUEUE_PROXY_HTTPS_ADDRESS", line.https_address,
      "Listen address for producers and workers over HTTPS, such as :4152; it needs --tls-cert-file, and Brokers with "
      "certificates");
  add(app, "--http-origins", "RUSTQUEUE_PROXY_HTTP_ORIGINS", line.http_origins,
      "Comma-separated origins of the web pages that may use the HTTP and HTTPS ports, such as https://app.example");
  add(app, "--max-connections", "RUSTQUEUE_PROXY_MAX_CONNECTIONS", line.max_connections,
      "Maximum number of NSQ connections, and separately of HTTP and HTTPS connections together");
  add(app, "--tcp-max-connection-age-seconds", "RUSTQUEUE_PROXY_TCP_MAX_CONNECTION_AGE_SECONDS",
      line.tcp_max_connection_age_seconds,
      "Move each producer connection to another Broker after about this time, to rebalance them; 0 disables it");
  add(app, "--tcp-retry-buffer-bytes", "RUSTQUEUE_PROXY_TCP_RETRY_BUFFER_BYTES", line.tcp_retry_buffer_bytes,
      "Maximum total size of the TCP publishes that are kept for a retry; further ones are forwarded without one");
  app.add_flag("--tcp-opaque", line.tcp_opaque, "Forward TCP connections as plain bytes, and close them instead of moving them")
      ->envname("RUSTQUEUE_PROXY_TCP_OPAQUE");
  add(app, "--tls-cert-file", "RUSTQUEUE_PROXY_TLS_CERT_FILE", line.tls_cert_file,
      "The proxy's certificate, for HTTPS and NSQ; with it, NSQ producers that use TLS are moved between Brokers instead of "
      "tunnelled");
  add(app, "--tls-key-file", "RUSTQUEUE_PROXY_TLS_KEY_FILE", line.tls_key_file, "Private key of that certificate");
  add(app, "--broker-ca-file", "RUSTQUEUE_PROXY_BROKER_CA_FILE", line.broker_ca_file,
      "CA of the Brokers' certificates, which is trusted beside those of the system");
  add(app, "--max-body-bytes", "RUSTQUEUE_PROXY_MAX_BODY_BYTES", line.max_body_bytes, "Maximum body size of an HTTP request");
  add(app, "--max-inflight-bytes", "RUSTQUEUE_PROXY_MAX_INFLIGHT_BYTES", line.max_inflight_bytes,
      "Maximum total size of the HTTP request bodies in flight");
  add(app, "--http-body-timeout-ms", "RUSTQUEUE_PROXY_HTTP_BODY_TIMEOUT_MS", line.http_body_timeout_ms,
      "Timeout for receiving the whole body of an HTTP request");
  add(app, "--shutdown-grace-seconds", "RUSTQUEUE_PROXY_SHUTDOWN_GRACE_SECONDS", line.shutdown_grace_seconds,
      "How long existing connections may stay open after SIGTERM");
  add(app, "--max-message-bytes", "RUSTQUEUE_PROXY_MAX_MESSAGE_BYTES", line.max_message_bytes,
      "Maximum size of one message; by default only the Broker's limit applies");
  add(app, "--tcp-command-timeout-ms", "RUSTQUEUE_PROXY_TCP_COMMAND_TIMEOUT_MS", line.tcp_command_timeout_ms,
      "Timeout for receiving a whole TCP command; by default only the Broker's timeout applies");
  if (const char* api = std::getenv("KUBERNETES_SERVICE_HOST"); api != nullptr && *api != 0) line.shutdown_delay_seconds = 5;
  app.add_option("--shutdown-delay-seconds", line.shutdown_delay_seconds,
                 "How long to keep accepting connections after SIGTERM, while reporting unready; at most half of the grace "
                 "(default: 5 in a Pod, otherwise 0)")
      ->envname("RUSTQUEUE_PROXY_SHUTDOWN_DELAY_SECONDS");
  app.add_flag("--refuse-channel-delete", line.refuse_channel_delete,
               "Respond to /channel/delete with 404, as the Kodo profile requires")
      ->envname("RUSTQUEUE_PROXY_REFUSE_CHANNEL_DELETE");
  app.add_flag("--kodo-compatibility-enabled", line.kodo, "Run as a Kodo Gateway")
      ->envname("RUSTQUEUE_KODO_COMPATIBILITY_ENABLED");
  add(app, "--kodo-gateway-ordinal", "RUSTQUEUE_KODO_GATEWAY_ORDINAL", line.kodo_ordinal,
      "Number of this Kodo Gateway, 0 to 2; by default the end of POD_NAME");
  if (const char* name = std::getenv("POD_NAME")) line.pod_name = name;
  // Kodo's cleanup is not supported. Its flag is known, so that an attempt to enable it gets a clear error.
  app.add_flag("--kodo-cleanup-enabled", line.kodo_cleanup)->envname("RUSTQUEUE_KODO_CLEANUP_ENABLED")->group("");
  app.add_option("--log-format", line.log_format, "Format of the log on stdout; RUST_LOG sets the level")
      ->envname("RUSTQUEUE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  if (const auto status = parse_server(
          app, argc, argv, {{"--tcp-address", line.tcp_address}, {"--http-address", line.http_address}}, line.loopback_reason))
    return *status;
  return line;
}

}  // namespace rq::service
