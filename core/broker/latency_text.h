// The quantiles of end-to-end latency as the configuration, /stats and statsd write them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/api/stats.h"

namespace rq::broker {

inline constexpr std::size_t kQuantilesMax = 64;

// A decimal number above 0 and at most 1, in parts of queue::kWholeQuantile. It is rounded, but never to 0.
std::optional<std::uint64_t> parse_quantile(std::string_view text);
std::vector<std::uint64_t> parse_quantiles(const std::vector<std::string>& texts);  // which must all be valid
std::string quantile_text(std::uint64_t quantile);                                  // 0.99
std::uint64_t quantile_percent(std::uint64_t quantile);                             // rounded as nsqd names its gauges

// The elements of the JSON array `percentiles`, and the column of the text form: "622.6ms, 1.2s".
std::string latency_json_elements(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures);
std::string latency_column(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures);

}  // namespace rq::broker
