// Whether a cluster is a new installation: one that an operator of 0.17.0 or later has created. Only such a cluster gets the
// defaults that an upgrade must not bring unasked: the highest storage feature level, pulling, and policies for one namespace.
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

// The value of a variable in the Pod template of a StatefulSet; empty if it has none.
std::string_view template_variable(const Json& set, std::string_view name);

// Sets `is_new`, and the defaults of the spec that depend on it. `set`: the Brokers' StatefulSet, or null.
void describe_installation(const Json& queue, const Json* set, Blueprint& blueprint);

// Nothing means that the status need not have the condition.
std::optional<Condition> installation_condition(const Json& queue, const Blueprint& blueprint);
std::optional<Condition> namespaces_condition(const Json& queue, const Blueprint& blueprint);

}  // namespace rq::op
