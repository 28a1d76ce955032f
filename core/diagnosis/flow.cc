#include "core/diagnosis/flow.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kRequeuesMin = 10;  // So many without a finish are more than the retries of one or two bad messages.
constexpr std::uint64_t kLostConsumersMin = 3;
constexpr std::uint64_t kRoundsWithoutFinishMin = 2, kRoundsBesideFinishesMin = 3;
constexpr std::uint64_t kBetweenJobsSecondsMax = 2;  // A worker with a free slot gets a waiting job well within this time.
// A client with too little RDY moves it on about every ten seconds, so few of its messages wait for a whole grace period.
constexpr std::uint64_t kUnreadyPerGrace = 12;

constexpr std::uint64_t kHourSeconds = 3'600;
constexpr std::uint64_t kMeasurablePerSecond = 4;  // Two readings a few seconds apart cannot confirm a lower rate.

// A proxy asks every Broker again within this time of a receive: its watch may be open, and then the Broker may rest.
constexpr std::uint64_t kAskedSecondsMax = 45;

// `rustqueuectl consume` offers a free place to each owner for a fraction of a second.
bool has_passing_rdy(const wire::ChannelCounts& counts) { return counts.ready_seconds == 0u; }

}  // namespace

Flow::Flow(std::span<const Share> shares, std::uint64_t grace_seconds) : grace_(std::max<std::uint64_t>(grace_seconds, 1)) {
  std::uint64_t clients = 0, http_clients = 0;
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    clients += counts.client_count;
    http_clients += counts.http_clients;
    if (counts.http_clients > 0) asked_seconds_ = std::min(asked_seconds_, counts.last_receive_seconds.value_or(0));
    flows_ = flows_ || finishes(counts);
    busy_ = busy_ || (counts.in_flight_count > 0 && counts.timeouts_since_finish == 0 && counts.requeuing_seconds < grace_);
    keeps_rdy_ = keeps_rdy_ || (counts.client_count > 0 && !counts.unready_seconds && !has_passing_rdy(counts));
    lost_consumer_ = lost_consumer_ || (counts.lost_consumers > 0 && counts.last_lost_seconds < grace_);
    add_leases(counts);
  }
  has_connections_ = clients > http_clients;
  pulled_ = http_clients > 0 && http_clients == clients;
  rate_per_hour_ = limiting_rate(shares);
  verdict_ = judge(shares);
  some_expire_ = judge_expiries(shares, false);
  RQ_CHECK(!flows_ || (verdict_.fault != Fault::requeuing && verdict_.fault != Fault::expiring));
}

void Flow::add_leases(const wire::ChannelCounts& counts) {
  const std::uint64_t finished = counts.last_finish_seconds.value_or(UINT64_MAX);
  finished_seconds_ = std::min(finished_seconds_, finished);
  unheld_seconds_ = std::min(unheld_seconds_, counts.in_flight_count > 0 ? 0 : counts.last_lease_seconds.value_or(finished));
  lease_seconds_ = std::max(lease_seconds_, counts.oldest_lease_seconds.value_or(0));
  expiry_rounds_ = std::max(expiry_rounds_, counts.expiry_rounds);
  if (counts.expiry_rounds > 0) expired_seconds_ = std::min(expired_seconds_, counts.last_expiry_seconds);
}

bool Flow::holds_nothing() const { return pulled_ && unheld_seconds_ >= kBetweenJobsSecondsMax; }

bool Flow::finishes(const wire::ChannelCounts& counts) const { return counts.last_finish_seconds.value_or(UINT64_MAX) < grace_; }

// One restart of all workers is over within the grace period. A series is over once its next two disconnects have not come.
bool Flow::keeps_losing(const wire::ChannelCounts& counts) const {
  const std::uint64_t lasted = counts.first_lost_seconds - std::min(counts.first_lost_seconds, counts.last_lost_seconds);
  return counts.lost_consumers >= kLostConsumersMin && lasted >= grace_ &&
         counts.last_lost_seconds < std::max(grace_, lasted / (counts.lost_consumers - 1) * 2);
}

// Every worker connects to every owner, so the owners' sums are not added up.
std::uint64_t Flow::limiting_rate(std::span<const Share> shares) const {
  std::uint64_t per_hour = 0, workers = 0, idle_seconds = UINT64_MAX, runs_per_second = 0;
  bool measured = true;
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    if (counts.client_count == 0) continue;
    if (counts.rate_per_hour == 0) return 0;
    per_hour = std::max(per_hour, counts.rate_per_hour);
    workers = std::max(workers, counts.client_count);
    idle_seconds = std::min(idle_seconds, counts.last_finish_seconds.value_or(UINT64_MAX));
    measured = measured && counts.rates;
    if (counts.rates) runs_per_second += counts.rates->finished + counts.rates->requeued;
  }
  if (per_hour == 0 || idle_seconds > std::max(grace_, 2 * kHourSeconds * workers / per_hour)) return 0;
  const std::uint64_t per_second = per_hour / kHourSeconds;
  return measured && per_second >= kMeasurablePerSecond && runs_per_second < per_second / 2 ? 0 : per_hour;
}

// Several owners may lose the same worker, so their rounds do not add up. A series is over once its next two have not come. While
// nothing is finished, a round on another owner continues it, because the workers take their jobs from any.
Flow::Verdict Flow::judge_expiries(std::span<const Share> shares, bool without_finish) const {
  Verdict worst{Fault::expiring};
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    if (share.paused || share.stalled || counts.expiry_rounds < kRoundsWithoutFinishMin) continue;
    const std::uint64_t lasted = counts.first_expiry_seconds - std::min(counts.first_expiry_seconds, counts.last_expiry_seconds);
    const std::uint64_t interval = lasted / (counts.expiry_rounds - 1);
    const bool counts_now = without_finish ? !flows_ && finished_seconds_ >= counts.last_expiry_seconds + interval
                                           : counts.expiry_rounds >= kRoundsBesideFinishesMin && lasted >= grace_;
    const bool goes_on = (without_finish ? expired_seconds_ : counts.last_expiry_seconds) < std::max(grace_, 2 * interval);
    if (counts_now && goes_on && counts.expiry_rounds > worst.count)
      worst = {Fault::expiring, counts.expiry_rounds, counts.first_expiry_seconds};
  }
  return worst;
}

Flow::Verdict Flow::judge(std::span<const Share> shares) const {
  Verdict dying{Fault::dying}, timing_out{Fault::timing_out}, unanswered{Fault::unanswered}, requeuing{Fault::requeuing};
  bool hung_on_an_owner = false, any_consumer = false;  // The finishes on other owners must not hide the first.
  for (const Share& share : shares) {
    if (share.paused || share.stalled) continue;
    const wire::ChannelCounts& counts = *share.counts;
    // Several owners may lose the same worker, so their counts do not add up.
    if (keeps_losing(counts) && counts.lost_consumers > dying.count)
      dying = {Fault::dying, counts.lost_consumers, counts.first_lost_seconds};
    const std::uint64_t timeouts = counts.in_flight_count > 0 ? counts.timeouts_since_finish : 0;
    timing_out.count += timeouts;
    hung_on_an_owner = hung_on_an_owner || (share.serves && timeouts > 1 && !finishes(counts));
    unanswered.seconds = std::max(unanswered.seconds, counts.unanswered_seconds);
    requeuing.count += counts.requeues_since_finish;
    requeuing.seconds = std::max(requeuing.seconds, counts.requeuing_seconds);
    any_consumer = any_consumer || counts.client_count > 0;
  }
  if (dying.count > 0) return dying;
  if (const Verdict expiring = judge_expiries(shares, true); expiring.count > 0 && !has_connections_) return expiring;
  if (!pulled_ && (hung_on_an_owner || (timing_out.count > 0 && !flows_))) return timing_out;
  if (unanswered.seconds / (flows_ ? kLongGraces : 1) >= grace_) return unanswered;
  if (!flows_ && any_consumer && requeuing.count >= kRequeuesMin && requeuing.seconds >= grace_) return requeuing;
  return {};
}

std::uint64_t Flow::unready_seconds_min() const { return std::max<std::uint64_t>(1, grace_ / kUnreadyPerGrace); }

bool Flow::is_left_out(const Share& share) const {
  if (share.counts->client_count != 0) return false;
  return !pulled_ || share.counts->last_receive_seconds.value_or(UINT64_MAX) >= asked_seconds_ + kAskedSecondsMax;
}

bool Flow::is_unread(const Share& share) const {
  return is_left_out(share) && share.waited_seconds >= grace_ + (pulled_ ? asked_seconds_ : 0);
}

bool Flow::lacks_rdy(const Share& share) const {
  return keeps_rdy_ && share.counts->in_flight_count == 0 && share.counts->unready_seconds >= unready_seconds_min();
}

bool Flow::stands_still(const Share& share) const {
  const wire::ChannelCounts& counts = *share.counts;
  if (!counts.rates || finishes(counts)) return false;
  if (counts.requeuing_seconds >= grace_ && (!works() || counts.requeues_since_finish >= kRequeuesMin)) return true;
  // Workers with fewer places or starts than owners serve them in turn.
  if (pulled_) return !flows_ && unheld_seconds_ >= grace_;
  if (rate_limited()) return false;
  if (counts.unready_seconds) return *counts.unready_seconds / (works() ? kLongGraces : 1) >= grace_;
  return counts.timeouts_since_finish > 0 ||
         (counts.in_flight_count == 0 && counts.rates->requeued == 0 && !has_passing_rdy(counts));
}

}  // namespace rq::diagnosis
