#include "services/rustqueue-discovery/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdlib>

#include "services/program/command_line.h"

namespace rq::service {

std::variant<DiscoveryLine, int> parse_discovery_line(int argc, char** argv) {
  DiscoveryLine line;
  CLI::App app{"RustQueue discovery: an nsqlookupd-compatible lookup service for consumers and the producer proxy"};
  app.name("rustqueue-discovery");
  app.add_option("--brokers", line.brokers,
                 "Comma-separated Broker HTTP addresses (HOST:PORT); without it, Brokers are found through Kubernetes")
      ->envname("RUSTQUEUE_BROKERS")
      ->type_name("LIST");
  app.add_option("--broker-service", line.service, "Headless Service whose EndpointSlices list the Brokers")
      ->envname("RUSTQUEUE_BROKER_SERVICE")
      ->type_name("NAME")
      ->capture_default_str();
  app.add_option("--namespace", line.name_space, "Namespace of the Service (default: that of the Pod or the kubeconfig context)")
      ->envname("POD_NAMESPACE")
      ->type_name("NAME");
  app.add_option("--endpoint-slice-timeout-ms", line.slice_timeout_ms, "Timeout for listing the EndpointSlices")
      ->envname("RUSTQUEUE_ENDPOINT_SLICE_TIMEOUT_MS")
      ->capture_default_str();
  app.add_option("--kubeconfig", line.kubeconfig,
                 "Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the Pod's service account)")
      ->type_name("PATH");
  app.add_option("--context", line.context, "Kubeconfig context (default: the current context)")->type_name("NAME");
  app.add_option("--broker-http-port", line.broker_http_port, "HTTP port for Broker addresses that have none")
      ->envname("RUSTQUEUE_BROKER_HTTP_PORT")
      ->check(CLI::Range(1, 65535))
      ->capture_default_str();
  app.add_option("--address", line.address, "Listen address, IP:PORT or :PORT for all interfaces")
      ->envname("RUSTQUEUE_DISCOVERY_ADDRESS")
      ->type_name("ADDRESS")
      ->capture_default_str();
  app.add_option("--external-address", line.external_address,
                 "Second listen address, which serves /lookup to consumers outside the cluster")
      ->envname("RUSTQUEUE_DISCOVERY_EXTERNAL_ADDRESS")
      ->type_name("ADDRESS");
  app.add_option("--external-brokers-file", line.external_file,
                 "File with a line BROADCAST_ADDRESS EXTERNAL_HOST:PORT for each Broker; it is read every 2 s")
      ->envname("RUSTQUEUE_DISCOVERY_EXTERNAL_BROKERS_FILE")
      ->type_name("PATH");
  app.add_option("--registry-token-file", line.registry_token_file, "File with the Brokers' registry token")
      ->envname("RUSTQUEUE_REGISTRY_TOKEN_FILE")
      ->type_name("PATH");
  app.add_option("--fallback-token-files", line.fallback_token_files,
                 "Comma-separated files with the registry tokens of Brokers that reject the first one")
      ->envname("RUSTQUEUE_FALLBACK_TOKEN_FILES")
      ->type_name("LIST");
  app.add_option("--websocket-allowed-origins", line.allowed_origins,
                 "Comma-separated browser origins that may call /lookup (CORS)")
      ->envname("RUSTQUEUE_WEBSOCKET_ALLOWED_ORIGINS")
      ->type_name("LIST");
  app.add_flag("--kodo-compatibility-enabled", line.kodo, "List the three Kodo Gateways in /nodes instead of the Brokers")
      ->envname("RUSTQUEUE_KODO_COMPATIBILITY_ENABLED");
  app.add_option("--kodo-gateway-address", line.kodo_gateway, "Host name or IP address that the Kodo Gateways share")
      ->envname("RUSTQUEUE_KODO_GATEWAY_ADDRESS")
      ->type_name("HOST");
  app.add_flag("--kodo-cleanup-enabled", line.kodo_cleanup)->envname("RUSTQUEUE_KODO_CLEANUP_ENABLED")->group("");
  if (const char* api = std::getenv("KUBERNETES_SERVICE_HOST"); api != nullptr && *api != 0) line.shutdown_delay_seconds = 5;
  app.add_option("--shutdown-delay-seconds", line.shutdown_delay_seconds,
                 "How long to keep serving after SIGTERM, while reporting unready (default: 5 in a Pod, otherwise 0)")
      ->envname("RUSTQUEUE_DISCOVERY_SHUTDOWN_DELAY_SECONDS")
      ->check(CLI::Range(0, 3600));
  app.add_option("--log-format", line.log_format, "Format of the log on stdout; RUST_LOG sets the level")
      ->envname("RUSTQUEUE_LOG_FORMAT")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  if (const auto status = parse_server(app, argc, argv, {{"--address", line.address}}, line.loopback_reason)) return *status;
  return line;
}

}  // namespace rq::service
