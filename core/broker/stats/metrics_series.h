// The detailed series of GET /metrics: one line for each Topic or Channel and family, within a budget.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/metrics_text.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

// The detailed series and their two gauges: six series a Topic, four a Channel, by name, at most `budget` in all. The four
// counters of each Channel's outcomes get only what those leave of the budget, so they never displace a backlog's gauge.
class DetailedSeries {
 public:
  // Writes the gauges. `topics` outlive it.
  DetailedSeries(MetricsText& out, const std::vector<queue::TopicStats>& topics, std::uint64_t budget);
  bool step(MetricsText& out);  // one series; false: there is no more

 private:
  std::vector<const queue::TopicStats*> topics_;
  std::vector<std::pair<const queue::TopicStats*, const queue::ChannelStats*>> channels_;
  std::size_t counted_ = 0;           // So many of the first Channels have their counters.
  std::size_t family_ = 0, row_ = 0;  // of the next series
};

}  // namespace rq::broker
