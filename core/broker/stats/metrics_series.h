// The detailed series of GET /metrics: one line for each Topic or Channel and family, within a budget.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/metrics_text.h"
#include "core/broker/stats/metrics_backlog.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

// The detailed series and their two gauges: six series a Topic, four a Channel, by name, at most `budget` in all. The four
// counters of each Channel's outcomes get only what those leave of the budget, so they never displace a backlog's gauge. The age
// of each Channel's oldest waiting message gets the rest. The Channels that have waited longest have it outside the budget too.
class DetailedSeries {
 public:
  // Writes the gauges. `topics` outlive it.
  DetailedSeries(MetricsText& out, const std::vector<queue::TopicStats>& topics, std::uint64_t budget);
  bool step(MetricsText& out);  // one series; false: there is no more

 private:
  std::vector<const queue::TopicStats*> topics_;
  std::vector<NamedChannel> channels_;
  std::vector<NamedChannel> aged_;  // They get the series of their age, each once.
  std::size_t next_aged_ = 0;
  std::size_t counted_ = 0;           // So many of the first Channels have their counters.
  std::size_t family_ = 0, row_ = 0;  // of the next series
};

}  // namespace rq::broker
