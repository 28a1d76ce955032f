#include "core/queue/jobs/progress.h"

#include <algorithm>

namespace rq::queue {
namespace {

std::uint64_t seconds_between(Instant from, Instant to) { return microseconds_between(from, to) / 1'000'000; }

void measure_consumers(const Shared& shared, const ChannelLane& lane, ChannelStats& row, Instant now) {
  if (lane.consumers.empty()) return;
  Instant changed_at{};
  bool all_limited = true;
  for (const ConsumerId id : lane.consumers) {
    const Consumer& consumer = *shared.consumers.find(id);
    row.rate_per_hour += consumer.options.rate_per_hour;
    all_limited = all_limited && consumer.options.rate_per_hour > 0;
    // Workers that pull have no standing RDY, and one that hangs shows when its lease runs out.
    if (consumer.options.role != Role::connection) {
      ++row.http_clients;
      row.ready_seconds = row.ready_seconds.value_or(0);
      if (consumer.rdy > 0 || lane.pulls.watched) row.last_receive_seconds = 0;
      continue;
    }
    row.unanswered_seconds = std::max(row.unanswered_seconds, consumer.unanswered_seconds(now));
    if (consumer.options.via_proxy) ++row.proxied_clients;
    if (consumer.rdy > 0) row.ready_seconds = std::max(row.ready_seconds.value_or(0), seconds_between(consumer.rdy_since, now));
    changed_at = std::max(changed_at, consumer.rdy_since);
  }
  if (!all_limited) row.rate_per_hour = 0;
  if (!row.ready_seconds) row.unready_seconds = seconds_between(changed_at, now);
  if (lane.finished_at) row.last_finish_seconds = seconds_between(*lane.finished_at, now);
  if (lane.fsync_wait_ns > 0) row.fsync_wait_ms = lane.fsync_wait_ns / kMillisecond;
}

}  // namespace

void measure_progress(const Shared& shared, const ChannelLane& lane, std::uint64_t requeued, ChannelStats& row, Now now) {
  // A worker whose runs all time out holds its only requeued message again, for a whole timeout.
  const std::int64_t recent_ns = (row.in_flight_count > 0 ? 120 : 10) * kSecond;
  if (shared.options.http_consumers) row.last_receive_seconds = seconds_between(lane.pulls.asked_at, now.mono);
  measure_consumers(shared, lane, row, now.mono);
  if (const ChannelLane::LostConsumers& lost = lane.lost_consumers; lost.goes_on(now.mono)) {
    row.lost_consumers = lost.count;
    row.first_lost_seconds = seconds_between(lost.first, now.mono);
    row.last_lost_seconds = seconds_between(lost.last, now.mono);
  }
  row.dead_letters_pending = lane.channel().dead_count();
  if (row.dead_letters_pending > 0) row.dead_letters_refused = lane.letters.refused;
  // Requeues say nothing about today's consumers once their messages were emptied, have expired or are dead letters.
  const ChannelLane::Requeues& requeues = lane.requeues_since_finish;
  if (requeues.count == 0 || row.depth == 0 || (requeued == row.dead_letters_pending && now.mono - requeues.last > recent_ns))
    return;
  row.requeues_since_finish = requeues.count;
  row.requeuing_seconds = seconds_between(requeues.first, now.mono);
}

}  // namespace rq::queue
