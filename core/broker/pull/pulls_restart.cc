// Leases through a planned restart: the stop waits for the young ones and saves the rest, and the next start takes them back.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {

// Leases must not run out while the stop waits for other clients, also if no extension gets through any more.
void Pulls::begin_stop(std::int64_t grace_ns, Now now) {
  stop_ends_at_ = now.mono + grace_ns;
  for (auto& [consumer, lease] : leases_) {
    if (lease.jobs.empty()) continue;
    by_delivery_.emplace_back(lease.delivered_at, consumer);
    for (Job& job : lease.jobs) {
      if (!job.is_open()) continue;
      engine_.prolong(consumer, job.id, grace_ns, now);
      job.end = engine_.lease_end(consumer, job.id).value_or(job.end);
    }
  }
  std::ranges::sort(by_delivery_);
}

std::optional<Instant> Pulls::newest_delivery() {
  while (!by_delivery_.empty() && !leases_.contains(by_delivery_.back().second)) by_delivery_.pop_back();
  return by_delivery_.empty() ? std::nullopt : std::optional(by_delivery_.back().first);
}

std::vector<storage::SavedLease> Pulls::release_all(Now now) {
  RQ_CHECK(waits_.empty());
  std::vector<storage::SavedLease> saved;
  for (const auto& [consumer, lease] : leases_) {
    if (lease.is_sending()) continue;
    storage::SavedLease record = record_of(consumer, lease, now);
    if (!record.jobs.empty()) saved.push_back(std::move(record));
  }
  for (auto& [number, channel] : channels_) drop_watcher(channel, now);
  return saved;
}

storage::SavedLease Pulls::record_of(queue::ConsumerId consumer, const Lease& lease, Now now) const {
  storage::SavedLease record{.topic = lease.channel->topic,
                             .channel = lease.channel->name,
                             .address = lease.worker.address,
                             .user_agent = lease.worker.user_agent,
                             .start_id = lease.name.start_id,
                             .number = lease.name.number,
                             .began_unix = lease.began_unix,
                             .age_ms = (now.mono - lease.delivered_at) / kMillisecond};
  for (const Job& job : lease.jobs) {
    std::optional<storage::SavedJob> saved = job.is_open() ? engine_.describe_job(consumer, job.id, now) : std::nullopt;
    if (!saved) continue;
    saved->lease_ms = job.lease_ms;
    record.jobs.push_back(*saved);
  }
  return record;
}

void Pulls::on_restored(const queue::RestoredLease& restored, Now now) {
  const storage::SavedLease& saved = restored.saved;
  Channel& channel = channel_of(saved.topic, saved.channel, now);
  channel.watcher = restored.watcher;
  channel.latest_worker = {saved.address, saved.user_agent};
  channel.leases.insert(restored.consumer);
  by_watcher_.emplace(restored.watcher, &channel);
  Lease lease{.channel = &channel,
              .receive = Ticket::none,
              .name = {saved.start_id, saved.number},
              .began_unix = saved.began_unix,
              .worker = channel.latest_worker,
              .delivered_at = now.mono + -saved.age_ms * kMillisecond,
              .jobs_left = saved.jobs.size()};
  for (const storage::SavedJob& job : saved.jobs) {
    const Instant end = engine_.lease_end(restored.consumer, job.id).value_or(now.mono);
    lease.jobs.push_back({.id = job.id, .lease_ms = job.lease_ms, .end = end, .renewed_at = now.mono});
  }
  restored_.emplace(lease.name, restored.consumer);
  leases_.emplace(restored.consumer, std::move(lease));
}

}  // namespace rq::broker
