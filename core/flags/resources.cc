#include "core/flags/resources.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "core/config/memory_fit.h"

namespace rq::flags {

broker::ConfigFile fitted_keys(const broker::Config& config, const Resources& resources) {
  broker::ConfigFile keys;
  const auto lower = [&](const char* key, std::uint64_t value, std::uint64_t most) {
    if (most < value) keys.emplace_back(key, static_cast<std::int64_t>(most));
  };
  const auto raise = [&](const char* key, std::uint64_t value, std::uint64_t least) {
    if (least > value) keys.emplace_back(key, static_cast<std::int64_t>(least));
  };
  const broker::Config::Storage& storage = config.storage;
  const broker::Config::Limits& limits = config.limits;

  const std::uint64_t memory = std::max(resources.memory_bytes.value_or(UINT64_MAX), kMemoryBytesMin);
  const broker::MemoryShares shares(memory);
  lower("storage.entry_cache_bytes", storage.entry_cache_bytes, shares.cache_bytes);
  lower("storage.message_index_cache_bytes", storage.message_index_cache_bytes, shares.cache_bytes);
  lower("limits.node_publish_inflight_bytes", limits.node_publish_inflight_bytes, shares.node_publish_bytes);
  lower("limits.connection_publish_inflight_bytes", limits.connection_publish_inflight_bytes, shares.connection_publish_bytes);
  lower("limits.node_delivery_inflight_bytes", limits.node_delivery_inflight_bytes, shares.node_delivery_bytes);
  lower("limits.connection_delivery_inflight_bytes", limits.connection_delivery_inflight_bytes, shares.connection_delivery_bytes);
  lower("limits.node_delivery_inflight_messages", limits.node_delivery_inflight_messages, shares.delivery_messages);
  lower("limits.node_ephemeral_bytes", limits.node_ephemeral_bytes, memory / 4);
  lower("limits.node_gap_bytes", limits.node_gap_bytes, memory / 4);
  lower("limits.node_unique_bytes", limits.node_unique_bytes, memory / 4);

  // A power of two, so that the journal is not written anew whenever the free space has changed a little.
  const std::uint64_t space = std::max(resources.space_bytes.value_or(UINT64_MAX), kSpaceBytesMin);
  const std::uint64_t share = std::bit_floor(space / 16);
  lower("storage.journal_bytes", storage.journal_bytes, std::min(share, std::bit_floor(memory / 4)));
  lower("storage.max_reserve_bytes", storage.max_reserve_bytes, share);
  if (space < kAmpleSpaceBytes) lower("storage.max_segment_bytes", storage.max_segment_bytes, share);
  // The last publish that is admitted must still fit.
  const std::uint64_t largest = std::max(limits.max_body_bytes, config.queue.max_message_bytes);
  lower("storage.min_free_bytes", storage.min_free_bytes, std::max(2 * share, std::min(largest + share, space / 2)));

  const std::uint64_t descriptors = std::min<std::uint64_t>(resources.descriptors, 1 << 24);
  raise("limits.max_connections", limits.max_connections, descriptors - descriptors / 8);
  raise("limits.max_http_connections", limits.max_http_connections, descriptors - descriptors / 4);
  return keys;
}

std::optional<std::string> shortage(const Resources& resources, const std::string& data_path) {
  if (const std::uint64_t memory = resources.memory_bytes.value_or(kMemoryBytesMin); memory < kMemoryBytesMin)
    return fmt::format("the memory limit is {} MiB, but the Broker needs {} MiB. Raise the limit of the container or service",
                       memory >> 20, kMemoryBytesMin >> 20);
  if (const std::uint64_t space = resources.space_bytes.value_or(kSpaceBytesMin); space < kSpaceBytesMin)
    return fmt::format(
        "the volume has {} MiB for {}, but the Broker needs {} MiB. Enlarge it, or set RUSTQUEUE_DATA_PATH to another one",
        space >> 20, data_path, kSpaceBytesMin >> 20);
  return std::nullopt;
}

}  // namespace rq::flags
