#include "core/queue/topic/start_limit.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/wire/topic_stats.h"

namespace rq::queue {
namespace {
constexpr std::int64_t kStartTickNs = kMillisecond;  // A higher rate starts several messages in one turn.
constexpr std::int64_t kLimitedNs = kSecond;         // A limit is judged over this time, since it frees a start now and then.
static_assert(kStartTickNs < StartLimit::kSlackNs);
}  // namespace

void StartLimit::set(Rate rate, std::uint64_t max_running) {
  RQ_CHECK(rate.runs <= Rate::kRunsMax && rate.per_ns > 0);
  interval_ns_ = rate.interval_ns();
  max_running_ = max_running;
}

std::uint64_t StartLimit::starts_left(Load load, Instant now) const {
  const std::uint64_t slots = max_running_ == 0 ? UINT64_MAX : max_running_ - std::min(max_running_, load.in_flight);
  if (interval_ns_ == 0) return slots;
  if (now < due()) return 0;
  const auto starts = static_cast<std::uint64_t>(std::min(now - due(), kSlackNs) / interval_ns_) + 1;
  return std::min(slots, starts - std::min(starts, load.reading));
}

// A batch that was being read when the rate was lowered leaves no debt.
void StartLimit::start(Instant now) {
  if (interval_ns_ == 0) return;
  const bool is_late = now - due() > kSlackNs;
  paced_ = is_late ? now + -kSlackNs : std::min(due(), now);
  if (is_late) paced_since_ = paced_;
}

Instant StartLimit::next_deadline(Instant now) const {
  return now < due() ? std::max(due(), now + kStartTickNs) : Instant::never();
}

void StartLimit::note_in_flight(std::uint64_t in_flight, Instant now) {
  if (full_) full_until_ = now;
  full_ = max_running_ > 0 && in_flight >= max_running_;
}

std::string_view StartLimit::limited_by(bool consumer_waits, Instant now) const {
  const bool keeps_pace = interval_ns_ > 0 && now - due() <= kSlackNs && paced_ - paced_since_ >= kLimitedNs;
  if (keeps_pace) return wire::kLimitedByRate;
  if (full_ || now - full_until_ < kLimitedNs) return wire::kLimitedByRunning;
  return consumer_waits && now < due() ? wire::kLimitedByRate : std::string_view();
}

}  // namespace rq::queue
