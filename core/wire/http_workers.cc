#include "core/wire/http_workers.h"

#include <algorithm>

#include "core/base/host_port.h"

namespace rq::wire {

void HttpWorkers::add(std::string_view broker, const StatsClient& row) {
  const auto seconds = [](std::int64_t unix_seconds) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, unix_seconds));
  };
  for (const RecentWorker& each : row.recent_workers) note(broker, each.host, each.user_agent).has_asked = true;
  if (row.client_id == kHttpTotalsRow) is_exact_ = is_exact_ && row.lists_all_workers;
  if (!row.lists_all_workers) {
    HttpWorker& worker = note(broker, std::string(host_of(row.remote_address)), row.user_agent);
    worker.jobs += row.in_flight_count;
    if (row.in_flight_count > 0)
      worker.held_since_s = std::min(seconds(row.connect_ts), worker.held_since_s.value_or(UINT64_MAX));
  }
  totals_.finished += row.finish_count;
  totals_.requeued += row.requeue_count;
  totals_.finished_s = std::max(totals_.finished_s, seconds(row.last_finish_ts.value_or(0)));
}

HttpWorker& HttpWorkers::note(std::string_view broker, const std::string& host, const std::string& user_agent) {
  HttpWorker& worker = workers_.try_emplace({host, user_agent}, HttpWorker{host, user_agent}).first->second;
  worker.brokers.emplace(broker);
  return worker;
}

// A lease that has outlasted its Broker's restart has no host.
std::string_view HttpWorkers::state_of(const HttpWorker& worker) const {
  if (worker.jobs == 0) return "idle";
  return is_exact_ && !worker.has_asked && !worker.host.empty() ? "silent" : "working";
}

bool HttpWorkers::has_silent() const {
  return std::ranges::any_of(workers_, [&](const auto& each) { return state_of(each.second) == "silent"; });
}

std::size_t HttpWorkers::count_on(const std::string& broker) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(workers_, [&](const auto& each) { return each.second.brokers.contains(broker); }));
}

std::vector<HttpWorker> HttpWorkers::list() const {
  std::vector<HttpWorker> out;
  out.reserve(workers_.size());
  for (const auto& [key, worker] : workers_) out.push_back(worker);
  std::ranges::stable_sort(out, {}, [](const HttpWorker& worker) { return worker.held_since_s.value_or(UINT64_MAX); });
  return out;
}

}  // namespace rq::wire
