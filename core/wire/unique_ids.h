// What a Broker, the proxy and their callers say to each other about unique IDs and request IDs.
#pragma once

#include <optional>
#include <string_view>

#include "core/wire/whereabouts.h"

namespace rq::wire {

inline constexpr std::string_view kRequestIdHeader = "X-RustQueue-Request-Id", kDuplicateHeader = "X-RustQueue-Duplicate";
// In the response to a cancel or a lookup by unique ID: the node ID of the Topic's home, as that Broker knows it.
inline constexpr std::string_view kHomeHeader = "X-RustQueue-Home";
inline constexpr std::string_view kNoUniqueIds = "E_NO_UNIQUE_IDS";  // The Topic does not declare unique_seconds.

// For the error of a Broker that does not know a unique ID. Its status is `absent` at the home, and `elsewhere` at any other.
std::optional<Whereabouts> read_unknown_unique_id(std::string_view error_body);

}  // namespace rq::wire
