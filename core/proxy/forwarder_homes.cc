// Publishes to a Topic that has a home: where they go, and how they wait for it without holding up other Topics.
#include <fmt/format.h>

#include <utility>

#include "core/base/probe.h"
#include "core/proxy/forwarder.h"

namespace rq::proxy {

// The home is tried whatever its state, because no other Broker would do.
std::optional<Balancer::Choice> Forwarder::choose_for_home(const Exchange& exchange, std::uint64_t home, Instant now) {
  using Need = Balancer::Need;
  Homes& homes = balancer_.homes();
  const auto another = [&](Need need, std::span<const wire::Producer> excluded) {
    const std::optional<Balancer::Choice> other = balancer_.choose(Port::http, {need, excluded}, now);
    return other && other->load < kAttemptsPerBrokerMax ? other : std::nullopt;
  };
  const std::optional<Balancer::Choice> at_home = balancer_.choose(Port::http, {.excluded = exchange.tried, .home = home}, now);
  if (!at_home) return homes.take_request(exchange.topic, now) ? another(Need::responsive, exchange.tried) : std::nullopt;
  if (!exchange.tried.empty() || at_home->load >= kAttemptsPerBrokerMax || !homes.take_recheck(exchange.topic)) return at_home;
  const std::optional<Balancer::Choice> other = another(Need::healthy, std::span(&at_home->broker, 1));
  return other ? other : at_home;
}

http::Response Forwarder::home_is_away(std::uint64_t home) {
  RQ_SOMETIMES(true, "proxy.home: an HTTP publish gives up on it");
  return proxy_error(503, fmt::format("E_NO_BROKER topic's home is Broker {}, which takes no publishes now", home));
}

void Forwarder::wait_for_home(Exchange& exchange, std::uint64_t home) {
  stop_waiting(exchange);
  exchange.waits_for_home = home;
  home_queues_[home].emplace(exchange.began, exchange.id);
}

// Only the front of each queue is looked at, so a home that hangs costs a turn next to nothing.
void Forwarder::dispatch_home_queues(Instant began_before, Now now) {
  for (auto& [home, queue] : home_queues_) {
    while (!queue.empty() && queue.begin()->first < began_before) {
      Exchange& exchange = *find(queue.begin()->second);
      dispatch(exchange, now);
      if (exchange.waits_for_home != home) continue;
      if (now.mono < exchange.began + kQueueNs) break;
      refuse(exchange, 429, fmt::format("E_THROTTLED all connections to Broker {}, the topic's home, are busy", home));
    }
  }
  std::erase_if(home_queues_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace rq::proxy
