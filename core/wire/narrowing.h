// The arguments by which a caller asks for only a part of a Topic or Channel. A destructive route refuses those that it does not
// implement: if it ignored one, it would destroy what the caller meant to keep.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace rq::wire {

// Those that some route takes, and then the usual guesses.
inline constexpr auto kNarrowingArguments =
    std::to_array<std::string_view>({"channel", "id",       "limit", "from",       "state",  "scope",   "via",      "tail",
                                     "if_tail", "channels", "ids",   "message_id", "count",  "to",      "before",   "after",
                                     "since",   "since_ms", "until", "older_than", "filter", "dry_run", "unique_id"});

inline std::string narrowing_refusal(std::string_view argument) {
  return "this request does not take the argument " + std::string(argument) + ", so nothing was changed";
}

}  // namespace rq::wire
