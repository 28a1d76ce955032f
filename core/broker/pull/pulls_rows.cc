// The rows that show HTTP workers in the statistics: one for each Channel's watcher, and one for each lease.
#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/base/utf8.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {
namespace {

ClientRow worker_row(queue::ConsumerId consumer, const Pulls::Worker& worker, std::int64_t began_unix) {
  constexpr int kSubscribed = 3;
  ClientRow row;
  row.consumer = consumer;
  row.protocol = wire::kHttpProtocol;
  row.state = kSubscribed;
  row.client_id = fmt::format("http-{}", static_cast<std::uint32_t>(consumer));
  row.hostname = host_of(worker.address);
  row.remote_address = worker.address;
  row.user_agent = escaped_controls(worker.user_agent);  // A header can hold any bytes, and JSON needs UTF-8.
  row.connect_ts = began_unix;
  return row;
}

}  // namespace

std::size_t Pulls::jobs() const {
  std::size_t count = 0;
  for (const auto& [consumer, lease] : leases_) count += lease.jobs_left;
  return count;
}

void Pulls::clients(std::vector<ClientRow>& out, Now now) const {
  for (const auto& [watcher, channel] : by_watcher_) {
    ClientRow& row = out.emplace_back(worker_row(watcher, channel->latest_worker, channel->began_unix));
    row.client_id = row.hostname = wire::kHttpTotalsRow;
    for (const auto& [host, user_agent] : channel->workers.list(now.mono))
      row.recent_workers.push_back({escaped_controls(host), escaped_controls(user_agent)});
    row.lists_all_workers = channel->workers.is_complete(now.mono);
    row.ready_count = channel->watches.size();
    row.message_count = channel->delivered;
    row.finish_count = channel->finished;
    row.requeue_count = channel->requeued;
    if (channel->finished_at) row.last_finish_ts = channel->finished_at->ns / kSecond;
  }
  for (const auto& [consumer, lease] : leases_) {
    ClientRow& row = out.emplace_back(*client(consumer));
    if (lease.jobs.empty()) continue;
    row.held_seconds = static_cast<std::uint64_t>((now.mono - lease.delivered_at) / kSecond);
    row.heard_at_ms = static_cast<std::uint64_t>(heard_at(lease, now).ms());
    row.missed_at_ms = static_cast<std::uint64_t>(overdue_renewal(lease, now).value_or(WallTime{}).ms());
  }
}

std::optional<ClientRow> Pulls::client(queue::ConsumerId lease) const {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return std::nullopt;
  ClientRow row = worker_row(lease, found->second.worker, found->second.began_unix);
  row.ready_count = engine_.ready_of(lease);
  row.in_flight_count = engine_.in_flight_of(lease);
  row.message_count = found->second.jobs.size();
  return row;
}

}  // namespace rq::broker
