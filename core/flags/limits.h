// Fits the numbers of nsqd, which has few bounds, into the ranges of the Broker.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/flags/table.h"

namespace rq::flags {

// The value of the flag's key. A duration is rounded up to milliseconds.
std::int64_t within_range(const Flag& flag, std::int64_t value, std::vector<std::string>& warnings);

// Lowers the largest message and batch to what the feature level can store, and raises every budget that must hold them.
void fit_sizes(broker::Config& config, std::vector<std::string>& warnings);

}  // namespace rq::flags
