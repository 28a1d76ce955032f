#include "core/wire/http_workers.h"

#include <algorithm>

#include "core/base/host_port.h"

namespace rq::wire {

void HttpWorkers::add(std::string_view broker, const StatsClient& row) {
  const auto seconds = [](std::int64_t unix_seconds) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, unix_seconds));
  };
  const std::string host(host_of(row.remote_address));
  HttpWorker& worker = workers_.try_emplace({host, row.user_agent}, HttpWorker{host, row.user_agent}).first->second;
  worker.brokers.emplace(broker);
  worker.jobs += row.in_flight_count;
  if (row.in_flight_count > 0) worker.held_since_s = std::min(seconds(row.connect_ts), worker.held_since_s.value_or(UINT64_MAX));
  totals_.finished += row.finish_count;
  totals_.requeued += row.requeue_count;
  totals_.finished_s = std::max(totals_.finished_s, seconds(row.last_finish_ts.value_or(0)));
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
