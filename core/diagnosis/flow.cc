#include "core/diagnosis/flow.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/diagnosis/http_flow.h"
#include "core/diagnosis/nsq_flow.h"
#include "core/wire/worker_deaths.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kRequeuesMin = 10;  // So many without a finish are more than the retries of one or two bad messages.
constexpr std::uint64_t kLostConsumersMin = 3;

// One restart of all workers is over within the grace period. A series is over once its next two disconnects have not come.
bool keeps_losing(const wire::ChannelCounts& counts, std::uint64_t grace) {
  const std::uint64_t lasted = counts.first_lost_seconds - std::min(counts.first_lost_seconds, counts.last_lost_seconds);
  return counts.lost_consumers >= kLostConsumersMin && lasted >= grace &&
         counts.last_lost_seconds < std::max(grace, lasted / (counts.lost_consumers - 1) * 2);
}

}  // namespace

std::unique_ptr<const Flow> Flow::of(std::span<const Share> shares, std::uint64_t grace_seconds) {
  const bool has_workers = std::ranges::any_of(shares, [](const Share& share) { return share.counts->http_clients > 0; });
  if (has_workers && !has_connections(shares)) return std::make_unique<HttpFlow>(shares, grace_seconds);
  return std::make_unique<NsqFlow>(shares, grace_seconds);
}

Flow::Flow(std::span<const Share> shares, std::uint64_t grace_seconds)
    : shares_(shares), grace_(std::max<std::uint64_t>(grace_seconds, 1)) {
  for (const Share& share : shares) {
    const wire::ChannelCounts& counts = *share.counts;
    finished_seconds_ = std::min(finished_seconds_, counts.last_finish_seconds.value_or(UINT64_MAX));
    busy_ = busy_ || (counts.in_flight_count > 0 && counts.timeouts_since_finish == 0 && counts.requeuing_seconds < grace_);
    lost_consumer_ = lost_consumer_ || (counts.lost_consumers > 0 && counts.last_lost_seconds < grace_);
  }
}

bool Flow::finishes(const wire::ChannelCounts& counts) const { return counts.last_finish_seconds.value_or(UINT64_MAX) < grace_; }

Flow::Verdict Flow::verdict() const {
  Verdict first = dying();
  if (!first) first = crashing();
  if (!first) first = hanging();
  if (!first) first = requeuing();
  RQ_CHECK(!flows() || (first.fault != Fault::requeuing && first.fault != Fault::expiring));
  return first;
}

// Several owners may lose the same worker, so their counts do not add up.
Flow::Verdict Flow::dying() const {
  Verdict worst;
  for (const Share& share : shares_) {
    const wire::ChannelCounts& counts = *share.counts;
    if (share.delivers() && keeps_losing(counts, grace_) && counts.lost_consumers > worst.count)
      worst = {Fault::dying, counts.lost_consumers, counts.first_lost_seconds};
  }
  return worst;
}

Flow::Verdict Flow::crashing() const {
  wire::WorkerDeaths deaths;
  for (const Share& share : shares_)
    if (share.delivers()) deaths.add(*share.counts);
  const std::optional<wire::WorkerDeaths::Series> loop = deaths.crash_loop(grace_);
  return loop ? Verdict{Fault::crashing, loop->deaths.size(), loop->seconds} : Verdict{};
}

Flow::Verdict Flow::requeuing() const {
  Verdict all{Fault::requeuing};
  bool any_consumer = false;
  for (const Share& share : shares_) {
    if (!share.delivers()) continue;
    all.count += share.counts->requeues_since_finish;
    all.seconds = std::max(all.seconds, share.counts->requeuing_seconds);
    any_consumer = any_consumer || share.counts->client_count > 0;
  }
  return !flows() && any_consumer && all.count >= kRequeuesMin && all.seconds >= grace_ ? all : Verdict{};
}

bool Flow::stands_still(const Share& share) const {
  const wire::ChannelCounts& counts = *share.counts;
  if (!counts.rates || finishes(counts)) return false;
  if (counts.requeuing_seconds >= grace_ && (!works() || counts.requeues_since_finish >= kRequeuesMin)) return true;
  return is_neglected(share);
}

}  // namespace rq::diagnosis
