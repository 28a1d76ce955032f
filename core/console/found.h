// Where one message is, from what the Brokers answer to /v1/find. No answer has a body.
#pragma once

#include "core/console/clients.h"

namespace rq::console {

std::string found_json(const std::vector<StatsAnswer>& answers, std::uint64_t brokers);

}  // namespace rq::console
