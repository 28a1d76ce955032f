#include "core/proxy/latencies.h"

#include <algorithm>
#include <utility>

namespace rq::proxy {

void Latencies::end_second(Instant now) {
  std::erase_if(seconds_, [now](const Ended& second) { return now - second.end > kKeptNs; });
  if (!running_.empty()) seconds_.push_back({now, std::exchange(running_, {}).median_ns()});
}

std::optional<Instant> Latencies::spell_above(std::int64_t ns, Instant now) const {
  if (seconds_.empty() || now - seconds_.back().end > kCurrentNs || seconds_.back().median_ns <= ns) return std::nullopt;
  std::int64_t slow = 0, quick = 0;
  std::size_t slow_seconds = 0;
  for (auto first = seconds_.rbegin(); first != seconds_.rend(); ++first) {
    (first->median_ns > ns ? slow : quick) += slowness::weight_of(first->median_ns);
    if (first->median_ns <= ns || ++slow_seconds < kSpellSecondsMin || seconds_.back().end - first->end < kSpellNs) continue;
    return slow >= 2 * quick ? std::optional(first->end) : std::nullopt;
  }
  return std::nullopt;
}

std::optional<std::int64_t> Latencies::median_since(Instant since) const {
  std::vector<std::int64_t> medians;
  for (const Ended& second : seconds_)
    if (second.end >= since) medians.push_back(second.median_ns);
  if (medians.size() < kMedianSecondsMin) return std::nullopt;
  return slowness::median_of_seconds(std::move(medians));
}

std::optional<std::int64_t> Latencies::baseline_since(Instant since) const {
  return median_since(since).transform([this](std::int64_t recent_ns) {
    const Ended& first = seconds_[seconds_.size() - std::min(seconds_.size(), kBaselineSeconds)];
    return std::max(recent_ns, median_since(first.end).value_or(0));
  });
}

bool Latencies::worked_throughout(Instant since, Instant now) const {
  const std::int64_t third_ns = (now - since) / 3;
  const auto first = std::ranges::find_if(seconds_, [since](const Ended& second) { return second.end >= since; });
  return first != seconds_.end() && first->end - since <= third_ns && now - seconds_.back().end <= third_ns;
}

}  // namespace rq::proxy
