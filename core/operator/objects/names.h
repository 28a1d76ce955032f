// The names, labels and annotations that only the operator uses. Those that other programs know as well are in core/api.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/names.h"
#include "core/api/resources.h"

namespace rq::op {

inline constexpr std::string_view kManager = "rustqueue-operator";  // of fields, and in a label

// The operator uses these on almost every line.
using api::generated_secret_name, api::secret_name, api::selector_of;
using api::kAccounts, api::kBudgets, api::kClaims, api::kDaemonSets, api::kDeployments, api::kEvents, api::kNodes, api::kPods,
    api::kPolicies, api::kRoleBindings, api::kRoles, api::kRustQueues, api::kSecrets, api::kServices, api::kStatefulSets,
    api::kStorageClasses;
using api::kBroker, api::kDiscovery, api::kProxy;
using api::kComponentLabel, api::kInstanceLabel, api::kManagedByLabel, api::kNameLabel;
using api::kPauseAnnotation, api::kRevisionAnnotation;

inline constexpr std::string_view kInputsAnnotation = "rustqueue.io/revision-inputs";  // on Pod templates, and so on Pods
inline constexpr std::string_view kAppliedAnnotation = "rustqueue.io/applied";      // what the operator last wanted of an object
inline constexpr std::string_view kImageAnnotation = "rustqueue.io/image";          // of the Brokers, before admission changed it
inline constexpr std::string_view kLevelAnnotation = "rustqueue.io/storage-level";  // that the Brokers were last told to write
inline constexpr std::string_view kContractAnnotation = "rustqueue.io/preflight-contract";
inline constexpr std::string_view kRestartedAnnotation = "kubectl.kubernetes.io/restartedAt";  // kubectl rollout restart
inline constexpr std::string_view kGuardAnnotation = "karpenter.sh/do-not-disrupt";
inline constexpr std::string_view kUsersKey = "users.toml", kUsersVolume = "rustqueue-users",
                                  kUsersFolder = "/run/secrets/rustqueue-users";
inline constexpr std::string_view kUsersAnnotation =
    "rustqueue.io/users";  // on a Pod: the version of the Secret that it should have
inline constexpr std::string_view kTopicsAnnotation = "rustqueue.io/topics";  // on a Pod: the topics file that it should have
// On a Broker Pod that was made to require credentials: the CRC-32C of its configuration.
inline constexpr std::string_view kSecuredAnnotation = "rustqueue.io/secured-configuration";
inline constexpr std::string_view kHeldAnnotation = "rustqueue.io/held-for";    // on the budget, while it refuses evictions
inline constexpr std::string_view kEmptiedAnnotation = "rustqueue.io/emptied";  // on a retained PVC
// On a RustQueue. With "IfPulling", the chart leaves spec.proxyPreferSameNode to the operator, which knows whether workers pull
// by default.
inline constexpr std::string_view kSameNodeAnnotation = "rustqueue.io/prefer-same-node";
// On a Pod of the chart that admits the same clients as the queue of this name.
inline constexpr std::string_view kPeersLabel = "rustqueue.io/peers-of";
inline constexpr std::string_view kTopicsLabel = "rustqueue.io/topics";  // on a ConfigMap: the queue for which it declares Topics
inline constexpr std::string_view kModeLabel = "rustqueue.io/discovery-publisher-mode";
inline constexpr std::string_view kTopicsKey = "topics.toml";               // in the Brokers' ConfigMap
inline constexpr std::string_view kTopicSourcesKey = "topic-sources.json";  // there too: the last valid text of each source
inline constexpr std::string_view kLeavingKey = "leaving-broker";           // there too: the Broker that starts drained

inline constexpr std::string_view kGateway = "kodo-gateway", kRuntime = "runtime", kProbe = "capability-preflight";
inline constexpr std::string_view kExternal = "external-access";

// For advice. A user of the chart may have set either.
inline constexpr std::string_view kCountSetting = "spec.maxBrokers (or the chart's queue.replicas)";

inline std::string config_name(std::string_view queue) { return fmt::format("{}-config", queue); }
inline std::string brokers_name(std::string_view queue) { return fmt::format("{}-brokers", queue); }
inline std::string discovery_name(std::string_view queue) { return fmt::format("{}-discovery", queue); }
inline std::string lookupd_name(std::string_view queue) { return fmt::format("{}-lookupd", queue); }
inline std::string external_lookup_name(std::string_view queue) { return fmt::format("{}-ext-lookup", queue); }
inline std::string external_brokers_name(std::string_view queue) { return fmt::format("{}-ext-brokers", queue); }
inline std::string proxy_name(std::string_view queue) { return fmt::format("{}-proxy", queue); }
inline std::string external_name(std::string_view queue) { return fmt::format("{}-external", queue); }
inline std::string broker_policy_name(std::string_view queue) { return fmt::format("{}-broker-ingress", queue); }
inline std::string internal_policy_name(std::string_view queue) { return fmt::format("{}-internal", queue); }
inline std::string all_namespaces_policy_name(std::string_view queue) { return fmt::format("{}-all-namespaces", queue); }
inline std::string proxy_policy_name(std::string_view queue) { return fmt::format("{}-proxy-ingress", queue); }
inline std::string gateway_name(std::string_view queue) { return fmt::format("{}-kodo-gateway", queue); }
inline std::string gateways_name(std::string_view queue) { return fmt::format("{}-kodo-gateways", queue); }
inline std::string gateway_publish_name(std::string_view queue) { return fmt::format("{}-kodo-publish", queue); }
inline std::string gateway_policy_name(std::string_view queue) { return fmt::format("{}-kodo-gateway-ingress", queue); }
inline std::string gateway_budget_name(std::string_view queue) { return fmt::format("{}-kodo-gateway-pdb", queue); }
inline std::string runtime_name(std::string_view queue) { return fmt::format("{}-runtime", queue); }
inline std::string broker_name(std::string_view queue, std::uint32_t ordinal) { return fmt::format("{}-{}", queue, ordinal); }
inline std::string claim_name(std::string_view queue, std::uint32_t ordinal) { return fmt::format("data-{}-{}", queue, ordinal); }

}  // namespace rq::op
