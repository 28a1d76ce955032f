// The time of --to and --from as people write it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/ctl/common/command.h"

namespace rq::service {

// "oldest"; a duration such as "2h", "-2h" or "1.5 days ago"; a Unix time in seconds, milliseconds or nanoseconds; a time of
// today; or a date with an optional time and zone, such as "20260301", "2026/03/01 14:30" or "2026-03-01T14:30:00.250+01:00".
// Without a zone it is this machine's local time.
std::optional<ctl::Since> read_since(std::string_view text);

// Why the text cannot be trusted: it is a local time, and the file of this machine's zone is missing. Otherwise empty.
std::string since_refusal(std::string_view text);

// The error for a text that can be read, but whose writer may have meant another time. Otherwise empty.
std::string since_doubt(std::string_view text);

}  // namespace rq::service
