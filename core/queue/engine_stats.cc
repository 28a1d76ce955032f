// Statistics snapshots. A job goes on in the next turn when this one has looked at enough, or when it waits for a metadata page:
// whoever asks often or for much holds up other askers, not those who publish and consume. Summaries, on which discovery and a
// drain depend, have a queue of their own and never wait for a page.
#include <algorithm>
#include <limits>

#include "core/queue/backlog_cost.h"
#include "core/queue/engine_impl.h"
#include "core/queue/progress.h"

namespace rq::queue {
namespace {

// A Topic's figures cover all its Channels, also those that the request leaves out. Returns the work done, in looks.
std::uint64_t measure_latency(Topic& topic, TopicStats& stats, std::span<const std::uint64_t> quantiles, Now now) {
  LatencySamples all;
  std::uint64_t buckets = 0;
  for (const auto& [name, lane] : topic.lanes()) {
    if (!lane->exists() || !lane->latency) continue;
    const LatencySamples own = lane->latency->recent(now.mono);
    all.add(own);
    buckets += own.buckets();
    const auto row = std::ranges::lower_bound(stats.channels, name, {}, &ChannelStats::name);
    if (row != stats.channels.end() && row->name == name) row->latency = own.figures(quantiles);
  }
  stats.latency = all.figures(quantiles);
  return buckets / 8;
}

}  // namespace

void Engine::Impl::advance_stats(Now now) {
  advance_queue(summaries, now);
  advance_queue(statistics, now);
}

void Engine::Impl::advance_queue(StatsQueue& queue, Now now) {
  while (!queue.jobs.empty()) {
    StatsJob& job = queue.jobs.front();
    if (shared.fault || state == EngineState::faulted) {
      shared.events.stats.push_back({job.waiter, {Code::storage, shared.fault ? shared.fault->message() : "storage fault"}, {}});
    } else if (!advance_job(queue, now)) {
      return;
    } else {
      if (queue.counts_deferred && job.topic.empty() && job.channel.empty()) {
        shared.metrics.delayed_retained_bytes = 0;
        for (const TopicStats& topic : job.done) shared.metrics.delayed_retained_bytes += topic.delayed_retained_bytes;
      }
      shared.events.stats.push_back({job.waiter, {}, std::move(job.done), job.begun_at});
    }
    queue.jobs.pop_front();
  }
}

bool Engine::Impl::advance_job(StatsQueue& queue, Now now) {
  StatsJob& job = queue.jobs.front();
  if (job.revision > 0 && shared.meta->revision() < job.revision) return false;
  if (!job.begun && shared.meta) job.begun_at = shared.meta->revision();
  if (job.no_topics) return true;
  auto at = topics.lower_bound(job.begun ? job.current : job.topic);
  bool resumed = job.begun && at != topics.end() && at->first == job.current;
  for (; at != topics.end(); ++at, resumed = false) {
    Topic& topic = *at->second;
    if (!job.topic.empty() && at->first != job.topic) break;
    if (!topic.live()) continue;
    if (!resumed) {
      job.begun = true;
      job.current = at->first;
      job.deferred = {};
    }
    if (queue.looks >= kStatsLooksPerTurn) return false;
    if (queue.counts_deferred && !job.deferred.advance(topic, now, queue.looks, kStatsLooksPerTurn)) return false;
    queue.looks += 1 + topic.lanes().size() + topic.provisional.entries().size();
    job.done.push_back(topic_stats(topic, job, now));
    other_owners.add_stats(topic, job.channel, job.done.back());
    topic.declared.add_stats(job.done.back());
    if (queue.counts_deferred) {
      count_deferred(job.done.back(), topic, job.deferred, now);
      measure_backlog(topic, job.done.back(), now);
      queue.looks += measure_latency(topic, job.done.back(), options.latency_quantiles, now);
    }
    other_owners.add_pauses(topic, job.done.back());
  }
  return true;
}

void Engine::Impl::count_deferred(TopicStats& stats, Topic& topic, const DeferredCount& count, Now now) {
  for (ChannelStats& row : stats.channels) {
    std::uint64_t requeued = 0;
    if (ChannelLane* lane = topic.lane(row.name)) {
      lane->channel().wake_requeued(now);  // or each snapshot of a Channel without consumers would walk those that are due
      requeued = lane->channel().requeued_future_count(now);
      measure_progress(shared, *lane, requeued, row, now);
    }
    const DeferredCount::Figures figures = count.of(row.name);
    const std::uint64_t not_in_flight = row.depth - std::min(row.depth, row.in_flight_count);
    row.deferred_count = std::min(requeued + figures.deferred, not_in_flight);  // R33
    row.held_deferred = std::min(figures.held, row.deferred_count);
  }
}

TopicStats Engine::Impl::topic_stats(Topic& topic, const StatsJob& job, Now now) {
  const storage::MessageLog& log = *topic.log();
  TopicStats stats;
  stats.name = topic.name();
  stats.paused = topic.paused();
  stats.policy_pending = topic.inheritance.policy_pending;
  stats.pause_pending = topic.inheritance.pause_pending;
  stats.policy = topic.policy();
  stats.ttl_discarded_messages = topic.manifest->ttl_discarded_messages;
  stats.published_count = log.durable_position();
  stats.published_bytes = topic.publisher.published_bytes();
  stats.message_count = log.stored_after(topic.manifest->expired_through);
  stats.unrouted_depth = topic.unrouted_depth();
  stats.segment_count = log.segment_count();
  stats.segment_bytes = log.segment_bytes();
  stats.last_durable_position = log.durable_position();
  stats.visible_unsynced = log.deliverable() - log.durable_position();
  stats.unsynced_messages = log.unsynced_messages();
  stats.unsynced_bytes = log.unsynced_bytes();
  if (log.oldest_unsynced() != Instant::never())
    stats.sync_lag_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(0, now.mono - log.oldest_unsynced()) / kMillisecond);
  for (const auto& [name, lane] : topic.lanes()) {
    if (!lane->exists() || (!job.channel.empty() && name != job.channel)) continue;
    const Channel& channel = lane->channel();
    ChannelStats row;
    row.name = name;
    row.depth = channel.depth(log);
    row.message_count = channel.message_count(log) - std::min(channel.message_count(log), stats.visible_unsynced);
    row.in_flight_count = channel.in_flight_count();
    const bool volatile_counters = lane->in_memory() || io::planted(host, "show_counters_before_they_are_durable");
    row.requeue_count = volatile_counters ? channel.requeue_count() : lane->kept().requeues;  // kept(): what no crash takes back
    row.timeout_count = volatile_counters            ? channel.timeout_count()
                        : options.feature_level >= 2 ? lane->kept().timeouts
                                                     : channel.stored_timeout_count();
    row.timeouts_since_finish = lane->timeouts_since_finish;
    row.paused = channel.paused();
    row.ephemeral = lane->ephemeral();
    row.blocked_by_ack_window = channel.blocked_by_ack_window(log);
    row.ack_cursor = channel.ack_floor();
    row.ack_gap = channel.ack_gap();
    if (row.depth > 0)
      if (const std::int64_t since_ns = log.stored_since(channel.ack_floor());
          since_ns != std::numeric_limits<std::int64_t>::max())
        row.oldest_unfinished_ms = since_ns / kMillisecond;
    row.consumers = lane->consumers;
    row.client_count = lane->consumers.size();
    stats.channels.push_back(std::move(row));
  }
  return stats;
}

}  // namespace rq::queue
