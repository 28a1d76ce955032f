#include "core/diagnosis/http_flow.h"

#include <algorithm>

#include "core/diagnosis/expiries.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kBetweenJobsSecondsMax = 2;  // A worker with a free slot gets a waiting job well within this time.
// A proxy asks every Broker again within this time of a receive: its watch may be open, and then the Broker may rest.
constexpr std::uint64_t kAskedSecondsMax = 45;

std::uint64_t unheld_seconds(const wire::ChannelCounts& counts) {
  if (counts.in_flight_count > 0) return 0;
  return counts.last_lease_seconds.value_or(counts.last_finish_seconds.value_or(UINT64_MAX));
}

}  // namespace

Leases::Leases(const Flow& flow) {
  for (const Share& share : flow.shares()) {
    times.add(*share.counts);
    held_seconds = std::max(held_seconds, share.counts->oldest_lease_seconds.value_or(0));
    silent_jobs += share.counts->silent_jobs;
  }
  if (!times.known()) held_seconds = std::min(held_seconds, flow.finished_seconds());
  pace = times.pace_of(held_seconds, flow.grace());
}

HttpFlow::HttpFlow(std::span<const Share> shares, std::uint64_t grace_seconds) : Flow(shares, grace_seconds) {
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    if (counts.http_clients > 0) asked_seconds_ = std::min(asked_seconds_, counts.last_receive_seconds.value_or(0));
    unheld_seconds_ = std::min(unheld_seconds_, unheld_seconds(counts));
  }
}

Flow::Verdict HttpFlow::hanging() const { return all_expire(*this); }

bool HttpFlow::holds_long() const { return works() && std::min(Leases(*this).held_seconds, finished_seconds()) >= grace(); }

bool HttpFlow::holds_nothing() const {
  // A lease that has just expired is no sign of life, so the pause doesn't count from its end.
  const auto holds = [](const Share& share) { return share.counts->in_flight_count > 0; };
  const auto has_expired = [](const Share& share) { return share.counts->timeouts_since_finish > 0; };
  const bool gave_up = std::ranges::none_of(shares(), holds) && std::ranges::any_of(shares(), has_expired);
  return (gave_up ? finished_seconds() : unheld_seconds_) >= kBetweenJobsSecondsMax;
}

bool HttpFlow::is_left_out(const Share& share) const {
  const wire::ChannelCounts& counts = *share.counts;
  return counts.client_count == 0 && counts.last_receive_seconds.value_or(UINT64_MAX) >= asked_seconds_ + kAskedSecondsMax;
}

bool HttpFlow::is_unread(const Share& share) const {
  return is_left_out(share) && share.waited_seconds >= grace() + asked_seconds_;
}

// Workers with fewer slots than owners serve them in turn, so an owner is neglected only if all are.
bool HttpFlow::is_neglected(const Share&) const { return !flows() && unheld_seconds_ >= grace(); }

}  // namespace rq::diagnosis
