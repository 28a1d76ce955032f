#include "core/proxy/retry.h"

namespace rq::proxy {

bool Setbacks::add(Setback setback, std::uint64_t node_id) {
  last_ = setback;
  met_full_topic_ |= setback == Setback::topic_full;
  redirected_ |= setback == Setback::not_home;
  if (setback >= Setback::refused) {
    lasting_ = true;
    refused_by_ = node_id;
    return true;
  }
  // Only the home's own refusal is a reason not to wait for it.
  if (setback == Setback::not_home && node_id != refused_by_) lasting_ = false;
  return !lasting_;
}

Retry decide_retry(const RetryFacts& facts) {
  const Setback last = facts.setbacks.last();
  if (last == Setback::unanswered) return Retry::ambiguous;
  if (facts.caller_left) return Retry::drop;
  if (!facts.can_send || (last == Setback::cut_off && !facts.resends_partial)) return Retry::refuse;
  if (last == Setback::fenced) return Retry::refuse;  // Every Broker has the fence.
  // An NSQ connection moves as a whole and gets its responses in order, so one publish must not hold up the others.
  const bool shares_connection = facts.port == Port::tcp;
  if (shares_connection && last == Setback::too_many_delays) return Retry::refuse;
  if (facts.has_broker) return Retry::next_broker;
  if (facts.setbacks.lasting() || (shares_connection && facts.needs_home)) return Retry::refuse;
  // Discovery lags a few seconds behind the Brokers. In a rollout it can still lack the one that has just returned when the next
  // one starts to drain.
  return facts.has_time ? Retry::next_round : Retry::time_out;
}

}  // namespace rq::proxy
