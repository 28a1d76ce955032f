// A PositionSet in a few bits for each range. Behind a blocked key, a checkpoint can have a million short ranges.
//
// For each range there are two numbers: how many positions lie before it since the last range, plus one for the first range, and
// how many it has. Each is an Elias gamma code, most significant bit first. Zeros fill the last byte.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/storage/format/position_set.h"

namespace rq::storage {

inline constexpr std::uint64_t kPackedRangesMax = 1 << 22;  // more than any checkpoint may have

std::string pack_positions(const PositionSet& positions);
std::optional<PositionSet> unpack_positions(std::string_view packed);

}  // namespace rq::storage
