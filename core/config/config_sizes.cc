#include "core/config/config_sizes.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/config/config_keys.h"

namespace rq::broker {
namespace {

constexpr std::string_view kLevelKey = "storage.feature_level";

struct SizeNeed {
  std::string_view key;
  std::uint64_t least = 0;
};

std::uint64_t& number_in(Config& config, std::string_view key) {
  return *std::get<std::uint64_t*>(find_config_key(key)->slot(config));
}

// Each need counts on those before it being met. A size beyond its ceiling is wrong in itself, and needs nothing.
std::vector<SizeNeed> size_needs(Config config) {
  std::vector<SizeNeed> needs;
  if (config.queue.max_message_bytes > kMessageBytesCeiling || config.limits.max_body_bytes > kBatchBytesCeiling) return needs;
  const auto need = [&](std::string_view key, std::uint64_t least) {
    std::uint64_t& value = number_in(config, key);
    if (value >= least) return;
    value = least;
    needs.push_back({key, least});
  };
  if (!config.limits.independent) need("limits.max_body_bytes", config.queue.max_message_bytes);
  if (largest_record_bytes(config) > kRecordBytesMaxLevel1) need(kLevelKey, 2);
  need("limits.connection_publish_inflight_bytes", publish_working_set(config));
  need("limits.node_publish_inflight_bytes", config.limits.connection_publish_inflight_bytes);
  need("limits.connection_delivery_inflight_bytes", least_delivery_bytes(config));
  need("limits.node_delivery_inflight_bytes", 2 * least_delivery_bytes(config));
  need("storage.max_segment_bytes", least_segment_bytes(config));
  need("websocket.frame_inflight_bytes", least_frame_bytes(config));
  return needs;
}

}  // namespace

std::uint64_t largest_record_bytes(const Config& config) {
  constexpr std::uint64_t kBatchOverheadBytes = 1'048'576;
  return std::max(config.queue.max_message_bytes + 24, config.limits.max_body_bytes + kBatchOverheadBytes);
}

// Raising the level to 3 must need no other change. A consumer that holds nothing gets one message of any size anyway.
std::uint64_t least_delivery_bytes(const Config& config) {
  return config.storage.feature_level == 2 ? kMessageBytesCeiling : config.queue.max_message_bytes;
}

std::uint64_t least_segment_bytes(const Config& config) {
  return std::max(config.limits.max_body_bytes, config.queue.max_message_bytes) + 64;
}

std::uint64_t least_frame_bytes(const Config& config) { return config.queue.max_message_bytes + 24; }

// The node's budgets decide how much memory the Broker takes, so only its user raises them.
void raise_unset_sizes(Config& config) {
  for (const SizeNeed& need : size_needs(config))
    if (!config.gives(need.key) && need.key != kLevelKey && !need.key.starts_with("limits.node_"))
      number_in(config, need.key) = need.least;
}

std::string size_advice(const Config& config) {
  std::vector<std::string> parts;
  for (const SizeNeed& need : size_needs(config)) parts.push_back(fmt::format("{} = {}", need.key, need.least));
  return parts.size() < 2 ? "" : fmt::format("; together, the sizes need at least {}", fmt::join(parts, ", "));
}

}  // namespace rq::broker
