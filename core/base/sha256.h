// SHA-256 for short texts on a hot path.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace rq {

using Sha256 = std::array<std::byte, 32>;
Sha256 sha256(std::string_view text);

}  // namespace rq
