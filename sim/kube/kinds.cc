#include "sim/kube/kinds.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::sim {
namespace {

constexpr std::string_view kApps = "apps", kOurs = "rustqueue.io", kRbac = "rbac.authorization.k8s.io";

constexpr Kind kKinds[] = {
    {{"", "v1", "configmaps"}, "ConfigMap"},
    {{"", "v1", "events"}, "Event"},
    {{"", "v1", "namespaces"}, "Namespace", false, true},
    {{"", "v1", "nodes"}, "Node", false, true, false, true, true},
    {{"", "v1", "persistentvolumeclaims"}, "PersistentVolumeClaim", true, true},
    {{"", "v1", "persistentvolumes"}, "PersistentVolume", false, true},
    {{"", "v1", "pods"}, "Pod", true, true, true},
    {{"", "v1", "secrets"}, "Secret"},
    {{"", "v1", "serviceaccounts"}, "ServiceAccount"},
    {{"", "v1", "services"}, "Service", true, true},
    {{kApps, "v1", "daemonsets"}, "DaemonSet", true, true, true},
    {{kApps, "v1", "deployments"}, "Deployment", true, true, true},
    {{kApps, "v1", "replicasets"}, "ReplicaSet", true, true, true},
    {{kApps, "v1", "statefulsets"}, "StatefulSet", true, true, true},
    {{"apiextensions.k8s.io", "v1", "customresourcedefinitions"}, "CustomResourceDefinition", false, true, true},
    {{"coordination.k8s.io", "v1", "leases"}, "Lease", true, false, false, false},
    {{"discovery.k8s.io", "v1", "endpointslices"}, "EndpointSlice", true, false, true},
    {{"networking.k8s.io", "v1", "networkpolicies"}, "NetworkPolicy", true, false, true},
    {{"policy", "v1", "poddisruptionbudgets"}, "PodDisruptionBudget", true, true, true, false},
    {{kRbac, "v1", "clusterrolebindings"}, "ClusterRoleBinding", false},
    {{kRbac, "v1", "clusterroles"}, "ClusterRole", false},
    {{kRbac, "v1", "rolebindings"}, "RoleBinding"},
    {{kRbac, "v1", "roles"}, "Role"},
    {{kOurs, "v1alpha1", "rustqueuechannels"}, "RustQueueChannel", true, false, true, false},
    {{kOurs, "v1alpha1", "rustqueues"}, "RustQueue", true, true, true, false},
    {{kOurs, "v1alpha1", "rustqueuetopics"}, "RustQueueTopic", true, false, true, false},
    {{"storage.k8s.io", "v1", "storageclasses"}, "StorageClass", false},
};

struct ListKeys {
  std::string_view kind;  // empty: in every kind
  std::string_view list;
  std::string_view members[2];
};
// The first that fits counts.
constexpr ListKeys kListKeys[] = {
    {"Service", "ports", {"port", "protocol"}},
    {"EndpointSlice", "ports", {}},
    {"NetworkPolicy", "ports", {}},
    {"", "conditions", {"type"}},
    {"", "containers", {"name"}},
    {"", "env", {"name"}},
    {"", "imagePullSecrets", {"name"}},
    {"", "initContainers", {"name"}},
    {"", "ownerReferences", {"uid"}},
    {"", "ports", {"containerPort", "protocol"}},
    {"", "topologySpreadConstraints", {"topologyKey", "whenUnsatisfiable"}},
    {"", "volumeMounts", {"mountPath"}},
    {"", "volumes", {"name"}},
};
constexpr std::string_view kSets[] = {"finalizers"};
constexpr std::string_view kAtomic[] = {"configMapKeyRef", "fieldRef", "nodeSelector", "secretKeyRef", "selector"};

}  // namespace

std::string Kind::api_version() const {
  return (resource.group.empty() ? "" : std::string(resource.group) + "/").append(resource.version);
}

std::span<const Kind> all_kinds() { return kKinds; }

const Kind* find_kind(std::string_view group, std::string_view version, std::string_view plural) {
  const auto found = std::ranges::find(kKinds, kube::Resource{group, version, plural}, &Kind::resource);
  return found == std::end(kKinds) ? nullptr : found;
}

const Kind& kind_named(std::string_view name) {
  const auto found = std::ranges::find_if(kKinds, [name](const Kind& kind) {
    return kind.name.size() == name.size() && kind.name[0] == name[0] && kind.name == name;
  });
  RQ_CHECK(found != std::end(kKinds));
  return *found;
}

std::span<const std::string_view> list_keys(const Kind& kind, std::string_view list) {
  for (const ListKeys& keys : kListKeys) {
    if (keys.list != list || (!keys.kind.empty() && keys.kind != kind.name)) continue;
    const std::size_t count = keys.members[0].empty() ? 0 : keys.members[1].empty() ? 1 : 2;
    return {keys.members, count};
  }
  return {};
}

bool is_set(std::string_view list) { return std::ranges::find(kSets, list) != std::end(kSets); }
bool is_atomic(std::string_view object) { return std::ranges::find(kAtomic, object) != std::end(kAtomic); }

}  // namespace rq::sim
