// The log event of a successful administrative change.
#pragma once

#include <string_view>

namespace rq {

// The log's limit does not apply to it, so that no deletion can be hidden behind a burst of harmless changes.
inline constexpr std::string_view kChangeEvent = "admin_change";

}  // namespace rq
