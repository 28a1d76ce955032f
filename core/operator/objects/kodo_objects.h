// The objects of the Kodo profile: three Gateways with their Services, eviction budget and NetworkPolicy, and discovery's mode.
#pragma once

#include <string>
#include <string_view>

#include "core/operator/objects/blueprint.h"

namespace rq::op {

inline constexpr std::string_view kKodoModeVariable = "RUSTQUEUE_KODO_COMPATIBILITY_ENABLED";

Object gateway_set(const Blueprint& from);
Object gateway_publish_service(const Blueprint& from);
Object gateway_headless_service(const Blueprint& from);
Object gateway_budget(const Blueprint& from);

// Of the Gateways' Pod template alone, so that a change that concerns only the Brokers restarts no Gateway.
std::string gateway_revision(const Blueprint& from);

// The variables that put discovery into the mode of from.topology.
Array discovery_mode_variables(const Blueprint& from);

// Makes the Pods of a Deployment's previous template outlast the grace period, so that the Service can go back to them.
void keep_previous_discovery(const Blueprint& from, Object& deployment_spec);

}  // namespace rq::op
