// The groups of fields in a RustQueue's spec, such as rollout and websocket.
#pragma once

#include <string_view>

#include "core/operator/schema_parts.h"

namespace rq::op::parts {

inline constexpr std::string_view kFalseOnly[] = {"false"};
inline constexpr std::string_view kSecretRevisions[] = {"ResourceVersion", "Content"};
inline constexpr std::string_view kClientAuths[] = {"none", "request", "require", "require-verify"};
inline constexpr std::string_view kServiceTypes[] = {"ClusterIP", "NodePort", "LoadBalancer"};

inline constexpr Field kWebsocket[] = {
    {.name = "enabled", .type = Type::flag, .about = "Offers /v1/ws/topics/TOPIC on every Broker.", .preset = "false"},
    {.name = "maxConnections",
     .type = Type::int64,
     .about = "Live feeds of one Broker.",
     .preset = "1024",
     .limits = {.least = 1}},
    {.name = "maxConnectionsPerTopic",
     .type = Type::int64,
     .about = "Live feeds of one Topic on one Broker; at most maxConnections.",
     .preset = "256",
     .limits = {.least = 1}},
    {.name = "frameInflightBytes",
     .type = Type::int64,
     .about = "Memory for frames on their way to readers; at least maxMessageBytes + 24.",
     .preset = "134217728",
     .limits = {.least = 25, .most = 4294967295}},
    {.name = "allowedOrigins",
     .type = Type::list,
     .about = "Origins of web pages that may read feeds and /lookup, such as https://console.example.",
     .preset = "[]",
     .limits = {.pattern = R"(^https?://[^/?#,\s]+$)"}},
};
inline constexpr Field kKodo[] = {
    {.name = "enabled",
     .type = Type::flag,
     .about = "Starts three Kodo Gateways and advertises them to publishers instead of the Brokers.",
     .preset = "false"},
    {.name = "decommissionConfirmed",
     .type = Type::flag,
     .about = "Lets the operator remove live Gateways once they were switched off.",
     .preset = "false"},
    {.name = "producerRestartNonce",
     .type = Type::text,
     .about = "Change it after all Kodo producers were restarted behind the Gateways.",
     .preset = R"("")"},
    {.name = "cleanupEnabled",
     .type = Type::flag,
     .about = "Must be false: Kodo's automatic Channel cleanup is not supported.",
     .preset = "false",
     .limits = {.choices = kFalseOnly}},
    {.name = "cutoverGraceSeconds",
     .type = Type::int64,
     .about = "How long the Gateways must have been advertised before a Broker is touched.",
     .preset = "630",
     .limits = {.least = 630, .most = 86400}},
    {.name = "allowedPodSelector",
     .type = Type::map,
     .about = "Labels of the Pods that may publish through the Gateways.",
     .preset = R"({"app.kubernetes.io/name":"kodo"})"},
    {.name = "allowedNamespaceSelector",
     .type = Type::map,
     .about = "Labels of the namespaces that these Pods are in; empty means this one.",
     .preset = "{}"},
};
inline constexpr Field kMaintenance[] = {
    {.name = "broker",
     .type = Type::text,
     .about = "The Pod to be drained, such as queue-1.",
     .limits = {.least = 1, .required = true}},
    {.name = "enabled", .type = Type::flag, .about = "false takes it back into service.", .preset = "true"},
};
inline constexpr Field kRollout[] = {
    {.name = "paused",
     .type = Type::flag,
     .about = "No further Broker is replaced; one that is drained already still is.",
     .preset = "false"},
    {.name = "requireCanaryApproval",
     .type = Type::flag,
     .about = "Stops after the first replaced Broker until approvedRevision names the new revision.",
     .preset = "false"},
    {.name = "approvedRevision",
     .type = Type::text,
     .about = "The revision in status.currentOperation that may go on to all Brokers.",
     .limits = {.nullable = true}},
    {.name = "timeoutSeconds",
     .type = Type::int64,
     .about = "For a whole rollout, over all Brokers; after it the rollout has failed.",
     .preset = "600",
     .limits = {.least = 1, .most = 86400}},
    {.name = "quiesceTimeoutSeconds",
     .type = Type::int64,
     .about = "How long a Broker waits for in-flight messages before it is replaced and they are redelivered; 0 means no limit.",
     .preset = "0",
     .limits = {.least = 0, .most = 86400}},
    {.name = "rollbackToImage",
     .type = Type::text,
     .about = "Is used instead of spec.image while it is set.",
     .limits = {.nullable = true}},
    {.name = "retryNonce",
     .type = Type::text,
     .about = "Change it to try a failed or blocked rollout again. Restarts no Broker by itself.",
     .preset = R"("")"},
    {.name = "restartNonce",
     .type = Type::text,
     .about = "Change it to restart all Brokers, one after another.",
     .preset = R"("")"},
    {.name = "allowLoneBrokerRestart",
     .type = Type::flag,
     .about = "With one Broker: it may be stopped and started for a new image or configuration. Clients wait meanwhile.",
     .preset = "false"},
    {.name = "secretRevision",
     .type = Type::text,
     .about = "What of a mounted Secret replaces the Brokers when it changes: its ResourceVersion, or only the Content of the "
              "keys they use.",
     .preset = R"("ResourceVersion")",
     .limits = {.choices = kSecretRevisions}},
};
inline constexpr Field kScheduling[] = {
    {.name = "topologyKey",
     .type = Type::text,
     .about = "No two Brokers share a value of this Node label.",
     .preset = R"("kubernetes.io/hostname")",
     .limits = {.least = 1}},
    {.name = "priorityClassName", .type = Type::text, .about = "Priority class of Broker Pods.", .limits = {.nullable = true}},
    {.name = "tolerations",
     .type = Type::list,
     .about = "Taints that Broker Pods tolerate.",
     .preset = "[]",
     .members = kToleration,
     .items = Type::object},
};
inline constexpr Field kBrokerResources[] = {
    {.name = "cpuRequest",
     .type = Type::text,
     .about = "CPU that a Broker asks for.",
     .preset = R"("100m")",
     .limits = {.least = 1}},
    {.name = "memoryRequest",
     .type = Type::text,
     .about = "Memory that a Broker asks for. 2Gi and as much as limit suits production.",
     .preset = R"("256Mi")",
     .limits = {.least = 1}},
    {.name = "cpuLimit",
     .type = Type::text,
     .about = "CPU that a Broker may use; absent means no limit.",
     .limits = {.nullable = true}},
    {.name = "memoryLimit",
     .type = Type::text,
     .about = "Memory that a Broker may use; absent means no limit.",
     .limits = {.nullable = true}},
};
inline constexpr Field kAuth[] = {
    {.name = "addresses",
     .type = Type::list,
     .about = "HTTP addresses of the server that clients' AUTH is checked with; empty means no AUTH.",
     .preset = "[]"},
    {.name = "timeoutMs",
     .type = Type::int64,
     .about = "For its answer.",
     .preset = "5000",
     .limits = {.least = 1, .most = 60000}},
};
inline constexpr Field kClientTls[] = {
    {.name = "clientAuth",
     .type = Type::text,
     .about = "What Brokers want of client certificates. All but none need ca.crt in the Secret of clientTlsSecretName.",
     .preset = R"("none")",
     .limits = {.choices = kClientAuths}},
};

inline constexpr Field kProxyService[] = {
    {.name = "type",
     .type = Type::text,
     .about =
         "NodePort and LoadBalancer make a further Service, NAME-external, for producers outside the cluster. It has the NSQ "
         "port only: over HTTP the proxy passes on every request.",
     .preset = R"("ClusterIP")",
     .limits = {.choices = kServiceTypes}},
    {.name = "annotations",
     .type = Type::map,
     .about = "Annotations of that Service, such as those of a load balancer; with ClusterIP of NAME-proxy.",
     .preset = "{}"},
    {.name = "sourceRanges",
     .type = Type::list,
     .about = "Networks that may connect from outside, such as 203.0.113.0/24; empty means all. With networks only Nodes that "
              "have a proxy take connections.",
     .preset = "[]",
     .limits = {.pattern = kNetwork}},
};
inline constexpr Field kNetworkPolicy[] = {
    {.name = "enabled",
     .type = Type::flag,
     .about = "Lets Pods of the cluster connect, and nobody else. false removes these policies.",
     .preset = "true"},
    {.name = "extraFrom",
     .type = Type::list,
     .about = "Who else may connect, to Brokers, discovery and proxy.",
     .preset = "[]",
     .members = kPeer,
     .items = Type::object},
};

}  // namespace rq::op::parts
