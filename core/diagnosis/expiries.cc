#include "core/diagnosis/expiries.h"

#include <algorithm>

#include "core/diagnosis/nsq_flow.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kRoundsWithoutFinishMin = 2, kRoundsBesideFinishesMin = 3;

struct Rounds {
  std::uint64_t lasted, interval, since_last;  // in seconds
};

// Of the owners whose series has at least `rounds_min` rounds and `is_fault`, the one with the most.
Flow::Verdict longest_series(const Flow& flow, std::uint64_t rounds_min, const auto& is_fault) {
  Flow::Verdict worst;
  if (has_connections(flow.shares())) return worst;
  for (const Share& share : flow.shares()) {
    const wire::ChannelCounts& counts = *share.counts;
    if (!share.delivers() || counts.expiry_rounds < rounds_min || counts.expiry_rounds <= worst.count) continue;
    const std::uint64_t lasted = counts.first_expiry_seconds - std::min(counts.first_expiry_seconds, counts.last_expiry_seconds);
    if (is_fault(Rounds{lasted, lasted / (counts.expiry_rounds - 1), counts.last_expiry_seconds}))
      worst = {Flow::Fault::expiring, counts.expiry_rounds, counts.first_expiry_seconds};
  }
  return worst;
}

}  // namespace

// While nothing is finished, a round on another owner continues a series, because the workers take their jobs from any.
Flow::Verdict all_expire(const Flow& flow) {
  if (flow.flows()) return {};
  std::uint64_t since_any = UINT64_MAX;
  for (const Share& share : flow.shares())
    if (share.counts->expiry_rounds > 0) since_any = std::min(since_any, share.counts->last_expiry_seconds);
  return longest_series(flow, kRoundsWithoutFinishMin, [&](const Rounds& rounds) {
    return flow.finished_seconds() >= rounds.since_last + rounds.interval &&
           since_any < std::max(flow.grace(), 2 * rounds.interval);
  });
}

Flow::Verdict some_expire(const Flow& flow) {
  return longest_series(flow, kRoundsBesideFinishesMin, [&](const Rounds& rounds) {
    return rounds.lasted >= flow.grace() && rounds.since_last < std::max(flow.grace(), 2 * rounds.interval);
  });
}

bool expired_once(const Flow& flow) {
  std::uint64_t most = 0;
  for (const Share& share : flow.shares()) most = std::max(most, share.counts->expiry_rounds);
  return most == 1;
}

}  // namespace rq::diagnosis
