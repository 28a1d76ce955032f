#include "core/config/level_choice.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/level_limit.h"

namespace rq::broker {
namespace {

// A damaged file, or a level that this build does not know, is reported when the directory is opened.
std::uint64_t stored_level(std::string_view compatibility) {
  const auto stored = storage::decode_compatibility(bytes_of(compatibility));
  return stored ? std::clamp<std::uint64_t>(stored->active_writer_level, 1, storage::feature_level_max()) : 1;
}

// The level that the operator's variables allow beside the one that it has written out; 0 without them.
std::uint64_t operators_level(const Environment& environment, std::optional<std::string_view> compatibility) {
  const auto variable = environment.find(std::string(compatibility ? kAdoptLevelVariable : kNewDataLevelVariable));
  if (variable == environment.end()) return 0;
  if (compatibility) return variable->second == "true" ? stored_level(*compatibility) : 0;
  return std::min<std::uint64_t>(parse_decimal(variable->second).value_or(0), highest_level());
}

// As the operator would have set them: above level 1 the data may hold a message of any size.
void raise_budgets(Config::Limits& limits) {
  limits.connection_delivery_inflight_bytes = std::max(limits.connection_delivery_inflight_bytes, kMessageBytesCeiling);
  limits.node_delivery_inflight_bytes =
      std::max(limits.node_delivery_inflight_bytes, 2 * limits.connection_delivery_inflight_bytes);
}

}  // namespace

std::uint64_t highest_level() { return storage::feature_level_max(); }

void choose_level(Config& config, const Environment& environment, std::optional<std::string_view> compatibility) {
  if (!config.gives("storage.feature_level")) {
    config.storage.feature_level = compatibility ? stored_level(*compatibility) : highest_level();
    return;
  }
  const std::uint64_t level = operators_level(environment, compatibility);
  if (level <= config.storage.feature_level) return;
  config.storage.feature_level = level;
  raise_budgets(config.limits);
}

}  // namespace rq::broker
