// The quantiles of end-to-end latency as /stats and statsd write them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/api/stats.h"

namespace rq::broker {

std::uint64_t quantile_percent(std::uint64_t quantile);  // rounded as nsqd names its gauges

// The elements of the JSON array `percentiles`, and the column of the text form: "622.6ms, 1.2s".
std::string latency_json_elements(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures);
std::string latency_column(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures);

}  // namespace rq::broker
