// The fields of spec.podTemplate. They are spelled as in a Pod, and are those that the operator can pass on.
#pragma once

#include <string_view>

#include "core/operator/schema/schema_parts.h"

namespace rq::op::parts {

inline constexpr std::string_view kNodeSelections[] = {"In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"};

inline constexpr Field kNodeRequirement[] = {
    {.name = "key", .type = Type::text, .about = "The label.", .limits = {.least = 1, .required = true}},
    {.name = "operator",
     .type = Type::text,
     .about = "How it is compared with values.",
     .limits = {.choices = kNodeSelections, .required = true}},
    {.name = "values", .type = Type::list, .about = "Values of the label."},
};
inline constexpr Field kNodeTerm[] = {
    {.name = "matchExpressions",
     .type = Type::list,
     .about = "Conditions that a Node must all meet.",
     .limits = {.least = 1, .required = true},
     .members = kNodeRequirement,
     .items = Type::object},
};
inline constexpr Field kNodeTerms[] = {
    {.name = "nodeSelectorTerms",
     .type = Type::list,
     .about = "A Node must meet one of these.",
     .limits = {.least = 1, .required = true},
     .members = kNodeTerm,
     .items = Type::object},
};
inline constexpr Field kNodePreference[] = {
    {.name = "weight",
     .type = Type::int32,
     .about = "How much it counts.",
     .limits = {.least = 1, .most = 100, .required = true}},
    {.name = "preference", .type = Type::object, .about = "Which Nodes.", .limits = {.required = true}, .members = kNodeTerm},
};
inline constexpr Field kNodeAffinity[] = {
    {.name = "requiredDuringSchedulingIgnoredDuringExecution",
     .type = Type::object,
     .about = "What must hold. Brokers take eligibleNodeSelector instead.",
     .members = kNodeTerms},
    {.name = "preferredDuringSchedulingIgnoredDuringExecution",
     .type = Type::list,
     .about = "What should hold.",
     .members = kNodePreference,
     .items = Type::object},
};
inline constexpr Field kPodTerm[] = {
    {.name = "labelSelector", .type = Type::object, .about = "Which Pods.", .members = kSelector},
    {.name = "namespaces", .type = Type::list, .about = "Their namespaces; empty means this one."},
    {.name = "topologyKey",
     .type = Type::text,
     .about = "Node label that names the place.",
     .limits = {.least = 1, .required = true}},
};
inline constexpr Field kPodPreference[] = {
    {.name = "weight",
     .type = Type::int32,
     .about = "How much it counts.",
     .limits = {.least = 1, .most = 100, .required = true}},
    {.name = "podAffinityTerm",
     .type = Type::object,
     .about = "Which Pods, and where.",
     .limits = {.required = true},
     .members = kPodTerm},
};
inline constexpr Field kPodAffinity[] = {
    {.name = "requiredDuringSchedulingIgnoredDuringExecution",
     .type = Type::list,
     .about = "What must hold.",
     .members = kPodTerm,
     .items = Type::object},
    {.name = "preferredDuringSchedulingIgnoredDuringExecution",
     .type = Type::list,
     .about = "What should hold.",
     .members = kPodPreference,
     .items = Type::object},
};
inline constexpr Field kAffinity[] = {
    {.name = "nodeAffinity", .type = Type::object, .about = "To Nodes.", .members = kNodeAffinity},
    {.name = "podAffinity", .type = Type::object, .about = "To other Pods.", .members = kPodAffinity},
    {.name = "podAntiAffinity", .type = Type::object, .about = "Away from other Pods.", .members = kPodAffinity},
};

inline constexpr Field kKeyReference[] = {
    {.name = "name", .type = Type::text, .about = "Name of the object.", .limits = {.least = 1, .required = true}},
    {.name = "key", .type = Type::text, .about = "Its key.", .limits = {.least = 1, .required = true}},
    {.name = "optional", .type = Type::flag, .about = "The Pod also starts without it."},
};
inline constexpr Field kFieldReference[] = {
    {.name = "fieldPath", .type = Type::text, .about = "Such as spec.nodeName.", .limits = {.least = 1, .required = true}},
};
inline constexpr Field kResourceReference[] = {
    {.name = "resource", .type = Type::text, .about = "Such as limits.memory.", .limits = {.least = 1, .required = true}},
    {.name = "divisor", .type = Type::quantity, .about = "Its unit, such as 1Mi."},
};
inline constexpr Field kValueSource[] = {
    {.name = "secretKeyRef", .type = Type::object, .about = "A key of a Secret.", .members = kKeyReference},
    {.name = "configMapKeyRef", .type = Type::object, .about = "A key of a ConfigMap.", .members = kKeyReference},
    {.name = "fieldRef", .type = Type::object, .about = "A field of the Pod.", .members = kFieldReference},
    {.name = "resourceFieldRef",
     .type = Type::object,
     .about = "A request or limit of the container.",
     .members = kResourceReference},
};

inline constexpr Field kKeyFile[] = {
    {.name = "key", .type = Type::text, .about = "The key.", .limits = {.least = 1, .required = true}},
    {.name = "path", .type = Type::text, .about = "Name of its file.", .limits = {.least = 1, .required = true}},
};
inline constexpr Field kSecretVolume[] = {
    {.name = "secretName", .type = Type::text, .about = "Name of the Secret.", .limits = {.least = 1, .required = true}},
    {.name = "items",
     .type = Type::list,
     .about = "The keys to mount; empty means all.",
     .members = kKeyFile,
     .items = Type::object},
    {.name = "defaultMode", .type = Type::int32, .about = "Mode of the files."},
    {.name = "optional", .type = Type::flag, .about = "The Pod also starts without it."},
};
inline constexpr Field kConfigMapVolume[] = {
    {.name = "name", .type = Type::text, .about = "Name of the ConfigMap.", .limits = {.least = 1, .required = true}},
    {.name = "items",
     .type = Type::list,
     .about = "The keys to mount; empty means all.",
     .members = kKeyFile,
     .items = Type::object},
    {.name = "defaultMode", .type = Type::int32, .about = "Mode of the files."},
    {.name = "optional", .type = Type::flag, .about = "The Pod also starts without it."},
};
inline constexpr Field kEmptyVolume[] = {
    {.name = "medium", .type = Type::text, .about = "Memory, or empty for the Node's disk."},
    {.name = "sizeLimit", .type = Type::quantity, .about = "Its size at most."},
};
inline constexpr Field kClaimVolume[] = {
    {.name = "claimName", .type = Type::text, .about = "Name of the PVC.", .limits = {.least = 1, .required = true}},
    {.name = "readOnly", .type = Type::flag, .about = "Forbids writing."},
};
inline constexpr Field kDriverVolume[] = {
    {.name = "driver", .type = Type::text, .about = "Name of the driver.", .limits = {.least = 1, .required = true}},
    {.name = "readOnly", .type = Type::flag, .about = "Forbids writing."},
    {.name = "volumeAttributes", .type = Type::map, .about = "Settings for the driver."},
};
inline constexpr Field kExtraVolume[] = {
    {.name = "name",
     .type = Type::text,
     .about = "Its name in volumeMounts.",
     .limits = {.most = 63, .pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$", .required = true}},
    {.name = "secret", .type = Type::object, .about = "A Secret.", .members = kSecretVolume},
    {.name = "configMap", .type = Type::object, .about = "A ConfigMap.", .members = kConfigMapVolume},
    {.name = "emptyDir", .type = Type::object, .about = "A directory that goes with the Pod.", .members = kEmptyVolume},
    {.name = "persistentVolumeClaim", .type = Type::object, .about = "A PVC that all these Pods share.", .members = kClaimVolume},
    {.name = "csi", .type = Type::object, .about = "An inline volume of a CSI driver.", .members = kDriverVolume},
};
inline constexpr Field kExtraMount[] = {
    {.name = "name", .type = Type::text, .about = "An entry of volumes.", .limits = {.least = 1, .required = true}},
    {.name = "mountPath",
     .type = Type::text,
     .about = "Where the container sees it.",
     .limits = {.pattern = "^/", .required = true}},
    {.name = "subPath", .type = Type::text, .about = "Mounts only this part of it."},
    {.name = "readOnly", .type = Type::flag, .about = "Forbids writing."},
};

inline constexpr Field kSpread[] = {
    {.name = "maxSkew",
     .type = Type::int32,
     .about = "How far two zones may differ in Pods.",
     .preset = "1",
     .limits = {.least = 1}},
    {.name = "topologyKey",
     .type = Type::text,
     .about = "Node label that names the zone.",
     .limits = {.least = 1, .required = true}},
    {.name = "whenUnsatisfiable",
     .type = Type::text,
     .about = "DoNotSchedule or ScheduleAnyway.",
     .preset = R"("DoNotSchedule")"},
};
inline constexpr Field kVariable[] = {
    {.name = "name", .type = Type::text, .about = "Name of the environment variable.", .limits = {.least = 1, .required = true}},
    {.name = "value", .type = Type::text, .about = "Its value.", .preset = R"("")"},
    {.name = "valueFrom", .type = Type::object, .about = "Where its value comes from instead.", .members = kValueSource},
};
inline constexpr Field kResources[] = {
    {.name = "requests",
     .type = Type::map,
     .about = "What the scheduler sets aside, such as cpu: 100m.",
     .items = Type::quantity},
    {.name = "limits", .type = Type::map, .about = "What the container may use at most.", .items = Type::quantity},
};
inline constexpr Field kPodSettings[] = {
    {.name = "labels", .type = Type::map, .about = "Further labels of these Pods.", .items = Type::text},
    {.name = "annotations", .type = Type::map, .about = "Further annotations of these Pods.", .items = Type::text},
    {.name = "nodeSelector",
     .type = Type::map,
     .about = "Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.",
     .items = Type::text},
    {.name = "tolerations",
     .type = Type::list,
     .about = "Taints that these Pods tolerate.",
     .members = kToleration,
     .items = Type::object},
    {.name = "topologySpreadConstraints",
     .type = Type::list,
     .about = "How these Pods are spread over zones; the operator fills in which Pods are meant.",
     .members = kSpread,
     .items = Type::object},
    {.name = "priorityClassName", .type = Type::text, .about = "Priority class of these Pods."},
    {.name = "resources",
     .type = Type::object,
     .about = "Instead of the requests and limits that these Pods have otherwise.",
     .members = kResources},
    {.name = "env",
     .type = Type::list,
     .about = "Further environment variables of the container.",
     .members = kVariable,
     .items = Type::object},
    {.name = "affinity",
     .type = Type::object,
     .about = "Is added to the affinity that these Pods have otherwise.",
     .members = kAffinity},
    {.name = "volumes",
     .type = Type::list,
     .about = "Further volumes of these Pods.",
     .members = kExtraVolume,
     .items = Type::object},
    {.name = "volumeMounts",
     .type = Type::list,
     .about = "Where the container has them.",
     .members = kExtraMount,
     .items = Type::object},
};
inline constexpr Field kPodTemplates[] = {
    {.name = "broker",
     .type = Type::object,
     .about = "Broker Pods. Any value here replaces them one after another.",
     .members = kPodSettings},
    {.name = "discovery", .type = Type::object, .about = "Discovery Pods.", .members = kPodSettings},
    {.name = "proxy", .type = Type::object, .about = "Proxy Pods.", .members = kPodSettings},
    {.name = "gateway", .type = Type::object, .about = "Kodo Gateway Pods.", .members = kPodSettings},
    {.name = "probe",
     .type = Type::object,
     .about = "The Pod that asks a new image what it can do before any Broker gets it.",
     .members = kPodSettings},
};

}  // namespace rq::op::parts
