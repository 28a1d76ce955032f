#include "core/config/memory_fit.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/config/config_sizes.h"

namespace rq::broker {
namespace {

constexpr std::uint64_t kFittedBytesMin = 16 << 20;  // No Broker runs in less, and its shares are still valid values.

// A node's budget keeps an eighth for small messages, so the largest one has to fit into the rest.
std::uint64_t with_small_reserve(std::uint64_t bytes) { return (bytes / 7 + 1) * 8; }

// Handshakes are charged to the publish budget as well, and a secret for as long as its connection lives.
std::uint64_t least_node_publish_bytes(const Config& config) {
  constexpr std::uint64_t kUnitBytes = 4'096, kHandshakesMax = 256, kSecretsMax = 1 << 24;
  const std::uint64_t secrets = config.security.requires_auth() ? std::min(config.limits.max_connections, kSecretsMax) : 0;
  return std::max(config.limits.connection_publish_inflight_bytes,
                  with_small_reserve(publish_working_set(config) + (kHandshakesMax + secrets) * kUnitBytes));
}

}  // namespace

std::vector<std::string_view> fit_to_memory(Config& config, std::uint64_t limit_bytes) {
  RQ_CHECK(!validate(config));
  std::vector<std::string_view> lowered;
  const auto lower = [&](std::string_view key, std::uint64_t& value, std::uint64_t share, std::uint64_t least = 0) {
    if (config.gives(key) || value <= std::max(share, least)) return;
    value = std::max(share, least);
    lowered.push_back(key);
  };
  const MemoryShares shares(std::max(limit_bytes, kFittedBytesMin));
  Config::Limits& limits = config.limits;
  lower("storage.entry_cache_bytes", config.storage.entry_cache_bytes, shares.cache_bytes);
  lower("storage.message_index_cache_bytes", config.storage.message_index_cache_bytes, shares.cache_bytes);

  // A connection's budget comes first, because the node's has to hold it.
  lower("limits.connection_publish_inflight_bytes", limits.connection_publish_inflight_bytes, shares.connection_publish_bytes,
        publish_working_set(config));
  lower("limits.node_publish_inflight_bytes", limits.node_publish_inflight_bytes, shares.node_publish_bytes,
        least_node_publish_bytes(config));
  lower("limits.connection_delivery_inflight_bytes", limits.connection_delivery_inflight_bytes, shares.connection_delivery_bytes,
        least_delivery_bytes(config));
  lower("limits.node_delivery_inflight_bytes", limits.node_delivery_inflight_bytes, shares.node_delivery_bytes,
        with_small_reserve(2 * limits.connection_delivery_inflight_bytes));
  lower("limits.node_delivery_inflight_messages", limits.node_delivery_inflight_messages, shares.delivery_messages,
        limits.max_rdy_count);
  if (config.websocket.enabled)
    lower("websocket.frame_inflight_bytes", config.websocket.frame_inflight_bytes, shares.node_delivery_bytes,
          least_frame_bytes(config));
  RQ_CHECK(!validate(config));
  return lowered;
}

}  // namespace rq::broker
