// What a command line of rustqueue-discovery means, and what is wrong with it.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/http/cors.h"
#include "services/program/kube_config.h"
#include "services/program/lists.h"
#include "services/rustqueue-discovery/command_line.h"

namespace rq::service {
namespace {

std::expected<discovery::KubeService, std::string> service_of(const DiscoveryLine& line, const kube::Config* api) {
  if (!trimmed(line.brokers, " \t\r\n").empty()) return std::unexpected<std::string>("--brokers contains no Broker address");
  if (line.slice_timeout_ms == 0) return std::unexpected<std::string>("--endpoint-slice-timeout-ms must be greater than 0");
  KubeSources sources = KubeSources::from_environment();
  sources.file = line.kubeconfig;
  sources.context = line.context;
  auto config = api != nullptr ? *api : find_kube_config(sources);
  if (!config) return std::unexpected(config.error() + " (use --brokers to run without Kubernetes)");
  if (!line.name_space.empty()) config->name_space = line.name_space;
  config->user_agent = "rustqueue-discovery/" RQ_VERSION;
  const auto limit_ms = static_cast<std::int64_t>(std::min<std::uint64_t>(line.slice_timeout_ms, 60'000));
  return discovery::KubeService{std::move(*config), line.service, line.broker_http_port, limit_ms * kMillisecond};
}

}  // namespace

std::expected<discovery::Options, std::string> discovery_options(const DiscoveryLine& line, const kube::Config* api) {
  discovery::Options options;
  options.address = line.address;
  options.shutdown_delay_ns = line.shutdown_delay_seconds * kSecond;
  for (const std::string& item : items_of(line.brokers)) {
    std::string broker = split_host_port(item) ? item : join_host_port(item, line.broker_http_port);
    if (!is_host_port(broker)) return std::unexpected(fmt::format("--brokers: \"{}\" is not a valid HOST:PORT", item));
    options.brokers.insert(std::move(broker));
  }
  options.allowed_origins = items_of(line.allowed_origins);
  for (const std::string& item : options.allowed_origins) {
    if (!http::is_origin(item))
      return std::unexpected(
          fmt::format("--websocket-allowed-origins: \"{}\" is not an origin such as https://console.example", item));
  }
  if (options.brokers.empty()) {
    auto service = service_of(line, api);
    if (!service) return std::unexpected(service.error());
    options.service = std::move(*service);
  }
  if (!line.registry_token_file.empty()) options.registry_token_file = line.registry_token_file;
  options.fallback_token_files = items_of(line.fallback_token_files);
  if (!options.fallback_token_files.empty() && !options.registry_token_file)
    return std::unexpected<std::string>("--fallback-token-files needs --registry-token-file");
  if (line.external_address.empty() != line.external_file.empty())
    return std::unexpected<std::string>("--external-address and --external-brokers-file must be set together");
  if (!line.external_address.empty()) options.external = {line.external_address, line.external_file};
  if (line.kodo_cleanup) return std::unexpected<std::string>("--kodo-cleanup-enabled is not supported; remove the flag");
  options.gateways = {line.kodo, std::string(trimmed(line.kodo_gateway, " \t\r\n"))};
  if (line.kodo == options.gateways.address.empty())
    return std::unexpected<std::string>("--kodo-gateway-address and --kodo-compatibility-enabled must be set together");
  return options;
}

}  // namespace rq::service
