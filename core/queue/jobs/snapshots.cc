#include "core/queue/jobs/snapshots.h"

#include <algorithm>
#include <limits>
#include <set>

#include "core/base/hex.h"
#include "core/queue/jobs/backlog_cost.h"
#include "core/queue/jobs/progress.h"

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

// The time from which on the tallies have no delay left for the Channel, or `bound_ms` if they cannot tell.
std::int64_t last_unfinished_due_ms(const Topic& topic, const ChannelLane& lane, std::int64_t bound_ms, Now now) {
  if (lane.finished_early.empty() || topic.deferred.unread.first <= topic.deferred.unread.last) return bound_ms;
  for (std::int64_t low_ms = now.wall.ms(); low_ms < bound_ms;) {
    const std::int64_t middle_ms = low_ms + (bound_ms - low_ms) / 2;
    const DeferredTally::Count left =
        topic.deferred.count_after(lane.channel().ack_floor(), lane.finished_early, {now.mono, {middle_ms * kMillisecond}});
    left.messages > 0 || left.uncounted ? low_ms = middle_ms + 1 : bound_ms = middle_ms;
  }
  return bound_ms;
}

// A drain waits for no metadata page, so this is a bound: a segment's summary also covers messages that were emptied.
void add_last_due(Topic& topic, ChannelStats& row, Now now) {
  if (row.depth == 0) return;
  const ChannelLane* lane = topic.lane(row.name);
  std::int64_t last_ms = 0;
  const auto look_at = [&](const storage::SegmentInfo& segment) {
    if (segment.last_position > row.ack_cursor && segment.max_available_at_ms > segment.last_timestamp_ns / kMillisecond)
      last_ms = std::max(last_ms, segment.max_available_at_ms);
  };
  if (const storage::TopicLog* log = topic.disk()) {
    std::ranges::for_each(log->sealed(), look_at);
    look_at(log->active());
  }
  if (lane != nullptr)
    last_ms = std::max(last_unfinished_due_ms(topic, *lane, last_ms, now), lane->channel().last_requeue_due().ms());
  if (last_ms > now.wall.ms()) row.last_due_ms = last_ms;
}

// It reads nothing, so the delays that no full snapshot has counted since the start are left out.
void add_known_deferred(Topic& topic, ChannelStats& row, Now now) {
  const ChannelLane* lane = topic.lane(row.name);
  const DeferredTally::Count known = lane != nullptr ? topic.deferred.count_after(row.ack_cursor, lane->finished_early, now)
                                                     : topic.deferred.count_after(row.ack_cursor, now);
  row.deferred_counted = !known.uncounted && (topic.deferred.unread.last <= row.ack_cursor || !row.last_due_ms);
  std::uint64_t deferred = known.messages;
  if (lane != nullptr) deferred += lane->channel().requeued_future_count(now);
  row.deferred_count = std::min(deferred, row.depth - std::min(row.depth, row.in_flight_count));
}

// With long delays, a job would take far too long to reach its third attempt.
bool holds_others_up(const Channel& channel, const Channel::KeyBlocker& job, Now now) {
  constexpr std::int64_t kLongDelayNs = 60 * kSecond;
  if (!job.has_failed || job.waiting == 0) return false;
  const Now later{now.mono + kLongDelayNs, {now.wall.ns + kLongDelayNs}};
  const std::optional<MessageView::Due> due = channel.standing(job.position).due;
  return job.paused_until > later.mono || (due && !due->reached(later));
}

// If the Channel has stopped behind a job, that job is named whether it keeps failing or not.
void add_key_waits(const Channel& channel, ChannelStats& row, Now now) {
  constexpr std::size_t kLooksMax = 1'024;  // The oldest started jobs are the likely ones.
  row.waiting_for_key = std::min(channel.key_counts().waiting, row.waiting());
  std::set<storage::KeyHash> blocked;
  std::optional<Channel::KeyBlocker> worst;
  for (const Channel::KeyBlocker& job : channel.key_blockers(kLooksMax).jobs) {
    const bool keeps_failing = job.attempts >= wire::kBlockerAttemptsMin || holds_others_up(channel, job, now);
    if (keeps_failing) blocked.insert(job.key);
    if ((keeps_failing || (row.blocked_by_ack_window && job.waiting > 0)) && (!worst || job.waiting > worst->waiting))
      worst = job;
  }
  row.blocked_keys = blocked.size();
  if (!worst) return;
  row.key_blocker_id = hex16(worst->id);
  row.key_blocker_attempts = worst->attempts;
  row.key_blocker_waiting = std::min(worst->waiting, row.waiting_for_key);
}

// Requeued messages that are due count as deferred until they are woken. False: the turn's looks are used up.
bool wake_for_count(Topic& topic, std::size_t& looks, Now now) {
  constexpr std::size_t kLooksEach = Snapshots::kLooksPerTurn / Channel::kWakeSlice;
  std::size_t woken = 0;
  for (const auto& [name, lane] : topic.lanes())
    if (woken < Channel::kWakeSlice) woken += lane->channel().wake_slice(now);
  looks += woken * kLooksEach;
  return woken < Channel::kWakeSlice;
}

}  // namespace

void Snapshots::advance(Now now) {
  if (shared_.fault) return fail_all(shared_.check_open());
  if (counts_deferred_) request_stored_delays();
  while (asked() && fill(queue_.front(), now)) {
    Task& task = queue_.front();
    if (counts_deferred_ && task.topic.empty() && task.channel.empty()) {
      shared_.metrics.delayed_retained_bytes = 0;
      for (const TopicStats& topic : task.done) shared_.metrics.delayed_retained_bytes += topic.delayed_retained_bytes;
    }
    answer_first({task.waiter, {}, std::move(task.done), task.begun_at});
  }
}

// All Topics share the budget for gaps, so a forecast needs the stored delays of each.
void Snapshots::request_stored_delays() {
  if (!shared_.forecast_made || disk_hung_ || std::exchange(stored_delays_requested_, true)) return;
  request({});
  queue_.back().unasked = true;
}

void Snapshots::fail_all(const Outcome& outcome) {
  while (asked()) answer_first({queue_.front().waiter, outcome, {}});
}

void Snapshots::answer_first(StatsDone done) {
  if (queue_.front().unasked) return queue_.pop_front();
  Reader* reader = queue_.front().reader;
  queue_.pop_front();
  reader != nullptr ? reader->on_counted(done) : shared_.events.stats.push_back(std::move(done));
}

Instant Snapshots::next_deadline(Now now) const {
  if (goes_on_) return now.mono;
  return asked() && now.mono < patient_until_ ? patient_until_ : Instant::never();
}

bool Snapshots::awaits_revision(const Task& task, Now now) {
  if (task.revision == 0 || shared_.meta->revision() >= task.revision) return false;
  if (shared_.meta->revision() >= awaited_revision_) {
    awaited_revision_ = task.revision;
    patient_until_ = now.mono + kRevisionPatienceNs;
  }
  return now.mono < patient_until_;
}

bool Snapshots::fill(Task& task, Now now) {
  if (awaits_revision(task, now)) return false;
  if (!task.begun && shared_.meta) task.begun_at = std::max(shared_.meta->revision(), task.revision);
  if (task.no_topics) return true;
  auto at = topics_.lower_bound(task.begun ? task.current : task.topic);
  bool resumed = task.begun && at != topics_.end() && at->first == task.current;
  for (; at != topics_.end(); ++at, resumed = false) {
    Topic& topic = *at->second;
    if (!task.topic.empty() && at->first != task.topic) break;
    if (!topic.live()) continue;
    if (!resumed) {
      task.begun = true;
      task.current = at->first;
      task.deferred = {};
      task.metered = false;
    }
    if (looks_ >= kLooksPerTurn) return false;
    if (counts_deferred_ && !task.metered && topic.limit.counting() && !disk_hung_) return false;
    task.metered = true;
    if ((counts_deferred_ || shared_.draining) && !wake_for_count(topic, looks_, now)) return false;
    const bool uncounted = counts_deferred_ && !task.deferred.advance(topic, now, looks_, kLooksPerTurn);
    if (uncounted && (!disk_hung_ || looks_ >= kLooksPerTurn)) return false;
    if (uncounted) stored_delays_requested_ = false;
    looks_ += 1 + topic.lanes().size() + topic.provisional.entries().size();
    task.done.push_back(topic_stats(topic, task, now));
    other_owners_.add_stats(topic, task.channel, task.done.back());
    topic.declared.add_stats(task.done.back());
    if (counts_deferred_) {
      count_deferred(task.done.back(), topic, task.deferred, now);
      measure_backlog(topic, task.done.back(), now);
      topic.delays.add_stats(task.done.back(), now);
      topic.readers.add_stats(task.done.back());
      looks_ += measure_latency(topic, task.done.back(), shared_.options.latency_quantiles, now);
    }
    if (shared_.draining)
      for (ChannelStats& row : task.done.back().channels) {
        add_last_due(topic, row, now);
        if (!counts_deferred_) add_known_deferred(topic, row, now);
        if (shared_.frozen) row.last_due_ms.reset();  // A freeze does not wait for it.
      }
    other_owners_.add_pauses(topic, task.done.back());
  }
  return true;
}

void Snapshots::count_deferred(TopicStats& stats, Topic& topic, const DeferredCount& count, Now now) {
  for (ChannelStats& row : stats.channels) {
    std::uint64_t requeued = 0;
    ChannelLane* lane = topic.lane(row.name);
    if (lane != nullptr) {
      requeued = lane->channel().requeued_future_count(now);
      measure_progress(shared_, *lane, requeued, row, now);
    }
    const DeferredCount::Figures figures = count.of(row.name);
    const std::uint64_t not_in_flight = row.depth - std::min(row.depth, row.in_flight_count);
    row.deferred_count = std::min(requeued + figures.deferred, not_in_flight);  // R33
    row.deferred_counted = true;
    row.held_deferred = std::min(figures.held, row.deferred_count);
    if (lane != nullptr && row.waiting() > 0) row.limited_by = topic.dispatcher.limited_by(*lane, now);
    if (lane != nullptr) add_key_waits(lane->channel(), row, now);
  }
}

TopicStats Snapshots::topic_stats(Topic& topic, const Task& task, Now now) {
  const storage::MessageLog& log = *topic.log();
  TopicStats stats;
  stats.name = topic.name();
  stats.paused = topic.paused();
  stats.policy_pending = topic.inheritance.policy_pending;
  stats.pause_pending = topic.inheritance.pause_pending;
  stats.policy = topic.policy();
  stats.share = topic.permits.share();
  stats.ttl_discarded_messages = topic.manifest->ttl_discarded_messages;
  stats.published_count = log.durable_position();
  stats.published_bytes = topic.publisher.published_bytes();
  stats.message_count = log.stored_after(topic.manifest->expired_through);
  stats.replay_only_count = topic.history.replay_only_count(now);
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
    if (!lane->exists() || (!task.channel.empty() && name != task.channel)) continue;
    const Channel& channel = lane->channel();
    ChannelStats row;
    row.name = name;
    row.depth = channel.depth(log);
    row.message_count = channel.message_count(log) - std::min(channel.message_count(log), stats.visible_unsynced);
    row.in_flight_count = channel.in_flight_count();
    const Permit::Obstacle obstacle = topic.permits.obstacle(name);
    row.move_waits_for = obstacle.what;
    row.move_node_id = obstacle.node_id;
    const bool volatile_counters = lane->in_memory();
    row.requeue_count = volatile_counters ? channel.requeue_count() : lane->kept().requeues;  // kept(): what no crash takes back
    row.timeout_count = volatile_counters                    ? channel.timeout_count()
                        : shared_.options.feature_level >= 2 ? lane->kept().timeouts
                                                             : channel.stored_timeout_count();
    row.timeouts_since_finish = lane->timeouts_since_finish;
    row.outcomes = lane->outcomes;
    row.paused = channel.paused();
    row.ephemeral = lane->ephemeral();
    row.blocked_by_ack_window = channel.blocked_by_ack_window(log);
    row.ack_cursor = channel.ack_floor();
    row.ack_gap = channel.ack_gap();
    if (row.depth > 0)
      if (const std::int64_t since_ns = log.stored_since(channel.ack_floor());
          since_ns != std::numeric_limits<std::int64_t>::max())
        row.oldest_unfinished_ms = since_ns / kMillisecond;
    row.consumers = lane->all_consumers();
    row.client_count = row.consumers.size();
    stats.channels.push_back(std::move(row));
  }
  return stats;
}

}  // namespace rq::queue
