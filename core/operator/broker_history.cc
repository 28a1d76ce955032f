#include "core/operator/broker_history.h"

#include <utility>

namespace rq::op {

void BrokerHistory::recall(const std::vector<Pod>& brokers, std::map<std::string, Answer>& answers, Instant now) {
  std::map<std::string, Entry> before = std::exchange(by_uid_, {});
  for (const Pod& pod : brokers) {
    Entry& entry = by_uid_[pod.uid] = before[pod.uid];
    const auto at = answers.find(pod.name);
    if (at == answers.end() || !at->second.drain) continue;
    Answer& answer = at->second;
    if (answer.drain->draining) {
      const bool frozen = answer.drain->frozen.value_or(entry.frozen);
      if (!entry.draining_since || frozen != entry.frozen) entry.draining_since = now;
      entry.frozen = frozen;
      answer.draining_ns = now - *entry.draining_since;
    } else {
      entry.draining_since.reset();
      entry.ailing = !pod.ready && answer.health && (answer.health->lasts || pod.sidecar_stuck);
    }
    answer.ailing = entry.ailing;
  }
}

void BrokerHistory::note(const Pod& pod, const Command& obeyed, Instant now) {
  Entry& entry = by_uid_[pod.uid];
  entry.draining_since = obeyed.drain ? std::optional(now) : std::nullopt;
  entry.frozen = obeyed.freeze;
}

}  // namespace rq::op
