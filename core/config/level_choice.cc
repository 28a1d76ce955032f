#include "core/config/level_choice.h"

#include <algorithm>

#include "core/storage/format/format_files.h"
#include "core/storage/format/level_limit.h"

namespace rq::broker {
namespace {

// A damaged file, or a level that this build does not know, is reported when the directory is opened.
std::uint64_t stored_level(std::string_view compatibility) {
  const auto stored = storage::decode_compatibility(bytes_of(compatibility));
  return stored ? std::clamp<std::uint64_t>(stored->active_writer_level, 1, storage::feature_level_max()) : 1;
}

// As the operator would have set them: above level 1 the data may hold a message of any size.
void raise_budgets(Config::Limits& limits) {
  limits.connection_delivery_inflight_bytes = std::max(limits.connection_delivery_inflight_bytes, kMessageBytesCeiling);
  limits.node_delivery_inflight_bytes =
      std::max(limits.node_delivery_inflight_bytes, 2 * limits.connection_delivery_inflight_bytes);
}

}  // namespace

void choose_level(Config& config, const Environment& environment, std::optional<std::string_view> compatibility) {
  if (!config.gives("storage.feature_level")) {
    config.storage.feature_level = compatibility ? stored_level(*compatibility) : storage::kJournalLevel;
    return;
  }
  const auto adopts = environment.find(std::string(kAdoptLevelVariable));
  if (!compatibility || adopts == environment.end() || adopts->second != "true") return;
  if (stored_level(*compatibility) <= config.storage.feature_level) return;
  config.storage.feature_level = stored_level(*compatibility);
  raise_budgets(config.limits);
}

}  // namespace rq::broker
