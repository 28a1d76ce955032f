// Who waits for an answer of the engine: ids carry their kind in the top byte, so that the Broker routes an answer without a
// table.
#pragma once

#include <cstdint>

#include "core/queue/api/engine.h"

namespace rq::broker {

enum class WaiterKind : std::uint8_t {
  none = 0,
  session = 1,
  http = 2,
  lookup = 3,
  live_feed = 4,
  statsd = 5,
  migration = 6,
  pull = 7,
  tick = 8
};
inline constexpr std::uint64_t kWaiterNumberMax = (std::uint64_t{1} << 56) - 1;

constexpr queue::WaiterId make_waiter(WaiterKind kind, std::uint64_t number) {
  return static_cast<queue::WaiterId>(static_cast<std::uint64_t>(kind) << 56 | number);
}
constexpr WaiterKind waiter_kind(queue::WaiterId id) { return static_cast<WaiterKind>(static_cast<std::uint64_t>(id) >> 56); }
constexpr std::uint64_t waiter_number(queue::WaiterId id) { return static_cast<std::uint64_t>(id) & kWaiterNumberMax; }

}  // namespace rq::broker
