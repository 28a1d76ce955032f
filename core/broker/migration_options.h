// What of the configuration an import of nsqd's directory runs with.
#pragma once

#include <algorithm>
#include <string>

#include "core/config/config.h"
#include "core/migration/options.h"

namespace rq::broker {

// The caches are empty during an import, which takes about as much memory in their place.
inline migration::Bounds migration_bounds(const Config::Storage& storage) {
  const auto lower = [](std::uint64_t& bound, std::uint64_t wanted) { bound = std::clamp(wanted, bound / 32, bound); };
  migration::Bounds bounds;
  lower(bounds.run_entries, storage.message_index_cache_bytes / 128);
  lower(bounds.merge_entries, storage.message_index_cache_bytes / 128);
  lower(bounds.read_bytes, storage.entry_cache_bytes / 32);
  lower(bounds.write_bytes, storage.entry_cache_bytes / 4);
  lower(bounds.spare_bytes, 2 * std::min(storage.max_reserve_bytes, bounds.spare_bytes));
  return bounds;
}

inline migration::Options migration_options(const Config& config, const std::string& nsqd_path) {
  return {.nsqd_path = nsqd_path,
          .data_path = config.storage.data_path,
          .node_id = config.node.id,
          .feature_level = static_cast<std::uint32_t>(config.storage.feature_level),
          .new_installation = config.new_installation,
          .max_segment_bytes = config.storage.max_segment_bytes,
          .max_message_bytes = config.queue.max_message_bytes,
          .max_topics = config.queue.max_topics,
          .max_delivery_attempts = config.queue.max_delivery_attempts,
          .message_retention_seconds = config.queue.message_retention_seconds,
          .bounds = migration_bounds(config.storage)};
}

}  // namespace rq::broker
