#include "core/console/trend.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace rq::console {

void Trend::add(std::int64_t at_ms, ByProcess counters, const Levels& levels, bool partial) {
  Sample sample;
  sample.at_ms = at_ms;
  sample.levels = levels;
  sample.partial = partial;
  sample.gap = !before_ || !std::ranges::equal(counters | std::views::keys, before_->counters | std::views::keys);
  if (before_ && at_ms > before_->at_ms) {
    const auto grown = [&](std::uint64_t Counters::* counter) {
      std::uint64_t sum = 0;
      for (const auto& [process, now] : counters)
        if (const auto earlier = before_->counters.find(process); earlier != before_->counters.end())
          sum += now.*counter - std::min(now.*counter, earlier->second.*counter);
      return sum;
    };
    const auto rate = [&](std::uint64_t Counters::* counter) {
      return static_cast<std::uint64_t>(static_cast<double>(grown(counter)) * 1e6 / static_cast<double>(at_ms - before_->at_ms));
    };
    sample.publish = rate(&Counters::publish_messages);
    sample.deliver = rate(&Counters::delivered_messages);
    sample.finish = rate(&Counters::finished_messages);
    sample.publish_bytes = rate(&Counters::publish_bytes);
    sample.requeued = grown(&Counters::requeued_messages);
    sample.dead_letters = grown(&Counters::dead_letter_messages);
  }
  before_ = {at_ms, std::move(counters)};
  samples_.push_back(sample);
  if (samples_.size() > samples_max_) samples_.pop_front();
}

}  // namespace rq::console
