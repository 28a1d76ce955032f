// Writes a configuration as a file for rustqueued, which reads it back as the same. Keys that have their default are left out.
#pragma once

#include <string>

#include "core/config/config.h"

namespace rq::flags {

std::string config_text(broker::Config config);

}  // namespace rq::flags
