// Runs a Broker on the real ports until it ends.
#pragma once

#include <string_view>

#include "services/rustqueued/config_file.h"

namespace rq::service {

// The exit status. `rust_log`: which events are logged (real::LogFilter).
int serve(const Loaded& loaded, std::string_view rust_log);

}  // namespace rq::service
