// The tail that bounds an empty, a redrive or a purge: "ID" or "ID-START", each 16 hexadecimal digits. START is the `start_id` of
// the Broker when ID was read. With it, the Broker can tell a restart, after which the tail still holds, from a restore.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rq::wire {

struct Tail {
  std::uint64_t id = 0;
  std::optional<std::uint64_t> start{};
};
std::optional<Tail> parse_tail(std::string_view text);
inline constexpr std::string_view kTailSyntax = "16 lowercase hexadecimal digits, optionally followed by - and the start_id";

std::string tail_text(std::string_view id, std::string_view start_id);  // from the members of a Broker's document

}  // namespace rq::wire
