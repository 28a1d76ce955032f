#include "core/operator/schema/spec.h"

#include "core/base/text.h"
#include "core/operator/schema/schema.h"

namespace rq::op {
namespace {

using kube::Json;

class Members {
 public:
  explicit Members(const Json* of) : of_(of) {}
  explicit operator bool() const { return of_ != nullptr && of_->is_object(); }

  Members operator[](std::string_view name) const { return Members(of_ == nullptr ? nullptr : kube::find(*of_, {name})); }
  std::string text() const { return of_ == nullptr ? std::string() : std::string(kube::text_at(*of_, {})); }
  std::optional<std::string> maybe_text() const {
    return of_ != nullptr && of_->is_string() ? std::optional(text()) : std::nullopt;
  }
  std::int64_t number() const { return of_ == nullptr ? 0 : kube::number_at(*of_, {}).value_or(0); }
  bool is_number() const { return of_ != nullptr && of_->is_number(); }
  bool flag() const { return of_ != nullptr && kube::flag_at(*of_, {}); }
  boost::json::object object() const { return *this ? of_->get_object() : boost::json::object(); }
  boost::json::array list() const { return of_ == nullptr ? boost::json::array() : kube::list_at(*of_, {}); }
  std::vector<std::string> texts() const {
    std::vector<std::string> out;
    for (const Json& item : list()) out.emplace_back(kube::text_at(item, {}));
    return out;
  }

 private:
  const Json* of_;
};

PodSettings settings_of(const Members& from) {
  return {.labels = from["labels"].object(),
          .annotations = from["annotations"].object(),
          .nodes = from["nodeSelector"].object(),
          .resources = from["resources"].object(),
          .affinity = from["affinity"].object(),
          .tolerations = from["tolerations"].list(),
          .spread = from["topologySpreadConstraints"].list(),
          .env = from["env"].list(),
          .volumes = from["volumes"].list(),
          .mounts = from["volumeMounts"].list(),
          .priority_class = from["priorityClassName"].text()};
}

void read_storage(Spec& out, const Members& from) {
  out.storage_class = trimmed(from["storageClassName"].text(), " \t\r\n");
  out.storage_size = trimmed(from["storageSize"].text(), " \t\r\n");
  out.volume_annotations = from["volumeAnnotations"].object();
  out.states_level = from["storageFeatureLevel"].is_number();
  out.feature_level = out.states_level ? from["storageFeatureLevel"].number() : 1;
  out.index_cache_bytes = from["messageIndexCacheBytes"].number();
  out.startup_delay_seconds = from["maintenanceStartupDelaySeconds"].number();
  out.min_free_bytes = from["minFreeBytes"].number();
  out.high_percent = from["diskHighWatermarkPercent"].number();
  out.low_percent = from["diskLowWatermarkPercent"].number();
  out.pressure_grace_seconds = from["diskPressureGraceSeconds"].number();
  out.evicts = from["protectiveEvictionEnabled"].flag();
}

void read_queue(Spec& out, const Members& from) {
  out.node_delivery_bytes = from["nodeDeliveryInflightBytes"].number();
  out.connection_delivery_bytes = from["connectionDeliveryInflightBytes"].number();
  out.bootstrap_seconds = from["bootstrapRetentionSeconds"].number();
  out.message_bytes = from["maxMessageBytes"].number();
  out.topics = from["maxTopics"].number();
  out.declared_topics = from["topics"].list();
  out.broker_config = from["brokerConfig"].object();
  out.workers = from["maxPublishWorkers"].number();
  out.worker_idle_seconds = from["publishWorkerIdleSeconds"].number();
  out.ack_mode = from["publishAckMode"].text();
  out.sync_messages = from["relaxedSyncMessages"].number();
  out.sync_bytes = from["relaxedSyncBytes"].number();
  out.sync_interval_ms = from["relaxedSyncIntervalMs"].number();
  out.detailed_metrics = from["detailedQueueMetrics"].flag();
  out.metric_series = from["maxDetailedMetricSeries"].number();
}

void read_access(Spec& out, const Members& from) {
  out.secret = from["registrySecretName"].text();
  out.tls_secret = from["clientTlsSecretName"].text();
  out.tls_client_auth = from["clientTls"]["clientAuth"].text();
  out.requires_credentials = from["requireCredentials"].flag();
  out.tls_required = from["clientTls"]["required"].flag() || out.requires_credentials || out.requires_certificates();
  out.follows_owners = from["followOwners"].flag() && !from["kodoCompatibility"]["enabled"].flag();
  out.management = from["consoleManagementEnabled"].flag();
  out.console_letters = from["consoleDeadLetters"].flag();
  out.console_errors = out.console_letters && from["consoleDeadLetterErrors"].flag();
  out.users_secret = from["usersSecretName"].text();
  out.proxy_tls_secret = from["proxyTlsSecretName"].text();
  out.auth_addresses = from["auth"]["addresses"].texts();
  out.auth_timeout_ms = from["auth"]["timeoutMs"].number();
}

void read_network(Spec& out, const Members& from) {
  const Members service = from["proxyService"], policy = from["networkPolicy"];
  out.proxy_service = {service["type"].text(), service["annotations"].object(), service["sourceRanges"].list(),
                       service["loadBalancerClass"].text()};
  const Members external = from["externalAccess"];
  out.external = {.enabled = external["enabled"].flag(),
                  .type = external["type"].text(),
                  .host_template = external["hostTemplate"].text(),
                  .traffic_policy = external["externalTrafficPolicy"].text(),
                  .annotations = external["annotations"].object(),
                  .lookup_annotations = external["lookupAnnotations"].object(),
                  .ranges = external["sourceRanges"].list(),
                  .balancer_class = external["loadBalancerClass"].text(),
                  .lookup_node_port = external["lookupNodePort"].number()};
  out.has_policies = policy["enabled"].flag();
  out.only_peers = policy["allowedFrom"].list();
  out.more_peers = policy["extraFrom"].list();
  out.prefers_same_node = from["proxyPreferSameNode"].flag();
  out.family_policy = from["ipFamilyPolicy"].text();
  out.families = from["ipFamilies"].list();
}

void read_rollout(Spec::Rollout& out, const Members& from) {
  out.paused = from["paused"].flag();
  out.needs_approval = from["requireCanaryApproval"].flag();
  out.restarts_lone = from["allowLoneBrokerRestart"].flag();
  out.by_content = from["secretRevision"].text() == "Content";
  out.approved = from["approvedRevision"].text();
  out.retry = from["retryNonce"].text();
  out.restart = from["restartNonce"].text();
  out.back_to = from["rollbackToImage"].maybe_text();
  out.timeout_seconds = from["timeoutSeconds"].number();
  out.quiesce_seconds = from["quiesceTimeoutSeconds"].number();
}

void read_pods(Spec& out, const Members& from) {
  const Members scheduling = from["brokerScheduling"], resources = from["brokerResources"], pods = from["podTemplate"];
  out.topology_key = scheduling["topologyKey"].text();
  out.priority_class = scheduling["priorityClassName"].text();
  out.tolerations = scheduling["tolerations"].list();
  out.cpu_request = resources["cpuRequest"].text();
  out.memory_request = resources["memoryRequest"].text();
  out.cpu_limit = resources["cpuLimit"].maybe_text();
  out.memory_limit = resources["memoryLimit"].maybe_text();
  out.platform_user = from["podSecurity"].text() == "Platform";
  out.broker = settings_of(pods["broker"]);
  out.discovery = settings_of(pods["discovery"]);
  out.proxy = settings_of(pods["proxy"]);
  out.gateway = settings_of(pods["gateway"]);
  out.probe = settings_of(pods["probe"]);
}

}  // namespace

bool PodSettings::empty() const {
  return labels.empty() && annotations.empty() && nodes.empty() && resources.empty() && tolerations.empty() && spread.empty() &&
         env.empty() && priority_class.empty() && affinity.empty() && volumes.empty() && mounts.empty();
}

Spec read_spec(const Json& object) {
  const Json* given = kube::find(object, {"spec"});
  Json spec = given == nullptr ? Json(boost::json::object()) : *given;
  complete(kRustQueue.spec, spec);
  const Members from(&spec);
  Spec out;
  out.image = trimmed(from["image"].text(), " \t\r\n");
  out.pull_policy = from["imagePullPolicy"].text();
  out.pull_secrets = from["imagePullSecrets"].list();
  out.min_brokers = from["minBrokers"].number();
  out.max_brokers = from["maxBrokers"].number();
  out.node_selector = from["eligibleNodeSelector"].text();
  read_storage(out, from);
  read_queue(out, from);
  read_access(out, from);
  out.proxy_nodes = from["proxyNodeSelector"].object();
  out.proxy_age_seconds = from["proxyTcpMaxConnectionAgeSeconds"].number();
  out.discoveries = from["discoveryReplicas"].number();
  read_network(out, from);
  out.budget = from["brokerDisruptionBudget"].text();
  const Members websocket = from["websocket"];
  out.websocket = {websocket["enabled"].flag(), websocket["maxConnections"].number(),
                   websocket["maxConnectionsPerTopic"].number(), websocket["frameInflightBytes"].number(),
                   websocket["allowedOrigins"].texts()};
  const Members kodo = from["kodoCompatibility"];
  out.kodo = {.enabled = kodo["enabled"].flag(),
              .decommission_confirmed = kodo["decommissionConfirmed"].flag(),
              .cleanup = kodo["cleanupEnabled"].flag(),
              .nonce = kodo["producerRestartNonce"].text(),
              .grace_seconds = kodo["cutoverGraceSeconds"].number(),
              .pods = kodo["allowedPodSelector"].object(),
              .namespaces = kodo["allowedNamespaceSelector"].object()};
  if (const Members maintenance = from["maintenance"])
    out.maintenance = Spec::Maintenance{maintenance["broker"].text(), maintenance["enabled"].flag()};
  read_rollout(out.rollout, from["rollout"]);
  read_pods(out, from);
  return out;
}

std::optional<std::pair<std::string, std::string>> label_pair(std::string_view text) {
  const std::size_t equal = text.find('=');
  if (equal == text.npos || text.find(',') != text.npos || text.find('=', equal + 1) != text.npos) return std::nullopt;
  const std::string_view key = trimmed(text.substr(0, equal), " \t\r\n"), value = trimmed(text.substr(equal + 1), " \t\r\n");
  if (key.empty() || value.empty()) return std::nullopt;
  return std::pair(std::string(key), std::string(value));
}

}  // namespace rq::op
