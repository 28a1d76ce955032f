#include "core/wire/http_workers.h"

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"

namespace rq::wire {

std::string_view name_of(WorkerState state) {
  constexpr std::string_view kNames[] = {"idle", "working", "slow", "hung", "silent", "dead", "crashing"};
  return kNames[std::to_underlying(state)];
}

void HttpWorkers::add(std::string_view broker, const StatsChannel& channel) {
  times_.add(channel);
  deaths_.add(channel);
  for (const StatsClient& row : channel.clients)
    if (row.is_http()) add_row(broker, row);
  for (const LostWorker& lost : channel.lost_workers) {
    Signs& worker = note(broker, lost.host, lost.user_agent);
    worker.heard_at_ms = std::max(worker.heard_at_ms.value_or(0), lost.heard_at_ms);
    worker.lost_at_ms = std::max(worker.lost_at_ms, lost.missed_at_ms);
    worker.lost_seconds = std::min(worker.lost_seconds, lost.expired_seconds);
    has_rows_ = has_rows_ || worker.is_shown();
  }
}

void HttpWorkers::add_row(std::string_view broker, const StatsClient& row) {
  const auto seconds = [](std::int64_t unix_seconds) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, unix_seconds));
  };
  has_rows_ = true;
  for (const RecentWorker& each : row.recent_workers) note(broker, each.host, each.user_agent).has_asked = true;
  if (row.client_id == kHttpTotalsRow) is_exact_ = is_exact_ && row.lists_all_workers;
  if (!row.lists_all_workers) {
    Signs& worker = note(broker, std::string(host_of(row.remote_address)), row.user_agent);
    worker.jobs += row.in_flight_count;
    worker.has_asked = worker.has_asked || row.in_flight_count == 0;
    if (row.in_flight_count > 0)
      worker.held_since_s = std::min(seconds(row.connect_ts), worker.held_since_s.value_or(UINT64_MAX));
    if (row.heard_at_ms > 0) worker.heard_at_ms = std::max(worker.heard_at_ms.value_or(0), row.heard_at_ms);
    if (row.missed_at_ms == 0) worker.held_seconds = std::max(worker.held_seconds, row.held_seconds);
    worker.missed_at_ms = std::max(worker.missed_at_ms, row.missed_at_ms);
  }
  totals_.finished += row.finish_count;
  totals_.requeued += row.requeue_count;
  totals_.finished_s = std::max(totals_.finished_s, seconds(row.last_finish_ts.value_or(0)));
}

HttpWorkers::Signs& HttpWorkers::note(std::string_view broker, const std::string& host, const std::string& user_agent) {
  Signs& worker = workers_[{host, user_agent}];
  worker.host = host;
  worker.user_agent = user_agent;
  worker.brokers.emplace(broker);
  return worker;
}

// No Broker hears a worker that waits at a proxy, and a proxy goes on listing one that has died for a while.
bool HttpWorkers::Signs::is_dead() const {
  constexpr std::uint64_t kListedSecondsMax = 90;
  return lost_at_ms > 0 && heard_at_ms <= lost_at_ms && !(has_asked && lost_seconds >= kListedSecondsMax);
}

WorkerState HttpWorkers::state_of(const Signs& worker, const std::optional<WorkerDeaths::Series>& loop) const {
  const auto is_own = [&](const LostWorker& lost) { return lost.host == worker.host && lost.user_agent == worker.user_agent; };
  if (loop && std::ranges::count_if(loop->deaths, is_own) > 1) return WorkerState::crashing;
  if (worker.is_dead()) return WorkerState::dead;
  if (worker.jobs == 0) return WorkerState::idle;
  if (worker.missed_at_ms > 0 && worker.heard_at_ms <= worker.missed_at_ms) return WorkerState::silent;
  const Pace pace = times_.pace_of(worker.held_seconds, grace_seconds_);
  return pace == Pace::hung ? WorkerState::hung : pace == Pace::slow ? WorkerState::slow : WorkerState::working;
}

std::size_t HttpWorkers::size() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(workers_, [](const auto& each) { return each.second.is_shown() && !each.second.is_dead(); }));
}

std::size_t HttpWorkers::count_on(const std::string& broker) const {
  return static_cast<std::size_t>(std::ranges::count_if(workers_, [&](const auto& each) {
    return each.second.is_shown() && !each.second.is_dead() && each.second.brokers.contains(broker);
  }));
}

std::vector<HttpWorker> HttpWorkers::list() const {
  const std::optional<WorkerDeaths::Series> loop = deaths_.crash_loop(grace_seconds_);
  std::vector<HttpWorker> out;
  out.reserve(workers_.size());
  for (const auto& [key, worker] : workers_)
    if (worker.is_shown()) out.emplace_back(static_cast<const HttpWorker&>(worker)).state = state_of(worker, loop);
  std::ranges::stable_sort(out, {}, [](const HttpWorker& worker) { return worker.held_since_s.value_or(UINT64_MAX); });
  return out;
}

}  // namespace rq::wire
