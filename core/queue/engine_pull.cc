// The Engine's calls for workers that pull over HTTP. An NSQ client can give a job back too.
#include "core/queue/engine_impl.h"

namespace rq::queue {
namespace {

ChannelLane* lane_of(const Shared& shared, ConsumerId id) {
  const Consumer* consumer = shared.consumers.find(id);
  return consumer == nullptr ? nullptr : consumer->lane;
}

}  // namespace

ConsumerId Engine::add_lease(ConsumerId watcher, std::int64_t lease_ms, std::uint32_t most, Now now) {
  ChannelLane* lane = lane_of(impl_->shared, watcher);
  if (lane == nullptr) return ConsumerId::none;
  RQ_CHECK(lane->pulls.watcher == watcher);
  Consumer& lease = lane->topic().dispatcher.attach(*lane, {.message_timeout_ms = lease_ms, .role = Role::lease});
  lease.rdy = most;
  lane->pulls.asked_at = now.mono;
  lane->mark();
  return lease.id;
}

std::int64_t Engine::requeue_ms_max(ConsumerId id) const {
  const Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr || !consumer->is_lease()) return impl_->options.max_defer_ms;
  return std::max(impl_->options.max_defer_ms, defer_ms_max(consumer->lane->topic().name()));
}

Code Engine::give_back(ConsumerId consumer, MessageId id, std::int64_t delay_ms, Now now) {
  if (const Code code = impl_->check_command(consumer, id, now); code != Code::ok) return code;
  ChannelLane& lane = *lane_of(impl_->shared, consumer);
  std::optional<storage::WalCommand> command;
  const std::int64_t delay = std::clamp<std::int64_t>(delay_ms, 0, requeue_ms_max(consumer));
  if (lane.channel().give_back(consumer, id, delay, now, command) != Held::ok) return Code::not_in_flight;
  // A worker gives back the jobs that it has been running when it stops, and those that it has received ahead when its handlers
  // slow down. Only one that keeps giving jobs back at once, and finishes none, is stuck in a loop.
  ChannelLane::Requeues& requeues = lane.requeues_since_finish;
  if (requeues.count == 0 && requeues.first <= lane.finished_at.value_or(Instant{})) requeues.first = now.mono;
  const bool has_just_begun = requeues.count == 0 && now.mono - requeues.first < kSecond;
  const Consumer& holder = *impl_->shared.consumers.find(consumer);  // Only a lease gets RDY 0 with its jobs.
  const bool blameless = delay == 0 && holder.is_lease() && (has_just_begun || now.mono - holder.rdy_since >= kSecond);
  lane.commit(command, {.consumer = consumer, .id = id, .requeue = true, .blameless = blameless}, now);
  lane.mark();
  return Code::ok;
}

void Engine::pause_key(ConsumerId consumer, MessageId id, std::int64_t delay_ms, Now now) {
  if (impl_->check_command(consumer, id, now) != Code::ok) return;
  const std::int64_t delay_ns = std::clamp<std::int64_t>(delay_ms, 0, requeue_ms_max(consumer)) * kMillisecond;
  lane_of(impl_->shared, consumer)->channel().pause_key(consumer, id, now.mono + delay_ns);
}

void Engine::set_watched(ConsumerId watcher, bool watched, Now now) {
  ChannelLane* lane = lane_of(impl_->shared, watcher);
  if (lane == nullptr) return;
  RQ_CHECK(lane->pulls.watcher == watcher);
  if (watched || lane->pulls.watched) lane->pulls.asked_at = now.mono;
  lane->pulls.watched = watched;
  if (watched) lane->mark();
}

std::uint64_t Engine::waiting_for(ConsumerId consumer, Now now) {
  ChannelLane* lane = lane_of(impl_->shared, consumer);
  return lane == nullptr ? 0 : lane->topic().dispatcher.supply(*lane, now);
}

std::optional<Instant> Engine::lease_end(ConsumerId consumer, MessageId id) const {
  ChannelLane* lane = lane_of(impl_->shared, consumer);
  return lane == nullptr ? std::nullopt : lane->channel().lease_end(id);
}

void Engine::prolong(ConsumerId consumer, MessageId id, std::int64_t ns, Now now) {
  ChannelLane* lane = lane_of(impl_->shared, consumer);
  if (lane == nullptr || lane->channel().holder(id) != consumer) return;
  lane->channel().prolong(id, ns);
  if (lane->topic().policy().ttl_discard) lane->cap_lease_at_ttl(id, *lane->channel().timestamp_in_flight(id), now);
}

std::optional<storage::SavedJob> Engine::describe_job(ConsumerId consumer, MessageId id, Now now) const {
  ChannelLane* lane = lane_of(impl_->shared, consumer);
  if (lane == nullptr || lane->channel().holder(id) != consumer) return std::nullopt;
  return lane->channel().describe(id, now);
}

std::uint64_t Engine::topics_created() const { return impl_->shared.topics_created; }

}  // namespace rq::queue
