// The feature level at which a Broker opens its data. It is chosen once, before the configuration is validated.
//
//  I1 Existing data is raised only by a level that somebody has written out.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/config/config.h"

namespace rq::broker {

// The operator always writes a level, and cannot know what the volumes of a new StatefulSet hold. With "true" in this variable,
// data of a higher level opens at its own. Older Brokers pass over variables with this prefix in silence.
inline constexpr std::string_view kAdoptLevelVariable = "RUSTQUEUE_OPERATOR_ADOPT_LEVEL";
// Nor can it know which volumes are empty. A directory that has yet to be created gets this level, if that is the higher one.
inline constexpr std::string_view kNewDataLevelVariable = "RUSTQUEUE_OPERATOR_NEW_DATA_LEVEL";

std::uint64_t highest_level();  // of this release

// `compatibility` is the content of the data's file of that name, which is
// empty if it cannot be read, and absent if the directory has no FORMAT.
void choose_level(Config& config, const Environment& environment, std::optional<std::string_view> compatibility);

}  // namespace rq::broker
