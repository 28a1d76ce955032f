#include "core/ctl/worker/rate_limit.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::ctl {

RateLimit::RateLimit(Rate rate)
    : rate_(rate), interval_ns_(limits() ? (rate.per_ns + kPaceMarginNs) / static_cast<std::int64_t>(rate.runs) : 0) {}

std::uint64_t RateLimit::paced(Instant now) const {
  const std::int64_t ahead_ns = std::max(due_at_, now) - now;
  return ahead_ns > kCatchUpNs ? 0 : static_cast<std::uint64_t>(1 + (kCatchUpNs - ahead_ns) / interval_ns_);
}

std::uint64_t RateLimit::allowance(Instant now) const {
  if (!limits()) return UINT64_MAX;
  const auto counted = static_cast<std::uint64_t>(counted_.end() - std::ranges::upper_bound(counted_, now));
  return std::min(paced(now), rate_.runs - counted);
}

Instant RateLimit::grows_at(Instant now) const {
  if (!limits()) return Instant::never();
  const std::uint64_t by_pace = paced(now);
  if (allowance(now) < by_pace) return *std::ranges::upper_bound(counted_, now);
  const Instant next = due_at_ + (static_cast<std::int64_t>(by_pace) * interval_ns_ - kCatchUpNs);
  return next <= due_at_ ? next : Instant::never();
}

void RateLimit::start(Instant now) {
  if (!limits()) return;
  RQ_CHECK(allowance(now) > 0);  // I1
  counted_.erase(counted_.begin(), std::ranges::upper_bound(counted_, now));
  counted_.push_back(now + (rate_.per_ns + kPeriodMarginNs));
  due_at_ = std::max(due_at_, now) + interval_ns_;
}

}  // namespace rq::ctl
