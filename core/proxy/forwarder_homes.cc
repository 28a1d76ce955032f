// Requests for a Topic that has a home: where they go, and how publishes wait for it without holding up other Topics.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/proxy/forwarder.h"
#include "core/proxy/node_ids.h"
#include "core/proxy/unique_id_rules.h"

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

// --- a cancel or a lookup by unique ID

void Forwarder::forward_by_unique_id(Exchange& exchange, Now now) {
  if (auto refusal = refusal_of_shared_node_id(inventory_)) return respond(exchange, std::move(*refusal));
  exchange.by_unique_id = true;
  exchange.topic = topic_of(exchange.target);
  if (const wire::Producer* home = broker_of(balancer_.homes().of(exchange.topic), inventory_))
    ask_by_unique_id(exchange, *home, now);
  advance_by_unique_id(exchange, now);
}

void Forwarder::ask_by_unique_id(Exchange& exchange, const wire::Producer& broker, Now now) {
  const bool was_asked = std::ranges::contains(exchange.tried, broker.node_id, &wire::Producer::node_id);
  if (was_asked || balancer_.leases(Port::http).of(broker) >= kAttemptsPerBrokerMax) return;
  exchange.results.push_back({join_host_port(broker.address, broker.http_port)});
  start_attempt(exchange, broker, true, now);
}

void Forwarder::advance_by_unique_id(Exchange& exchange, Now now) {
  if (!server_.alive(exchange.id)) return end(exchange);
  const UniqueIdResults asked{exchange.tried, exchange.results};
  if (const std::uint64_t home = asked.home(); home != 0 && home != balancer_.homes().of(exchange.topic))
    balancer_.homes().note(exchange.topic, home, now.mono);
  if (const http::Response* response = asked.decisive()) return respond(exchange, *response);
  if (exchange.calls.empty() && !std::exchange(exchange.asked_all, true))
    for (const wire::Producer& broker : inventory_.known()) ask_by_unique_id(exchange, broker, now);
  if (exchange.calls.empty()) respond(exchange, UniqueIdResults{exchange.tried, exchange.results}.merged());
}

}  // namespace rq::proxy
