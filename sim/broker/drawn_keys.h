// The keys of the Broker's configuration as settings of sim/kit/drawn.h.
#pragma once

#include <string>

#include "core/config/config_keys.h"
#include "sim/kit/drawn.h"

namespace rq::sim {

inline std::string setting_name(const broker::ConfigKey& key) { return "key " + std::string(key.name); }

// A key counts as drawn if it has another value than its default.
inline void note_keys(broker::Config config) {
  broker::Config defaults;
  for (const broker::ConfigKey& key : broker::config_table())
    if (broker::slot_text(key.slot(config)) != broker::slot_text(key.slot(defaults))) drawn_settings().insert(setting_name(key));
}

}  // namespace rq::sim
