// A lease from its delivery to its end.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {

Pulls::Job* Pulls::Lease::find(queue::MessageId id) {
  const auto job = std::ranges::lower_bound(jobs, id, {}, &Job::id);
  return job != jobs.end() && job->id == id && !job->over ? &*job : nullptr;
}

pull::Ending Pulls::Job::ending(Now now) const {
  if (now.mono < end || expires <= now.wall) return pull::Ending::removed;
  return at_limit ? pull::Ending::limit : pull::Ending::expired;
}

std::int64_t Pulls::Job::remaining_ms(Now now) const { return std::max<std::int64_t>(0, end - now.mono) / kMillisecond; }

// --- messages on their way to the worker

// The Engine hands over all messages of a lease together. If none of them can be sent, the receive goes on waiting.
void Pulls::on_deliveries(const queue::Events& events, std::size_t first, std::size_t end, Now now) {
  const queue::ConsumerId consumer = events.deliveries[first].consumer;
  const auto found = leases_.find(consumer);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  std::size_t current_from = lease.jobs.empty() && offers() ? first : end;
  for (const queue::PolicyChanged& change : events.policy_changes)
    if (change.consumer == consumer) current_from = std::max(current_from, change.deliveries);
  Reply reply{.kind = Reply::Kind::messages, .ticket = lease.receive};
  reply.messages.reserve(end - first);
  lease.jobs.reserve(end - first);
  for (std::size_t i = first; i < end; ++i) {
    const queue::Delivery& delivery = events.deliveries[i];
    const std::optional<Instant> lease_end = engine_.lease_end(consumer, delivery.id);
    if (i < current_from || !lease_end || delivery.expires <= now.wall) {
      engine_.cancel(consumer, delivery.id, delivery.token);
      engine_.written(consumer, delivery.body.size());
      continue;
    }
    lease.jobs.push_back({delivery.id, delivery.token, lease.lease_ms, *lease_end, delivery.expires, now.mono});
    lease.unsent_bytes += delivery.body.size();
    reply.messages.push_back({delivery, lease.jobs.back().remaining_ms(now)});
  }
  if (reply.messages.empty()) return;
  RQ_SOMETIMES(reply.messages.size() > 1, "pull: a receive gets several messages");
  std::ranges::sort(lease.jobs, {}, &Job::id);
  lease.jobs_left = lease.jobs.size();
  lease.delivered_at = now.mono;
  lease.began_unix = now.wall.ns / kSecond;
  lease.channel->woken -= std::min<std::uint64_t>(lease.jobs_left, lease.channel->woken);
  engine_.set_ready(consumer, 0);
  reply.is_batch = waits_.at(lease.receive).max.has_value();
  reply.permits_ahead = reply.is_batch && permits_ahead(*lease.channel);
  forget_wait(lease.receive, now);
  reply.waiting = engine_.waiting_for(consumer, now);
  replies_.push_back(std::move(reply));
}

// A held job would take a slot or a share of the rate from one that could run. It also loses an attempt if its worker crashes,
// which happens twice before it runs alone.
bool Pulls::permits_ahead(const Channel& channel) const {
  constexpr std::uint64_t kDeliveriesMin = 5;
  const declared::Entry* entry = engine_.declarations().find(channel.topic, config_.queue.dead_letter_suffix);
  const declared::Channel* listed = entry != nullptr ? entry->channel(channel.name) : nullptr;
  if (listed != nullptr && listed->has_limit()) return false;
  const queue::DeadLetterSettings settings{.max_delivery_attempts = config_.queue.max_delivery_attempts,
                                           .suffix = config_.queue.dead_letter_suffix};
  return queue::deliveries_allowed(settings, channel.topic, listed != nullptr ? listed->max_deliveries : std::nullopt) >=
         kDeliveriesMin;
}

void Pulls::put_back(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end()) return;
  found->second.receive = Ticket::none;
  for (const Job& job : found->second.jobs)
    if (job.is_open()) engine_.cancel(consumer, job.id, job.token);
  end_lease(consumer, pull::Ending::unknown, now);
}

void Pulls::keep_sending(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end()) return;
  for (Job& job : found->second.jobs)
    if (job.is_open()) extend(consumer, job, job.lease_ms, now);
}

void Pulls::queued(queue::ConsumerId consumer) {
  if (const auto found = leases_.find(consumer); found != leases_.end()) found->second.is_queued = true;
}

void Pulls::sent(queue::ConsumerId consumer) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  engine_.written(consumer, std::exchange(lease.unsent_bytes, 0));
  lease.receive = Ticket::none;
  lease.channel->delivered += lease.jobs.size();
  ++counters_.http_receives;
  counters_.http_received_messages += lease.jobs.size();
  counters_.delivered_messages += lease.jobs.size();
}

// A worker that has answered any of the jobs did get them, and may answer the others too.
void Pulls::abandon(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end()) return;
  if (found->second.has_arrived) return sent(consumer);
  found->second.receive = Ticket::none;
  end_lease(consumer, pull::Ending::unknown, now);
}

// What the network doesn't have yet must not be written under the old policy.
void Pulls::on_policy_changed(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end() || !found->second.is_sending() || found->second.is_queued) return;
  end_lease(consumer, pull::Ending::unknown, now);
}

// --- the end of a lease

void Pulls::on_timed_out(const queue::TimedOut& timed_out, Now now) {
  const auto found = leases_.find(timed_out.consumer);
  Job* job = found == leases_.end() ? nullptr : found->second.find(timed_out.id);
  if (job == nullptr || !job->is_open()) return;
  RQ_SOMETIMES(true, "pull: a lease runs out");
  Lease& lease = found->second;
  const pull::Ending ending = job->ending(now);
  if (ending == pull::Ending::expired) note_expiry(lease, *job, now);
  end_job(lease, *job, ending);
  if (lease.jobs_left == 0) end_lease(timed_out.consumer, pull::Ending::unknown, now);
}

void Pulls::end_job(Lease& lease, Job& job, pull::Ending ending) {
  job.over = true;
  --lease.jobs_left;
  if (ending != pull::Ending::unknown) endings_.add(lease.channel->key, {job.id, lease.name.start_id, lease.name.number}, ending);
}

// `ending` applies to the jobs that are still open.
void Pulls::end_lease(queue::ConsumerId consumer, pull::Ending ending, Now now) {
  const auto found = leases_.find(consumer);
  Lease& lease = found->second;
  if (lease.is_sending()) replies_.push_back({.kind = Reply::Kind::cut, .ticket = lease.receive});
  for (Job& job : lease.jobs) {
    if (job.over) continue;
    const Reply failure{.kind = Reply::Kind::retry,
                        .ticket = Ticket::none,
                        .outcome = {.detail = "the Channel closed its consumers before this was durable"}};
    settle_answers(job, &failure);
    end_job(lease, job, ending);
  }
  lease.channel->leases.erase(consumer);
  lease.channel->used_at = now.mono;
  restored_.erase(lease.name);
  leases_.erase(found);
  engine_.unsubscribe(consumer, now);
}

}  // namespace rq::broker
