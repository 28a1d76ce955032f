// The metrics of backlogs: their age, blocked Channels, and the disk that they hold. Beside the figures of the whole Broker, a
// few series name the Channels that are in trouble, so that an alert can name them without detailed metrics.
//
//  I1 A healthy Broker has no labelled series here, and no Broker has more than kNamedChannelsMax in a family.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/metrics_text.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

inline constexpr std::size_t kNamedChannelsMax = 10;

// Those that have waited longest, from five minutes on. Their series share a family with the detailed ones (metrics_series.h).
using NamedChannel = std::pair<const queue::TopicStats*, const queue::ChannelStats*>;
std::vector<NamedChannel> longest_waiting(const std::vector<queue::TopicStats>& topics);

void put_backlog_metrics(MetricsText& out, const std::vector<queue::TopicStats>& topics, std::uint64_t volume_bytes);

}  // namespace rq::broker
