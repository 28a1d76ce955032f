// Options of /config that stand for something else here than for nsqd, and the log level.
#pragma once

#include <optional>
#include <string_view>

#include "core/config/config.h"
#include "core/config/values.h"
#include "core/http/response.h"
#include "core/io/ports.h"

namespace rq::broker {

// Nothing: it is not among Config::given_options.
std::optional<http::Response> given_option(const Config& config, std::string_view option);
// Nothing: not an option that this Broker has.
std::optional<http::Response> further_option(const Config& config, std::string_view option);

int log_level_number(const LogLevel& level);  // 1 debug ... 5 fatal

}  // namespace rq::broker
