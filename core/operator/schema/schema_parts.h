// Parts of the table of RustQueue: what Kubernetes has in Pods and policies, as far as a cluster takes it.
#pragma once

#include <string_view>

#include "core/operator/schema/schema.h"

namespace rq::op::parts {

inline constexpr std::string_view kSelections[] = {"In", "NotIn", "Exists", "DoesNotExist"};
inline constexpr std::string_view kNetwork = "^[0-9A-Fa-f.:]+/[0-9]{1,3}$";

inline constexpr Field kToleration[] = {
    {.name = "key",
     .type = Type::text,
     .about = "Taint key; empty with operator Exists means every taint.",
     .limits = {.nullable = true}},
    {.name = "operator", .type = Type::text, .about = "Exists or Equal.", .limits = {.nullable = true}},
    {.name = "value", .type = Type::text, .about = "Taint value, with operator Equal.", .limits = {.nullable = true}},
    {.name = "effect",
     .type = Type::text,
     .about = "NoSchedule, PreferNoSchedule or NoExecute; empty means all.",
     .limits = {.nullable = true}},
    {.name = "tolerationSeconds",
     .type = Type::int64,
     .about = "With NoExecute: how long the Pod stays on a Node that got the taint.",
     .limits = {.nullable = true}},
};
inline constexpr Field kSecretName[] = {
    {.name = "name", .type = Type::text, .about = "Name of a Secret in the namespace.", .limits = {.least = 1, .required = true}},
};

inline constexpr Field kRequirement[] = {
    {.name = "key", .type = Type::text, .about = "The label.", .limits = {.least = 1, .required = true}},
    {.name = "operator",
     .type = Type::text,
     .about = "In and NotIn compare its value with values; Exists and DoesNotExist take none.",
     .limits = {.choices = kSelections, .required = true}},
    {.name = "values", .type = Type::list, .about = "Values of the label."},
};
inline constexpr Field kSelector[] = {
    {.name = "matchLabels", .type = Type::map, .about = "Labels with their values.", .items = Type::text},
    {.name = "matchExpressions",
     .type = Type::list,
     .about = "Further conditions on labels.",
     .members = kRequirement,
     .items = Type::object},
};
inline constexpr Field kIpBlock[] = {
    {.name = "cidr",
     .type = Type::text,
     .about = "The network, such as 203.0.113.0/24.",
     .limits = {.pattern = kNetwork, .required = true}},
    {.name = "except", .type = Type::list, .about = "Networks in it that are left out.", .limits = {.pattern = kNetwork}},
};
inline constexpr Field kPeer[] = {
    {.name = "ipBlock",
     .type = Type::object,
     .about = "Addresses, in or outside the cluster. Stands alone.",
     .members = kIpBlock},
    {.name = "podSelector",
     .type = Type::object,
     .about = "Pods of this namespace, or of those that namespaceSelector names.",
     .members = kSelector},
    {.name = "namespaceSelector",
     .type = Type::object,
     .about = "Namespaces; alone it means all their Pods.",
     .members = kSelector},
};

}  // namespace rq::op::parts
