// The free space that a Broker keeps if nobody has chosen it. A fixed amount would make a small volume refuse every publish.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/config/config.h"

namespace rq::broker {

inline void fit_to_volume(Config& config, std::uint64_t volume_bytes) {
  if (config.gives("storage.min_free_bytes")) return;
  config.storage.min_free_bytes = std::min(config.storage.min_free_bytes, volume_bytes / 10);
}

}  // namespace rq::broker
