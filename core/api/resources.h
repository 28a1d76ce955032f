// The Kubernetes resources that RustQueue's programs read and write: its own three, and the built-in ones that make up a cluster.
#pragma once

#include <string_view>

#include "core/kube/request.h"

namespace rq::api {

inline constexpr std::string_view kGroup = "rustqueue.io", kVersion = "v1alpha1";
inline constexpr const char* kApiVersion = "rustqueue.io/v1alpha1";

inline constexpr kube::Resource kRustQueues{kGroup, kVersion, "rustqueues"},
    kRustQueueTopics{kGroup, kVersion, "rustqueuetopics"}, kRustQueueChannels{kGroup, kVersion, "rustqueuechannels"};

inline constexpr kube::Resource kStatefulSets{"apps", "v1", "statefulsets"}, kDeployments{"apps", "v1", "deployments"},
    kDaemonSets{"apps", "v1", "daemonsets"};
inline constexpr kube::Resource kServices{"", "v1", "services"}, kSecrets{"", "v1", "secrets"}, kPods{"", "v1", "pods"},
    kClaims{"", "v1", "persistentvolumeclaims"}, kAccounts{"", "v1", "serviceaccounts"}, kNodes{"", "v1", "nodes"},
    kEvents{"", "v1", "events"};
inline constexpr kube::Resource kRoles{"rbac.authorization.k8s.io", "v1", "roles"},
    kRoleBindings{"rbac.authorization.k8s.io", "v1", "rolebindings"};
inline constexpr kube::Resource kBudgets{"policy", "v1", "poddisruptionbudgets"};
inline constexpr kube::Resource kPolicies{"networking.k8s.io", "v1", "networkpolicies"};
inline constexpr kube::Resource kVolumes{"", "v1", "persistentvolumes"};
inline constexpr kube::Resource kStorageClasses{"storage.k8s.io", "v1", "storageclasses"};

}  // namespace rq::api
