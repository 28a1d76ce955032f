// The ids by which a request chooses messages.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace rq::wire {

inline constexpr std::size_t kIdsMax = 256;  // in one request

constexpr std::uint64_t node_of(std::uint64_t id) { return id >> 48; }  // the node id of the Broker that gave it out

// Reads a list with commas. The ids keep their order, and a repeated one counts once. The failure says what is wrong.
std::expected<std::vector<std::uint64_t>, std::string> parse_ids(std::string_view list);
std::string ids_text(std::span<const std::uint64_t> ids);

}  // namespace rq::wire
