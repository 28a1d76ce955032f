// The caches and in-flight budgets that follow the memory limit of the process.
//
//  I1 Only a key that nobody has set is lowered, and never below what the other keys need. So a valid configuration stays valid,
//     and accepts and delivers the same sizes.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/config/config.h"

namespace rq::broker {

// Returns the keys that it has lowered. `config` must be valid.
std::vector<std::string_view> fit_to_memory(Config& config, std::uint64_t limit_bytes);

// What each may take of a memory limit. They add up to more than the whole, because budgets charge more than the memory in use,
// and are rarely full together.
struct MemoryShares {
  explicit constexpr MemoryShares(std::uint64_t limit_bytes)
      : cache_bytes(limit_bytes / 16),
        node_publish_bytes(limit_bytes / 2),
        connection_publish_bytes(limit_bytes / 8),
        node_delivery_bytes(limit_bytes / 4),
        connection_delivery_bytes(limit_bytes / 32),
        delivery_messages(limit_bytes / 1'024) {}

  std::uint64_t cache_bytes;  // of each of the two caches
  std::uint64_t node_publish_bytes, connection_publish_bytes;
  std::uint64_t node_delivery_bytes, connection_delivery_bytes, delivery_messages;
};

}  // namespace rq::broker
