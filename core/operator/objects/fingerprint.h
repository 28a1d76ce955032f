// The revision of a cluster's Brokers.
#pragma once

#include <string>
#include <string_view>

#include "core/operator/objects/blueprint.h"

namespace rq::op {

// Fills in `revision` and `inputs`. The revision changes exactly when Brokers have to be replaced; the inputs say why.
// `secrets`: version or content of the mounted Secrets; `restarted`: when somebody last asked kubectl for a restart.
void set_revision(Blueprint& blueprint, std::string_view secrets, std::string_view restarted);

// The names of the inputs that differ between two revisions; none if either is unknown. A Pod's annotation stores these names.
std::vector<std::string> changed_inputs(std::string_view before, std::string_view after);
inline constexpr std::string_view kConfigurationInput = "configuration", kPodTemplateInput = "podTemplate",
                                  kTopicsInput = "topics file", kBrokerConfigInput = "brokerConfig";

// Whether the revision with these inputs gives its Brokers exactly these variables of spec.brokerConfig.
bool has_variables(std::string_view inputs, const Array& variables);

}  // namespace rq::op
