// The workers' signs of life: who was heard, who has missed a renewal, and whose lease has expired.
#include <algorithm>

#include "core/base/host_port.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {
namespace {

// Our libraries renew each lease after a third of it. Other workers may never do so, and miss nothing until it expires.
constexpr std::string_view kLibraryAgent = "rustqueue-";
constexpr std::int64_t kRenewalsPerLease = 3;
constexpr std::int64_t kRenewalLateNsMin = 5 * kSecond;

constexpr std::size_t kRecordsMax = 16'384;
constexpr std::int64_t kRecordNs = 8 * 86'400 * kSecond;  // A weekly job has a usual duration too.
constexpr std::int64_t kRecordSweepNs = 60 * kSecond;

WallTime wall_time_at(Instant instant, Now now) { return {now.wall.ns + (instant - now.mono)}; }

}  // namespace

WorkerRecord::Name Pulls::Worker::name() const { return {host_of(address), user_agent}; }

void Pulls::note_workers(Channel& channel, const Worker* receiver, std::string_view roll_call, Now now) {
  if (receiver != nullptr) {
    channel.workers.note(host_of(receiver->address), receiver->user_agent, now.mono + kListedNs, now.mono);
    channel.kept->record.hear(receiver->name(), now);
  }
  if (roll_call.empty()) return;
  for (const auto& [host, user_agent] : channel.workers.note_header(roll_call, now.mono + kListedNs, now.mono))
    channel.kept->record.see({host, user_agent}, now);
}

std::optional<Instant> Pulls::renewal_due(const Lease& lease, const Job& job) {
  if (job.at_limit || !lease.worker.user_agent.starts_with(kLibraryAgent)) return std::nullopt;
  return job.renewed_at + job.lease_ms * kMillisecond / kRenewalsPerLease;
}

std::optional<WallTime> Pulls::overdue_renewal(const Lease& lease, Now now) {
  if (lease.is_sending()) return std::nullopt;
  for (const Job& job : lease.jobs) {
    const std::optional<Instant> due = job.is_open() ? renewal_due(lease, job) : std::nullopt;
    if (due && now.mono - *due >= std::max(*due - job.renewed_at, kRenewalLateNsMin)) return wall_time_at(*due, now);
  }
  return std::nullopt;
}

// The record may have no room for this worker.
WallTime Pulls::heard_at(const Lease& lease, Now now) {
  const Instant renewed_at = std::ranges::max_element(lease.jobs, {}, &Job::renewed_at)->renewed_at;
  return std::max(lease.channel->kept->record.heard_at(lease.worker.name()), wall_time_at(renewed_at, now));
}

// A lease that is still being sent has not reached its worker.
void Pulls::note_expiry(const Lease& lease, const Job& job, Now now) {
  if (lease.is_sending()) return;
  WorkerRecord::Expiry expiry{wall_time_at(lease.delivered_at, now), wall_time_at(job.renewed_at, now), std::nullopt};
  if (const std::optional<Instant> due = renewal_due(lease, job)) expiry.missed_at = wall_time_at(*due, now);
  lease.channel->kept->record.add_expiry(lease.worker.name(), expiry, now);
}

void Pulls::add_workers(std::vector<queue::TopicStats>& topics, Now now) const {
  if (records_.empty()) return;
  for (queue::TopicStats& topic : topics) {
    for (queue::ChannelStats& row : topic.channels) {
      const std::pair<std::string_view, std::string_view> names(topic.name, row.name);
      if (const auto kept = records_.find(names); kept != records_.end()) kept->second.record.add_stats(row, now.mono);
      const auto channel = by_name_.find(names);
      if (channel == by_name_.end()) continue;
      if (topic.declared) row.max_lease_seconds = topic.declared->max_lease_seconds.value_or(0);
      for (const queue::ConsumerId consumer : channel->second->leases) {
        const Lease& lease = leases_.at(consumer);
        if (const std::optional<WallTime> missed = overdue_renewal(lease, now); missed && heard_at(lease, now) <= *missed)
          row.silent_jobs += lease.jobs_left;
      }
    }
  }
}

void Pulls::release_record(const Channel& channel, Now now) {
  channel.kept->unused_since = now.mono;
  if (!channel.kept->record.has_history() || records_.size() > kRecordsMax) records_.erase({channel.topic, channel.name});
}

void Pulls::forget_old_records(Now now) {
  if (now.mono < sweep_records_at_) return;
  sweep_records_at_ = now.mono + kRecordSweepNs;
  for (auto& [names, kept] : records_) kept.record.forget_old(now.mono);
  std::erase_if(records_, [&](const auto& each) { return now.mono - each.second.unused_since.value_or(now.mono) >= kRecordNs; });
}

}  // namespace rq::broker
