#include "sim/cluster/pull_record.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::cluster {

void PullRecord::waited(std::uint64_t proxy, Instant from, Instant until) {
  if (until - from > kWakeNs) long_waits_.push_back({proxy, from, until});
}

void PullRecord::received(const std::string& channel, const std::string& id, const std::string& body, bool first_attempt,
                          Instant asked_at) {
  if (const auto finished = finished_at_.find(id); finished != finished_at_.end() && finished->second < asked_at)
    stage_.fail(fmt::format("PU2: message {} was finished, and is received again", id));
  const Instant acknowledged_at = stage_.account.delivered(channel, body, id);
  if (first_attempt && acknowledged_at != Instant::never())
    judge_wait(std::stoull(id.substr(0, 4), nullptr, 16) - 1, acknowledged_at);
}

// Only its first delivery shows which Broker has had a message. That delivery may have taken a troubled way itself.
void PullRecord::judge_wait(std::uint64_t broker, Instant acknowledged_at) {
  const Availability& record = stage_.availability;
  const Instant since = acknowledged_at + -kRecoveryNs, now = stage_.world.now();
  bool all_calm = true;
  for (std::uint64_t proxy = 0; std::cmp_less(proxy, stage_.plan.proxies); ++proxy) {
    if (!record.reaches(proxy, broker, since, now)) return;
    for (std::uint64_t other = 0; std::cmp_less(other, stage_.plan.brokers); ++other)
      all_calm = all_calm && record.reaches(proxy, other, since, now);
  }
  for (const Wait& wait : long_waits_) {
    const std::int64_t idle_ns = wait.until - std::max(wait.from, acknowledged_at);
    if (idle_ns > (all_calm ? kWakeNs : kWakeBesideTroubleNs))
      stage_.fail(fmt::format("PU1: a message of {} has waited for {} ms beside an idle receive at {}", broker_name(broker),
                              idle_ns / kMillisecond, proxy_name(wait.proxy)));
  }
}

}  // namespace rq::sim::cluster
