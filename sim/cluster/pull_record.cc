#include "sim/cluster/pull_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::sim::cluster {

std::uint64_t broker_of_id(const std::string& message_id) { return std::stoull(message_id.substr(0, 4), nullptr, 16) - 1; }

void PullRecord::waited(std::uint64_t proxy, Instant from, bool got_nothing) {
  const Wait wait{proxy, from, stage_.world.now()};
  if (wait.until - from > kWakeNs) long_waits_.push_back(wait);
  if (got_nothing) empty_receives_.push_back(wait);
}

void PullRecord::turned_down(std::uint64_t proxy, Instant from) {
  if (reaches_all(proxy, from + -kRecoveryNs)) stage_.fail("PU7: a receive gets 503 from " + proxy_name(proxy));
}

void PullRecord::received(const std::string& channel, const std::string& id, const std::string& body, bool first_attempt,
                          Instant asked_at) {
  if (const auto finished = finished_at_.find(id); finished != finished_at_.end() && finished->second < asked_at)
    stage_.fail(fmt::format("PU2: message {} was finished, and is received again", id));
  const Instant acknowledged_at = stage_.account.delivered(channel, body, id);
  if (first_attempt && acknowledged_at != Instant::never()) judge_wait(broker_of_id(id), acknowledged_at, asked_at);
}

bool PullRecord::reaches_all(std::uint64_t proxy, Instant since) const {
  for (std::uint64_t broker = 0; std::cmp_less(broker, stage_.plan.brokers); ++broker)
    if (!stage_.availability.reaches(proxy, broker, since, stage_.world.now())) return false;
  return true;
}

// Only its first delivery shows which Broker has had a message. That delivery may have taken a troubled way itself.
void PullRecord::judge_wait(std::uint64_t broker, Instant acknowledged_at, Instant asked_at) {
  const Instant since = acknowledged_at + -kRecoveryNs;
  bool all_calm = true;
  for (std::uint64_t proxy = 0; std::cmp_less(proxy, stage_.plan.proxies); ++proxy) {
    if (!stage_.availability.reaches(proxy, broker, since, stage_.world.now())) return;
    all_calm = all_calm && reaches_all(proxy, since);
  }
  const std::int64_t limit_ns = (all_calm ? kWakeNs : kWakeBesideTroubleNs) + (stage_.plan.crowd > 0 ? kPollRoundNs : 0);
  for (const Wait& wait : long_waits_) {
    const std::int64_t idle_ns = wait.until - std::max(wait.from, acknowledged_at);
    if (idle_ns > limit_ns)
      stage_.fail(fmt::format("PU1: a message of {} has waited for {} ms beside an idle receive at {}", broker_name(broker),
                              idle_ns / kMillisecond, proxy_name(wait.proxy)));
  }
  if (all_calm && stage_.plan.crowd == 0 && stage_.plan.net_us < 2'000) judge_empty_receive(acknowledged_at, asked_at);
}

// The message was certainly waiting until the receive that got it was sent, unless it was on its way to a worker that had left.
void PullRecord::judge_empty_receive(Instant acknowledged_at, Instant asked_at) {
  if (gave_up_at_ + kSecond > acknowledged_at) return;
  for (auto wait = empty_receives_.rbegin(); wait != empty_receives_.rend() && wait->until > acknowledged_at; ++wait) {
    if (wait->from < acknowledged_at || wait->until >= asked_at) continue;
    stage_.fail(fmt::format("PU6: {} responds with 204 at {} ms to a receive that was sent {} us after a publish had its OK",
                            proxy_name(wait->proxy), wait->until.ns / kMillisecond,
                            (wait->from - acknowledged_at) / kMicrosecond));
  }
}

}  // namespace rq::sim::cluster
