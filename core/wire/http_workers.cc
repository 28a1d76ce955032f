#include "core/wire/http_workers.h"

#include <algorithm>

#include "core/base/host_port.h"

namespace rq::wire {

void HttpWorkers::add(const HttpRow& row) {
  const std::string host(host_of(row.address)), user_agent(row.user_agent);
  HttpWorker& worker = workers_.try_emplace({host, user_agent}, HttpWorker{host, user_agent}).first->second;
  worker.brokers.emplace(row.broker);
  worker.jobs += row.in_flight;
  if (row.in_flight > 0) worker.held_since_s = std::min(row.began_s, worker.held_since_s.value_or(UINT64_MAX));
  totals_.finished += row.finished;
  totals_.requeued += row.requeued;
  totals_.finished_s = std::max(totals_.finished_s, row.finished_s);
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
