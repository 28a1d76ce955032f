// Which variables our programs read, and which misspelt ones they refuse. Programs often share one environment, so a variable
// that Kubernetes sets, or that another program or a library reads, never stops a start.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/variables.h"

namespace rq {

// Of a program such as "rustqueue-proxy". For "rustqueued", the table of its keys has the rest.
std::vector<OwnVariable> variables_of(std::string_view program);

// In both, `name` follows kVariablePrefix.
bool is_known_variable(std::string_view name);
bool is_of_another_family(std::string_view program, std::string_view name);  // as PROXY_COLOUR is for discovery

// The error for a variable that nobody reads, if it is a near miss of one in `own` or looks like a security setting. Otherwise
// it is empty. It never shows the value, which may be a secret.
std::string variable_refusal(std::string_view program, std::span<const OwnVariable> own, std::string_view variable,
                             std::string_view value);

}  // namespace rq
