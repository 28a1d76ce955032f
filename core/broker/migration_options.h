// What of the configuration an import of nsqd's directory runs with.
#pragma once

#include <string>

#include "core/broker/config.h"
#include "core/migration/options.h"

namespace rq::broker {

inline migration::Options migration_options(const Config& config, const std::string& nsqd_path) {
  return {.nsqd_path = nsqd_path,
          .data_path = config.storage.data_path,
          .node_id = config.node.id,
          .feature_level = static_cast<std::uint32_t>(config.storage.feature_level),
          .max_segment_bytes = config.storage.max_segment_bytes,
          .max_message_bytes = config.queue.max_message_bytes,
          .max_topics = config.queue.max_topics,
          .max_delivery_attempts = config.queue.max_delivery_attempts,
          .message_retention_seconds = config.queue.message_retention_seconds,
          .bounds = {}};
}

}  // namespace rq::broker
