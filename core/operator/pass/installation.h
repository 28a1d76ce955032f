// The defaults of a cluster. One that was created before 0.17.0 never wrote down that it has pulling off and admits every Pod,
// and an upgrade must change neither. This is the only place where the operator looks at a cluster's age. It turns that into
// settings.
//
//  I1 The Brokers' StatefulSet gets its mark when it is created, or never. The mark is no part of the revision.
//  I2 The status repeats the mark from the first pass on, so a StatefulSet that has to be created again is what it was.
#pragma once

#include <optional>
#include <string_view>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

// The mark, which is "true" in the Pod template of every StatefulSet that 0.17.0 or later has created.
inline constexpr std::string_view kNewInstallationVariable = "RUSTQUEUE_OPERATOR_NEW_INSTALLATION";

// Whether 0.17.0 or later has created the cluster. `set`: the Brokers' StatefulSet, or null.
bool is_marked(const Json& queue, const Json* set);

// The value of a variable in the Pod template of a StatefulSet; empty if it has none.
std::string_view template_variable(const Json& set, std::string_view name);

// Fills in what the spec leaves open. `set`: the Brokers' StatefulSet, or null.
void describe_installation(const Json& queue, const Json* set, Blueprint& blueprint);

// Nothing means that the status need not have the condition.
std::optional<Condition> installation_condition(const Json& queue, const Json* set);
std::optional<Condition> namespaces_condition(const Json& queue, const Blueprint& blueprint);

}  // namespace rq::op
