// The part of a Channel's vocabulary that the Engine's interface shares.
#pragma once

#include <cstddef>
#include <cstdint>

namespace rq::queue {

enum class ConsumerId : std::uint64_t { none = 0 };
using Token = std::uint64_t;  // delivery token, from a process-wide counter

inline constexpr std::uint64_t kNoAckWindow = UINT64_MAX;
inline constexpr std::size_t kChannelBatchMax = 64;  // messages that a Channel reserves in one call

enum class Held { ok, not_in_flight, not_owner };  // what FIN, REQ or TOUCH found

}  // namespace rq::queue
