#include "core/diagnosis/nsq_flow.h"

#include <algorithm>

#include "core/diagnosis/expiries.h"

namespace rq::diagnosis {
namespace {

// A client with too little RDY moves it on about every ten seconds, so few of its messages wait for a whole grace period.
constexpr std::uint64_t kUnreadyPerGrace = 12;

constexpr std::uint64_t kHourSeconds = 3'600;
constexpr std::uint64_t kMeasurablePerSecond = 4;  // Two readings a few seconds apart cannot confirm a lower rate.

// `rustqueuectl consume` offers a free place to each owner for a fraction of a second.
bool has_passing_rdy(const wire::ChannelCounts& counts) { return counts.ready_seconds == 0u; }

}  // namespace

bool has_connections(std::span<const Share> shares) {
  return std::ranges::any_of(shares, [](const Share& share) { return share.counts->client_count > share.counts->http_clients; });
}

NsqFlow::NsqFlow(std::span<const Share> shares, std::uint64_t grace_seconds) : Flow(shares, grace_seconds) {
  keeps_rdy_ = std::ranges::any_of(shares, [](const Share& share) {
    return share.counts->client_count > 0 && !share.counts->unready_seconds && !has_passing_rdy(*share.counts);
  });
  rate_per_hour_ = limiting_rate();
}

// Every worker connects to every owner, so the owners' sums are not added up.
std::uint64_t NsqFlow::limiting_rate() const {
  std::uint64_t per_hour = 0, workers = 0, idle_seconds = UINT64_MAX, runs_per_second = 0;
  bool measured = true;
  for (const Share& share : shares()) {
    const wire::ChannelCounts& counts = *share.counts;
    if (counts.client_count == 0) continue;
    if (counts.rate_per_hour == 0) return 0;
    per_hour = std::max(per_hour, counts.rate_per_hour);
    workers = std::max(workers, counts.client_count);
    idle_seconds = std::min(idle_seconds, counts.last_finish_seconds.value_or(UINT64_MAX));
    measured = measured && counts.rates;
    if (counts.rates) runs_per_second += counts.rates->finished + counts.rates->requeued;
  }
  if (per_hour == 0 || idle_seconds > std::max(grace(), 2 * kHourSeconds * workers / per_hour)) return 0;
  const std::uint64_t per_second = per_hour / kHourSeconds;
  return measured && per_second >= kMeasurablePerSecond && runs_per_second < per_second / 2 ? 0 : per_hour;
}

// A Channel without a consumer may have HTTP workers that keep crashing.
Flow::Verdict NsqFlow::hanging() const {
  if (const Verdict expiring = all_expire(*this)) return expiring;
  if (const Verdict timeouts = timing_out()) return timeouts;
  return unanswered();
}

Flow::Verdict NsqFlow::timing_out() const {
  Verdict all{Fault::timing_out};
  bool hung_on_an_owner = false;  // The finishes on other owners must not hide it.
  for (const Share& share : shares()) {
    const wire::ChannelCounts& counts = *share.counts;
    if (!share.delivers() || counts.in_flight_count == 0) continue;
    all.count += counts.timeouts_since_finish;
    hung_on_an_owner = hung_on_an_owner || (share.serves && counts.timeouts_since_finish > 1 && !finishes(counts));
  }
  return hung_on_an_owner || (all.count > 0 && !flows()) ? all : Verdict{};
}

Flow::Verdict NsqFlow::unanswered() const {
  Verdict longest{Fault::unanswered};
  for (const Share& share : shares())
    if (share.delivers()) longest.seconds = std::max(longest.seconds, share.counts->unanswered_seconds);
  return longest.seconds / (flows() ? kLongGraces : 1) >= grace() ? longest : Verdict{};
}

bool NsqFlow::is_left_out(const Share& share) const { return share.counts->client_count == 0; }

bool NsqFlow::is_unread(const Share& share) const { return is_left_out(share) && share.waited_seconds >= grace(); }

std::uint64_t NsqFlow::unready_seconds_min() const { return std::max<std::uint64_t>(1, grace() / kUnreadyPerGrace); }

bool NsqFlow::lacks_rdy(const Share& share) const {
  return keeps_rdy_ && share.counts->in_flight_count == 0 && share.counts->unready_seconds >= unready_seconds_min();
}

bool NsqFlow::is_neglected(const Share& share) const {
  const wire::ChannelCounts& counts = *share.counts;
  if (rate_limited()) return false;
  if (counts.unready_seconds) return *counts.unready_seconds / (works() ? kLongGraces : 1) >= grace();
  return counts.timeouts_since_finish > 0 ||
         (counts.in_flight_count == 0 && counts.rates->requeued == 0 && !has_passing_rdy(counts));
}

}  // namespace rq::diagnosis
