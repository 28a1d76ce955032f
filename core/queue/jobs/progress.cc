#include "core/queue/jobs/progress.h"

#include <algorithm>

namespace rq::queue {
namespace {

void measure_consumers(const Shared& shared, const ChannelLane& lane, ChannelStats& row, Instant now) {
  if (lane.consumers.empty()) return;
  bool any_ready = false;
  Instant changed_at{};
  for (const ConsumerId id : lane.consumers) {
    const Consumer& consumer = *shared.consumers.find(id);
    row.unanswered_seconds = std::max(row.unanswered_seconds, consumer.unanswered_seconds(now));
    if (consumer.options.via_proxy) ++row.proxied_clients;
    any_ready = any_ready || consumer.rdy > 0;
    changed_at = std::max(changed_at, consumer.rdy_since);
  }
  if (!any_ready) row.unready_seconds = microseconds_between(changed_at, now) / 1'000'000;
  if (lane.fsync_wait_ns > 0) row.fsync_wait_ms = lane.fsync_wait_ns / kMillisecond;
}

}  // namespace

void measure_progress(const Shared& shared, const ChannelLane& lane, std::uint64_t requeued, ChannelStats& row, Now now) {
  constexpr std::int64_t kRecentNs = 10 * kSecond;
  measure_consumers(shared, lane, row, now.mono);
  row.dead_letters_pending = lane.channel().dead_count();
  if (row.dead_letters_pending > 0) row.dead_letters_refused = lane.letters.refused;
  // Requeues say nothing about today's consumers once their messages were emptied, have expired or are dead letters.
  const ChannelLane::Requeues& requeues = lane.requeues_since_finish;
  if (requeues.count == 0 || row.depth == 0 || (requeued == row.dead_letters_pending && now.mono - requeues.last > kRecentNs))
    return;
  row.requeues_since_finish = requeues.count;
  row.requeuing_seconds = microseconds_between(requeues.first, now.mono) / 1'000'000;
}

}  // namespace rq::queue
