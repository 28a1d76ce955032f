#include "core/operator/objects/validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/kube/quantity.h"
#include "core/operator/objects/pod_settings.h"

namespace rq::op {
namespace {

constexpr std::int64_t kFourGiB = 4'294'967'295;
constexpr std::int64_t kRecordMax = 72 * kMiB;  // that a reader of level 1 takes
constexpr std::int64_t kMessagesInBatch = 65'536, kBytesAMessage = 16;

bool blank(std::string_view text) { return trimmed(text, " \t\r\n").empty(); }

std::string outside(std::string_view field, std::int64_t value, std::int64_t least, std::int64_t most = INT64_MAX) {
  if (value >= least && value <= most) return {};
  if (most == INT64_MAX) return fmt::format("spec.{} is {}: it must be at least {}", field, value, least);
  return fmt::format("spec.{} is {}: it must be {} to {}", field, value, least, most);
}

// The first that is not empty.
template <std::size_t N>
std::string first_of(const std::array<std::string, N>& defects) {
  const auto at = std::ranges::find_if(defects, [](const std::string& text) { return !text.empty(); });
  return at == defects.end() ? std::string() : *at;
}

std::string defect_of_size(const Spec& spec) {
  if (spec.image.empty()) return "spec.image is blank: it must name the image of the Brokers";
  if (std::string defect = outside("minBrokers", spec.min_brokers, 1); !defect.empty()) return defect;
  if (spec.max_brokers < spec.min_brokers)
    return fmt::format("spec.maxBrokers is {}: it must be at least spec.minBrokers, {}", spec.max_brokers, spec.min_brokers);
  if (!label_pair(spec.node_selector))
    return fmt::format("spec.eligibleNodeSelector is \"{}\": it must be one key=value, such as rustqueue.io/eligible=true",
                       spec.node_selector);
  return {};
}

std::string defect_of_storage(const Spec& spec) {
  if (spec.storage_size.empty()) return "spec.storageSize is blank: it must be a size, such as 100Gi";
  if (kube::storage_bytes(spec.storage_size).value_or(0) == 0)
    return fmt::format("spec.storageSize is \"{}\": it must be a number with Ki, Mi, Gi, Ti or Pi, such as 100Gi",
                       spec.storage_size);
  if (std::string defect = outside("storageFeatureLevel", spec.feature_level, 1); !defect.empty()) return defect;
  if (spec.high_percent > 100 || spec.low_percent < 0 || spec.low_percent >= spec.high_percent)
    return fmt::format(
        "spec.diskLowWatermarkPercent is {} and spec.diskHighWatermarkPercent {}: the low one must be below the high one, "
        "which is at most 100",
        spec.low_percent, spec.high_percent);
  return {};
}

std::string defect_of_limits(const Spec& spec) {
  const std::string defect = first_of(std::array{
      outside("bootstrapRetentionSeconds", spec.bootstrap_seconds, 1),
      outside("maxMessageBytes", spec.message_bytes, 1, kMessageBytesMax),
      outside("messageIndexCacheBytes", spec.index_cache_bytes, 1),
      outside("nodeDeliveryInflightBytes", spec.node_delivery_bytes, 1, kFourGiB),
      outside("maxTopics", spec.topics, 1),
      outside("maxPublishWorkers", spec.workers, 1),
      outside("publishWorkerIdleSeconds", spec.worker_idle_seconds, 1),
      outside("maxDetailedMetricSeries", spec.metric_series, 1),
  });
  if (!defect.empty()) return defect;
  if (spec.connection_delivery_bytes < spec.message_bytes)
    return fmt::format("spec.connectionDeliveryInflightBytes is {}: it must be at least spec.maxMessageBytes, {}",
                       spec.connection_delivery_bytes, spec.message_bytes);
  if (spec.node_delivery_bytes / 2 < spec.connection_delivery_bytes)
    return fmt::format("spec.nodeDeliveryInflightBytes is {}: it must be at least twice spec.connectionDeliveryInflightBytes, {}",
                       spec.node_delivery_bytes, spec.connection_delivery_bytes);
  if (spec.ack_mode == "durable") return {};
  if (spec.ack_mode != "write_ack" && spec.ack_mode != "nsq_relaxed")
    return fmt::format("spec.publishAckMode is \"{}\": it must be durable, write_ack or nsq_relaxed", spec.ack_mode);
  return first_of(std::array{outside("relaxedSyncMessages", spec.sync_messages, 1),
                             outside("relaxedSyncBytes", spec.sync_bytes, 4'096),
                             outside("relaxedSyncIntervalMs", spec.sync_interval_ms, 1)});
}

bool is_origin(std::string_view text) {
  const std::string_view scheme = text.starts_with("https://") ? "https://" : "http://";
  if (!text.starts_with(scheme)) return false;
  const std::string_view authority = text.substr(scheme.size());
  return !authority.empty() && authority.find_first_of("/?#, \t\r\n") == authority.npos;
}

std::string defect_of_websocket(const Spec& spec) {
  const Spec::Websocket& feed = spec.websocket;
  const std::string defect = first_of(std::array{
      outside("websocket.maxConnections", feed.connections, 1, 1'000'000),
      outside("websocket.maxConnectionsPerTopic", feed.topic_connections, 1, feed.connections),
      outside("websocket.frameInflightBytes", feed.frame_bytes, spec.message_bytes + 24, kFourGiB),
  });
  if (!defect.empty()) return defect;
  const auto wrong = std::ranges::find_if_not(feed.origins, is_origin);
  if (wrong == feed.origins.end()) return {};
  return fmt::format("spec.websocket.allowedOrigins has \"{}\": each must be an origin, such as https://console.example", *wrong);
}

std::string defect_of_level(const Spec& spec, std::int64_t level) {
  const std::int64_t record =
      std::max(spec.message_bytes + 24, std::max(64 * kMiB, spec.message_bytes) + kBytesAMessage * kMessagesInBatch);
  if (level >= 2 || record <= kRecordMax) return {};
  return fmt::format("spec.maxMessageBytes is {}: above {} it needs spec.storageFeatureLevel 2, which is {}", spec.message_bytes,
                     71 * kMiB, spec.feature_level);
}

// The switch is refused where it could not keep its promise.
std::string defect_of_credentials(const Spec& spec) {
  if (!spec.requires_credentials) return {};
  if (spec.tls_secret.empty()) return "spec.requireCredentials is true: it needs spec.clientTlsSecretName";
  const bool has_auth = !spec.auth_addresses.empty() || !spec.users_secret.empty();
  if (!has_auth && spec.tls_client_auth != "require-verify")
    return "spec.requireCredentials is true: it needs spec.usersSecretName, spec.auth.addresses, or spec.clientTls.clientAuth "
           "require-verify";
  if (!has_auth && spec.websocket.enabled)
    return "spec.requireCredentials is true: spec.websocket.enabled needs spec.usersSecretName or spec.auth.addresses, because a "
           "live feed has no client certificate";
  if ((spec.management || spec.console_letters) && !spec.has_policies)
    return fmt::format(
        "spec.requireCredentials is true: spec.{} needs spec.networkPolicy.enabled, because the Console has no login",
        spec.management ? "consoleManagementEnabled" : "consoleDeadLetters");
  return {};
}

std::string defect_of_access(const Spec& spec) {
  if (spec.kodo.enabled && spec.requires_certificates())
    return fmt::format("spec.clientTls.clientAuth is {}: the Kodo profile requires none or request, because a Gateway has no TLS",
                       spec.tls_client_auth);
  if (spec.kodo.enabled && spec.tls_required)
    return fmt::format("spec.{} is true: the Kodo profile requires false, because a Gateway has no TLS",
                       spec.requires_credentials ? "requireCredentials" : "clientTls.required");
  if (std::string defect = defect_of_credentials(spec); !defect.empty()) return defect;
  if (spec.tls_client_auth != "none" && spec.tls_secret.empty())
    return fmt::format("spec.clientTls.clientAuth is {}: it needs spec.clientTlsSecretName", spec.tls_client_auth);
  if (spec.tls_required && spec.tls_secret.empty()) return "spec.clientTls.required is true: it needs spec.clientTlsSecretName";
  if (!spec.proxy_tls_secret.empty() && spec.tls_secret.empty())
    return "spec.proxyTlsSecretName is set: it needs spec.clientTlsSecretName";
  if (!spec.users_secret.empty() && !spec.auth_addresses.empty())
    return "spec.usersSecretName is set: spec.auth.addresses must be empty";
  for (const std::string& address : spec.auth_addresses)
    if (blank(address)) return "spec.auth.addresses has a blank entry: each must be HOST:PORT or a URL";
  return {};
}

bool is_network(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == text.npos) return false;
  const auto size = parse_decimal(text.substr(slash + 1));
  std::string_view address = text.substr(0, slash);
  if (address.find(':') != address.npos) return size && *size <= 128;
  int parts = 0;
  for (bool more = true; more; ++parts) {
    const std::size_t dot = address.find('.');
    const auto part = parse_decimal(address.substr(0, dot));
    if (!part || *part > 255) return false;
    more = dot != address.npos;
    if (more) address.remove_prefix(dot + 1);
  }
  return parts == 4 && size && *size <= 32;
}

std::string defect_of_peer(const kube::Json& peer, std::string_view list, std::size_t number) {
  const std::string field = fmt::format("spec.networkPolicy.{}[{}]", list, number);
  const kube::Json* block = kube::find(peer, {"ipBlock"});
  const bool selects = kube::find(peer, {"podSelector"}) != nullptr || kube::find(peer, {"namespaceSelector"}) != nullptr;
  if (block == nullptr && !selects) return field + " is empty: it must have ipBlock, podSelector or namespaceSelector";
  if (block != nullptr && selects) return field + " has both ipBlock and a selector: use a separate entry for each";
  if (block == nullptr || is_network(kube::text_at(*block, {"cidr"}))) return {};
  return fmt::format("{}.ipBlock.cidr is \"{}\": it must be a CIDR, such as 203.0.113.0/24", field,
                     kube::text_at(*block, {"cidr"}));
}

std::string defect_of_network(const Spec& spec) {
  for (const kube::Json& range : spec.proxy_service.ranges)
    if (!is_network(kube::text_at(range, {})))
      return fmt::format("spec.proxyService.sourceRanges has \"{}\": each must be a CIDR, such as 203.0.113.0/24",
                         kube::text_at(range, {}));
  for (const auto& [list, peers] : {std::pair("allowedFrom", &spec.only_peers), std::pair("extraFrom", &spec.more_peers)})
    for (std::size_t i = 0; i < peers->size(); ++i)
      if (std::string defect = defect_of_peer((*peers)[i], list, i); !defect.empty()) return defect;
  return {};
}

std::string defect_of_external(const Spec& spec) {
  const Spec::ExternalAccess& external = spec.external;
  if (!external.enabled) return {};
  if (spec.kodo.enabled) return "spec.externalAccess.enabled is true: the Kodo profile requires false";
  if (!spec.follows_owners)
    return "spec.externalAccess.enabled is true: it needs spec.followOwners, because a new Broker takes publishes before its "
           "address exists";
  if (external.ranges.empty() && !spec.requires_credentials)
    return "spec.externalAccess.enabled is true: it needs spec.externalAccess.sourceRanges or spec.requireCredentials";
  if (!external.ranges.empty() && (!spec.has_policies || external.traffic_policy != "Local"))
    return "spec.externalAccess.sourceRanges is set: it needs spec.networkPolicy.enabled and externalTrafficPolicy Local, "
           "because node ports bypass the ranges of a Service";
  for (const kube::Json& range : external.ranges)
    if (!is_network(kube::text_at(range, {})))
      return fmt::format("spec.externalAccess.sourceRanges has \"{}\": each must be a CIDR, such as 203.0.113.0/24",
                         kube::text_at(range, {}));
  const bool one_host = !external.host_template.empty() && external.host_template.find("{ordinal}") == std::string::npos;
  if (one_host && external.type == "LoadBalancer")
    return fmt::format(
        "spec.externalAccess.hostTemplate is \"{}\": it needs {{ordinal}}, because each Broker has its own load "
        "balancer",
        external.host_template);
  return {};
}

std::string defect_of_rollout(const Spec& spec) {
  if (std::string defect = first_of(std::array{
          outside("kodoCompatibility.cutoverGraceSeconds", spec.kodo.grace_seconds, 630, 86'400),
          outside("rollout.timeoutSeconds", spec.rollout.timeout_seconds, 1, 86'400),
      });
      !defect.empty())
    return defect;
  if (spec.rollout.back_to && blank(*spec.rollout.back_to))
    return "spec.rollout.rollbackToImage is blank: it must name an image, or be absent";
  return {};
}

std::string defect_of_resources(const Spec& spec) {
  if (blank(spec.topology_key)) return "spec.brokerScheduling.topologyKey is blank: it must be a Node label";
  if (!spec.broker.nodes.empty())
    return "spec.podTemplate.broker.nodeSelector is set: it must be absent, because each Node with the label of "
           "spec.eligibleNodeSelector gets a Broker";
  const auto defect = [](std::string_view name, const std::string& text, auto read, std::string_view such) -> std::string {
    if (read(text)) return {};
    return fmt::format("spec.brokerResources.{} is \"{}\": it must be a quantity, such as {}", name, text, such);
  };
  return first_of(std::array{
      defect("cpuRequest", spec.cpu_request, kube::cpu_of, "100m or 2"),
      defect("memoryRequest", spec.memory_request, kube::storage_bytes, "256Mi or 2Gi"),
      spec.cpu_limit ? defect("cpuLimit", *spec.cpu_limit, kube::cpu_of, "100m or 2") : std::string(),
      spec.memory_limit ? defect("memoryLimit", *spec.memory_limit, kube::storage_bytes, "256Mi or 2Gi") : std::string(),
  });
}

}  // namespace

std::int64_t batch_bytes_of(const Spec& spec) { return spec.kodo.enabled ? 128 * kMiB : std::max(64 * kMiB, spec.message_bytes); }

std::int64_t publish_bytes_of(const Spec& spec) { return (spec.message_bytes > 64 * kMiB ? 1'024 : 512) * kMiB; }

std::int64_t memory_bytes_of(const Spec& spec) {
  return spec.index_cache_bytes + publish_bytes_of(spec) + spec.node_delivery_bytes + 128 * kMiB;
}

std::string memory_limit_of(const Spec& spec) {
  if (spec.broker.resources.empty()) return spec.memory_limit.value_or("");
  const kube::Json resources(spec.broker.resources);
  if (const auto bytes = kube::number_at(resources, {"limits", "memory"})) return fmt::format("{}", *bytes);
  return std::string(kube::text_at(resources, {"limits", "memory"}));
}

std::string defect_of(const Spec& spec, std::int64_t floor) {
  return first_of(std::array{
      defect_of_size(spec),
      defect_of_storage(spec),
      defect_of_limits(spec),
      defect_of_websocket(spec),
      defect_of_level(spec, std::max(spec.feature_level, floor)),
      defect_of_access(spec),
      defect_of_network(spec),
      defect_of_external(spec),
      defect_of_rollout(spec),
      defect_of_resources(spec),
      defect_of_settings(spec),
      defect_of_kodo(spec),
  });
}

bool has_proxy_ranges(const Spec& spec) {
  return !spec.proxy_service.ranges.empty() && (spec.has_policies || spec.proxy_service.type == "LoadBalancer");
}

std::string defect_of_proxy_service(const Spec& spec) {
  if (!spec.proxy_service.external() || has_proxy_ranges(spec) || spec.requires_credentials) return {};
  return fmt::format("spec.proxyService.type is {}: it needs {} or spec.requireCredentials", spec.proxy_service.type,
                     spec.proxy_service.ranges.empty() ? "spec.proxyService.sourceRanges"
                                                       : "spec.networkPolicy.enabled, which enforces its source ranges,");
}

std::string defect_of_name(std::string_view queue) {
  constexpr std::size_t kBytesMax = 52;  // The label controller-revision-hash appends 11 bytes to it, and may have 63.
  if (queue.size() <= kBytesMax && queue.find('.') == queue.npos && !queue.empty() && queue[0] >= 'a') return {};
  return fmt::format(
      "metadata.name is \"{}\": Services and Pods are named after it, so it must begin with a letter, have no dot and "
      "at most {} characters",
      queue, kBytesMax);
}

std::string defect_of_reserve(const Spec& spec) {
  const std::uint64_t size = kube::storage_bytes(spec.storage_size).value_or(0);
  if (std::cmp_less(spec.min_free_bytes, size)) return {};
  return fmt::format(
      "spec.minFreeBytes is {} and spec.storageSize {}: a Broker would never have that much free, and would refuse "
      "every publish; set spec.minFreeBytes to {}, for example",
      spec.min_free_bytes, spec.storage_size, size / 10);
}

void adjust(Spec& spec, std::int64_t floor) {
  spec.feature_level = std::max({spec.feature_level, floor, std::int64_t{1}});
  const std::int64_t message = spec.feature_level >= 2 ? kMessageBytesMax : spec.message_bytes;
  spec.connection_delivery_bytes = std::max(spec.connection_delivery_bytes, message);
  spec.node_delivery_bytes = std::max(spec.node_delivery_bytes, 2 * spec.connection_delivery_bytes);
}

}  // namespace rq::op
