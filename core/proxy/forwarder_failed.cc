// Which Brokers get an application's request about dead letters. failed_rules.h makes the response out of theirs.
#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/proxy/failed_rules.h"
#include "core/proxy/forwarder.h"
#include "core/proxy/node_ids.h"

namespace rq::proxy {

void Forwarder::forward_failed(Exchange& exchange, Now now) {
  if (auto refusal = refusal_of_shared_node_id(inventory_)) return respond(exchange, std::move(*refusal));
  const std::optional<std::uint64_t> node_id = node_named_by(exchange.target);
  Inventory::Brokers brokers = inventory_.all();
  if (node_id) {
    const wire::Producer* broker = broker_of(*node_id, inventory_);
    if (broker == nullptr)
      return inventory_.rules_out(*node_id) ? forward_for_refusal(exchange, now) : respond(exchange, broker_is_away(*node_id));
    brokers = {*broker};
  } else if (exchange.route == HttpRoute::failed_change) {
    return forward_for_refusal(exchange, now);
  }
  if (brokers.empty()) return refuse(exchange, 503, "E_NO_BROKER discovery lists no broker");

  // A Broker that hangs uses up its connections, and must not keep the others' dead letters from being listed.
  std::vector<BrokerResult> not_asked;
  for (const wire::Producer& broker : brokers) {
    BrokerResult result{join_host_port(broker.address, broker.http_port)};
    if (balancer_.leases(Port::http).of(broker) >= kAttemptsPerBrokerMax) {
      result.failure = "all connections to it are busy";
      not_asked.push_back(std::move(result));
      continue;
    }
    exchange.results.push_back(std::move(result));
    start_attempt(exchange, broker, true, now);
  }
  if (exchange.calls.empty()) return refuse(exchange, 429, "E_THROTTLED all connections to a broker are busy");
  if (const std::uint64_t missing = inventory_.missing(); !node_id && missing > 0)
    not_asked.push_back(
        {.broker = fmt::format("{} of {} brokers", missing, brokers.size() + missing), .failure = "not listed by discovery"});
  if (!node_id && inventory_.stale())
    not_asked.push_back({.broker = "other brokers", .failure = "no discovery confirms that the list is complete"});
  exchange.results.insert(exchange.results.end(), not_asked.begin(), not_asked.end());
}

}  // namespace rq::proxy
