// Every type of condition that the status of a RustQueue can have.
#pragma once

#include <string_view>

namespace rq::api {

// clang-format off
inline constexpr std::string_view kConditionTypes[] = {
    "BrokerConfigApplied", "BrokersAvailable", "BrokersReplaceable", "CRDsCurrent", "Degraded", "ExternalAccessReady",
    "KodoCleanupActive", "KodoCutoverReady", "KodoDecommissionConfirmed", "KodoDirectBrokersAdvertised", "KodoGatewaysActive",
    "KodoGatewaysAdvertised", "KodoGatewaysReady", "KodoProducerRestartConfirmed", "Maintenance", "NewInstallation",
    "NodesProtected", "OpenToAllNamespaces", "OrphanedPVCs",
    "Progressing", "Ready", "ReconciliationPaused", "ScalingDown", "SecretsObserved", "Stalled", "StorageLevelApplied",
    "StorageReady", "TopicsApplied", "Upgradeable", "UsersApplied"};
// clang-format on

}  // namespace rq::api
