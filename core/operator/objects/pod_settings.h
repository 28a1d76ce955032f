// What platform teams add to the generated objects: spec.podTemplate, and spec.volumeAnnotations.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

// Settings that are empty change nothing. Lists and affinities are added to the operator's own.
void add_settings(const Blueprint& from, std::string_view component, const PodSettings& settings, Object& container, Object& pod);

// The first setting that Kubernetes would refuse or that would break a Pod; empty: none.
std::string defect_of_settings(const Spec& spec);

// A StatefulSet's template for claims cannot change, so the PVCs are patched. Each remembers which annotations came from the
// spec, so that one which leaves the spec is removed and those of others stay.
std::vector<Step> annotate_claims(const Observation& seen, const Spec& spec);

}  // namespace rq::op
