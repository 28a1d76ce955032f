// The metrics of the topics file and of the limits that it declares.
#pragma once

#include <cstddef>
#include <vector>

#include "core/base/metrics_text.h"
#include "core/broker/node/scheduler.h"
#include "core/queue/api/stats.h"

namespace rq::broker {

// One entry can give thousands of Topics a limit, so only so many have series: those that use most of theirs.
inline constexpr std::size_t kLimitSeriesTopicsMax = 256;
// Likewise for Channels with a limit. Those that a limit holds back come first.
inline constexpr std::size_t kLimitSeriesChannelsMax = 256;

void put_declared_metrics(MetricsText& out, const std::vector<queue::TopicStats>& topics, bool file_invalid, bool file_doubtful);
void put_unique_metrics(MetricsText& out, const queue::EngineMetrics& engine);
void put_schedule_metrics(MetricsText& out, const ScheduleFigures& figures);

}  // namespace rq::broker
