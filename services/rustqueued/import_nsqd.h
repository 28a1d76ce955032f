// rustqueued --import-nsqd
#pragma once

#include <string>

#include "core/config/config.h"

namespace rq::service {

// Returns the exit status.
int import_nsqd(const broker::Config& config, const std::string& nsqd_path);

}  // namespace rq::service
