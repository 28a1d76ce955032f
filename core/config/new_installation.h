// The defaults that only an installation made by 0.17.0 or later gets, because an upgrade must not open a route unasked.
//
//  I1 Data that an earlier release has created never counts as new, whatever runs on it later.
//  I2 In a Pod, an empty volume may belong to an old cluster that scales up. So there, only the operator can say what is new.
#pragma once

#include <string_view>

#include "core/config/config.h"

namespace rq::broker {

// The operator sets it to "true" in the StatefulSets that it creates.
inline constexpr std::string_view kNewInstallationVariable = "RUSTQUEUE_OPERATOR_NEW_INSTALLATION";

// `has_older_data` says that the data directory has FORMAT, but no storage::kNewInstallationMarker.
void choose_installation_defaults(Config& config, const Environment& environment, bool has_older_data);

}  // namespace rq::broker
