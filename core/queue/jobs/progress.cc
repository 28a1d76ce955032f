#include "core/queue/jobs/progress.h"

#include <algorithm>

namespace rq::queue {
namespace {

std::uint64_t seconds_between(Instant from, Instant to) { return microseconds_between(from, to) / 1'000'000; }

void measure_consumers(const Shared& shared, const ChannelLane& lane, ChannelStats& row, Instant now) {
  if (lane.consumers.empty()) return;
  Instant changed_at{};
  bool all_limited = true;
  for (const ConsumerId id : lane.all_consumers()) {
    const Consumer& consumer = *shared.consumers.find(id);
    row.rate_per_hour += consumer.options.rate_per_hour;
    all_limited = all_limited && consumer.options.rate_per_hour > 0;
    // Workers that pull have no standing RDY, and they extend their leases for as long as a job takes.
    if (consumer.options.role != Role::connection) {
      ++row.http_clients;
      row.ready_seconds = row.ready_seconds.value_or(0);
      if (consumer.rdy > 0 || lane.pulls.watched) row.last_receive_seconds = 0;
      if (consumer.outstanding > 0)
        row.oldest_lease_seconds = std::max(row.oldest_lease_seconds.value_or(0), consumer.unanswered_seconds(now));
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

// HTTP workers are no consumers of this Broker while they work for another one, so these figures outlast them.
void measure_pulls(const ChannelLane& lane, ChannelStats& row, Instant now) {
  if (lane.finished_at) row.last_finish_seconds = seconds_between(*lane.finished_at, now);
  if (lane.lease_ended_at && !row.oldest_lease_seconds) row.last_lease_seconds = seconds_between(*lane.lease_ended_at, now);
  const ChannelLane::ExpiredLeases& expired = lane.expired_leases;
  if (expired.rounds == 0) return;
  if (lane.timeouts_since_finish == 0 && now - expired.last >= ChannelLane::LostConsumers::kGapNsMax) return;
  row.expiry_rounds = expired.rounds;
  row.first_expiry_seconds = seconds_between(expired.first, now);
  row.last_expiry_seconds = seconds_between(expired.last, now);
}

}  // namespace

void measure_progress(const Shared& shared, const ChannelLane& lane, std::uint64_t requeued, ChannelStats& row, Now now) {
  // A worker whose runs all time out holds its only requeued message again, for a whole timeout.
  const std::int64_t recent_ns = (row.in_flight_count > 0 ? 120 : 10) * kSecond;
  if (shared.options.http_consumers) row.last_receive_seconds = seconds_between(lane.pulls.asked_at, now.mono);
  measure_consumers(shared, lane, row, now.mono);
  if (shared.options.http_consumers) measure_pulls(lane, row, now.mono);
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
