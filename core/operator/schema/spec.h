// What a RustQueue object asks for, with every default filled in.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kube/json.h"

namespace rq::op {

// Further settings of one component's Pods, as their specification has them.
struct PodSettings {
  boost::json::object labels, annotations, nodes, resources, affinity;
  boost::json::array tolerations, spread, env, volumes, mounts;
  std::string priority_class;
  bool empty() const;
};

struct Spec {
  std::string image, pull_policy;
  boost::json::array pull_secrets;
  std::int64_t min_brokers = 0, max_brokers = 0;
  std::string node_selector;
  std::string storage_class, storage_size;
  boost::json::object volume_annotations;
  std::int64_t feature_level = 0;
  bool states_level = false;  // Otherwise `feature_level` is 1, which raises nothing (storage_level.h).
  std::int64_t index_cache_bytes = 0, startup_delay_seconds = 0;
  std::int64_t node_delivery_bytes = 0, connection_delivery_bytes = 0;
  std::int64_t min_free_bytes = 0, high_percent = 0, low_percent = 0, pressure_grace_seconds = 0;
  bool evicts = false;
  std::int64_t bootstrap_seconds = 0, message_bytes = 0, topics = 0, workers = 0, worker_idle_seconds = 0;
  boost::json::array declared_topics;  // spec.topics, which topics_file.h reads
  boost::json::object broker_config;   // which broker_config.h reads
  std::string ack_mode;
  std::int64_t sync_messages = 0, sync_bytes = 0, sync_interval_ms = 0;
  bool detailed_metrics = false;
  std::int64_t metric_series = 0;
  std::string secret, tls_secret, tls_client_auth;                           // names; empty: none
  bool tls_required = false, requires_credentials = false;                   // The second implies the first.
  bool management = false, console_letters = false, console_errors = false;  // The third implies the second.
  bool follows_owners = false;                                               // never under the Kodo profile
  std::string users_secret, proxy_tls_secret;                                // names; empty: none
  std::vector<std::string> auth_addresses;
  std::int64_t auth_timeout_ms = 0;
  boost::json::object proxy_nodes;
  bool prefers_same_node = false;
  std::int64_t proxy_age_seconds = 0, discoveries = 0;
  std::string family_policy;
  boost::json::array families;
  std::string budget;

  // Producers outside the cluster.
  struct ProxyService {
    std::string type;
    boost::json::object annotations;
    boost::json::array ranges;
    std::string balancer_class;
    bool external() const { return type != "ClusterIP"; }
  } proxy_service;

  // Consumers outside the cluster.
  struct ExternalAccess {
    bool enabled = false;
    std::string type, host_template, traffic_policy;
    boost::json::object annotations, lookup_annotations;
    boost::json::array ranges;
    std::string balancer_class;
    std::int64_t lookup_node_port = 0;  // 0: Kubernetes chooses it
  } external;

  bool has_policies = true;
  boost::json::array only_peers;  // of these policies; empty: the default, which depends on the installation
  boost::json::array more_peers;  // beside either

  struct Websocket {
    bool enabled = false;
    std::int64_t connections = 0, topic_connections = 0, frame_bytes = 0;
    std::vector<std::string> origins;
  } websocket;

  struct Kodo {
    bool enabled = false, decommission_confirmed = false, cleanup = false;
    std::string nonce;
    std::int64_t grace_seconds = 0;
    boost::json::object pods, namespaces;  // the labels that identify Kodo
  } kodo;

  struct Maintenance {
    std::string broker;
    bool enabled = false;
  };
  std::optional<Maintenance> maintenance;

  struct Rollout {
    bool paused = false, needs_approval = false, restarts_lone = false, by_content = false;
    std::string approved, retry, restart;
    std::optional<std::string> back_to;
    std::int64_t timeout_seconds = 0, quiesce_seconds = 0;
  } rollout;

  std::string topology_key, priority_class;
  boost::json::array tolerations;
  std::string cpu_request, memory_request;
  std::optional<std::string> cpu_limit, memory_limit;
  bool platform_user = false;  // who its Pods run as is for the cluster to say
  PodSettings broker, discovery, proxy, gateway, probe;

  bool requires_certificates() const { return tls_client_auth == "require" || tls_client_auth == "require-verify"; }
  bool is_secured() const { return requires_credentials || tls_client_auth == "require-verify"; }  // TLS and a credential

  // The image that counts now.
  const std::string& target_image() const { return rollout.back_to ? *rollout.back_to : image; }
};

Spec read_spec(const kube::Json& object);

// "key=value" with both parts; nothing for anything else, several pairs included.
std::optional<std::pair<std::string, std::string>> label_pair(std::string_view text);

}  // namespace rq::op
