#include "core/proxy/latencies.h"

#include <algorithm>
#include <utility>

namespace rq::proxy {

std::int64_t upper_median(std::vector<std::int64_t> values) {
  std::sort(values.begin(), values.end());
  return values.at(values.size() / 2);
}

void Latencies::end_second(Instant now) {
  std::erase_if(seconds_, [now](const Second& second) { return now - second.end > kKeptNs; });
  const std::size_t count = std::min(std::exchange(count_, 0), latest_ns_.size());
  if (count > 0) seconds_.push_back({now, upper_median({latest_ns_.data(), latest_ns_.data() + count})});
}

std::optional<Latencies::Spell> Latencies::spell(Instant now) const {
  if (seconds_.empty() || now - seconds_.back().end > kCurrentNs) return std::nullopt;
  const Second& last = seconds_.back();
  std::vector<std::int64_t> medians;
  for (auto first = seconds_.rbegin(); first != seconds_.rend(); ++first) {
    medians.push_back(first->median_ns);
    if (last.end - first->end < kSpellNs || medians.size() < kSpellSecondsMin) continue;
    std::sort(medians.begin(), medians.end());
    return Spell{first->end, std::min({first->median_ns, last.median_ns, medians[medians.size() / 4]})};
  }
  return std::nullopt;
}

std::optional<std::int64_t> Latencies::median_since(Instant since) const {
  std::vector<std::int64_t> medians;
  for (const Second& second : seconds_)
    if (second.end >= since) medians.push_back(second.median_ns);
  if (medians.size() < kMedianSecondsMin) return std::nullopt;
  return upper_median(std::move(medians));
}

}  // namespace rq::proxy
