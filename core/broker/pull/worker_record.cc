#include "core/broker/pull/worker_record.h"

#include <algorithm>
#include <ranges>

#include "core/base/check.h"
#include "core/base/utf8.h"

namespace rq::broker {
namespace {

std::uint64_t unix_ms_of(WallTime time) { return static_cast<std::uint64_t>(std::max<std::int64_t>(0, time.ms())); }

WorkerRecord::Name name_in(const wire::LostWorker& lost) { return {lost.host, lost.user_agent}; }

}  // namespace

WorkerRecord::Signs* WorkerRecord::note(Name worker, Now now) {
  auto found = workers_.find(worker);
  if (found == workers_.end()) {
    if (workers_.size() == kWorkersMax) return nullptr;
    found = workers_.emplace(worker, Signs{.first_seen_at = now.wall}).first;
  }
  found->second.seen_at = now.mono;
  return &found->second;
}

void WorkerRecord::hear(Name worker, Now now) {
  if (Signs* signs = note(worker, now)) signs->heard_at = now.wall;
}

void WorkerRecord::see(Name worker, Now now) { note(worker, now); }

WallTime WorkerRecord::heard_at(Name worker) const {
  const auto found = workers_.find(worker);
  return found == workers_.end() ? WallTime{} : found->second.heard_at;
}

// A rare long job has to be remembered for longer than the ring holds it.
void WorkerRecord::add_job(std::int64_t duration_ns, Instant now) {
  const auto ms = static_cast<std::uint32_t>(std::clamp<std::int64_t>(duration_ns / kMillisecond, 0, UINT32_MAX));
  if (job_ms_.size() < kJobsMax) job_ms_.emplace_back();
  job_ms_[jobs_++ % kJobsMax] = ms;
  if (ms < longest_ms_ && now - longest_at_ < kLongestJobNs) return;
  longest_ms_ = ms >= longest_ms_ ? ms : std::ranges::max(job_ms_);
  longest_at_ = now;
}

void WorkerRecord::add_expiry(Name worker, const Expiry& expiry, Now now) {
  // A worker that restarts under its name loses jobs on several Brokers in turn. To count its deaths, the times must be exact.
  constexpr std::int64_t kLossesPerRenewal = 8;
  const std::uint64_t joins_since_ms =
      expiry.missed_at ? unix_ms_of({expiry.missed_at->ns - (expiry.missed_at->ns - expiry.renewed_at.ns) / kLossesPerRenewal})
                       : 0;
  for (Loss& loss : losses_ | std::views::reverse) {  // I2
    if (name_in(loss.worker) != worker) continue;
    if (unix_ms_of(expiry.received_at) > loss.worker.missed_at_ms || loss.worker.missed_at_ms < joins_since_ms) break;
    ++loss.worker.jobs;
    loss.expired_at = now.mono;
    return;
  }
  if (losses_.size() == kLossesMax) {
    const auto is_repeated = [this](const Loss& one) {
      return std::ranges::count(losses_, name_in(one.worker), [](const Loss& each) { return name_in(each.worker); }) > 1;
    };
    const auto repeated = std::ranges::find_if(losses_, is_repeated);
    losses_.erase(repeated != losses_.end() ? repeated : losses_.begin());
  }
  losses_.push_back({{.host = std::string(worker.first),
                      .user_agent = std::string(worker.second),
                      .jobs = 1,
                      .received_at_ms = unix_ms_of(expiry.received_at),
                      .missed_at_ms = unix_ms_of(expiry.missed_at.value_or(now.wall)),
                      .heard_at_ms = unix_ms_of(expiry.renewed_at),
                      .renews = expiry.missed_at.has_value()},
                     now.mono});
}

void WorkerRecord::forget_old(Instant now) {
  std::erase_if(workers_, [now](const auto& each) { return now - each.second.seen_at >= kWorkerNs; });
  std::erase_if(losses_, [now](const Loss& loss) { return now - loss.expired_at >= kLossNs; });
}

void WorkerRecord::add_stats(wire::ChannelCounts& counts, Instant now) const {
  if (!job_ms_.empty()) {
    std::vector<std::uint32_t> sorted = job_ms_;
    std::ranges::sort(sorted);
    counts.job_ms = sorted[sorted.size() / 2];
    counts.longest_job_ms = longest_ms_;
    counts.timed_jobs = sorted.size();
  }
  for (const Loss& loss : losses_) {
    if (now - loss.expired_at >= kLossNs) continue;
    wire::LostWorker& row = counts.lost_workers.emplace_back(loss.worker);
    if (const auto signs = workers_.find(name_in(row)); signs != workers_.end()) {
      row.first_seen_at_ms = unix_ms_of(signs->second.first_seen_at);
      row.heard_at_ms = std::max(row.heard_at_ms, unix_ms_of(signs->second.heard_at));
    }
    row.expired_seconds = static_cast<std::uint64_t>((now - loss.expired_at) / kSecond);
    row.host = escaped_controls(row.host);
    row.user_agent = escaped_controls(row.user_agent);
  }
}

void WorkerRecord::check_invariants() const {
  RQ_CHECK(workers_.size() <= kWorkersMax && losses_.size() <= kLossesMax);  // I1
  RQ_CHECK(job_ms_.size() == std::min<std::uint64_t>(jobs_, kJobsMax));
  RQ_CHECK(std::ranges::all_of(job_ms_, [this](std::uint32_t ms) { return ms <= longest_ms_; }));
}

}  // namespace rq::broker
