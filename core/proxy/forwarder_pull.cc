// The forwarder's part in the requests about single jobs. Receives takes the receives over, and a receipt or a find goes to the
// Broker that it names.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/proxy/forwarder.h"
#include "core/proxy/node_ids.h"
#include "core/pull/response.h"
#include "core/wire/cancellation.h"
#include "core/wire/whereabouts.h"

namespace rq::proxy {

void Forwarder::take_lists() {
  Receives::Brokers brokers{.whole = !inventory_.stale() && inventory_.missing() == 0 && inventory_.stalled().empty(),
                            .refusal = refusal_of_shared_node_id(inventory_)};
  if (brokers.refusal) put_error_in_json(*brokers.refusal);
  for (const wire::Producer& broker : inventory_.known())
    if (!std::ranges::binary_search(inventory_.stalled(), broker, wire::precedes))
      brokers.addresses.push_back(join_host_port(broker.address, broker.http_port));
  std::ranges::sort(brokers.addresses);
  receives_.set_brokers(std::move(brokers));
}

void Forwarder::forward_pull(Exchange& exchange, Now now) {
  auto request = pull::parse(*pull::verb_of(exchange.target.path), exchange.target.query, text_of(exchange.body.bytes()));
  if (!request) return forward_for_refusal(exchange, now);
  if (exchange.route == HttpRoute::receive) {
    receives_.add(exchange.id, std::move(*request), now);
    return end(exchange);
  }
  if (auto refusal = refusal_of_shared_node_id(inventory_)) return respond(exchange, std::move(*refusal));
  exchange.listed_receipts = request->lists_receipts ? request->receipts.size() : 0;
  const std::uint64_t node_id = request->receipts.front().node_id();
  if (const wire::Producer* broker = broker_of(node_id, inventory_)) return start_attempt(exchange, *broker, true, now);
  // Discovery drops a Broker as soon as it begins to stop, and lists it only a moment after it is back.
  if (const wire::Producer* broker = inventory_.lost_since(node_id, now.mono + -kLostBrokerNs)) {
    RQ_SOMETIMES(true, "proxy.pull: a receipt goes to a Broker that discovery has dropped");
    exchange.at_lost_broker = true;
    return start_attempt(exchange, *broker, true, now);
  }
  if (inventory_.rules_out(node_id)) return forward_for_refusal(exchange, now);
  respond(exchange, broker_is_away(node_id));
}

// Only a Broker knows whether the switch or a credential is missing, and those errors come first.
void Forwarder::forward_for_refusal(Exchange& exchange, Now now) {
  exchange.route = HttpRoute::any_broker;
  dispatch_or_wait(exchange, now);
}

void Forwarder::on_receipt_response(Exchange& exchange, http::Response response) {
  // Another Broker at that address would call every receipt stale, and the worker would give up a lease that is still good.
  if (exchange.at_lost_broker) {
    const bool accepted = response.status == 200 && (exchange.listed_receipts == 0 || pull::successes_in(response.body) > 0);
    if (!accepted) return respond(exchange, broker_is_away(exchange.tried.front().node_id));
  }
  respond(exchange, std::move(response));
}

// Any Broker can refuse a bad id, or say that an id is not its own. The second is the whole truth only if no Broker is missing.
void Forwarder::forward_find(Exchange& exchange, Now now) {
  const auto query = http::Query::parse(exchange.target.query);
  const std::string* text = query ? query->find("id") : nullptr;
  const std::optional<std::uint64_t> id = text != nullptr ? parse_hex16(*text) : std::nullopt;
  if (!id) return forward_for_refusal(exchange, now);
  if (auto refusal = refusal_of_shared_node_id(inventory_)) return respond(exchange, std::move(*refusal));
  const std::uint64_t node_id = wire::node_of(*id);
  const wire::Producer* broker = broker_of(node_id, inventory_);
  if (broker == nullptr)
    return inventory_.rules_out(node_id) ? forward_for_refusal(exchange, now) : respond(exchange, broker_is_away(node_id));
  if (balancer_.leases(Port::http).of(*broker) >= kAttemptsPerBrokerMax)
    return refuse(exchange, 429, "E_THROTTLED all connections to a broker are busy");
  start_attempt(exchange, *broker, true, now);
}

// The address may be another server's by now, and that has never heard of the job.
void Forwarder::on_find_response(Exchange& exchange, http::Response response) {
  bool is_from_another = false;
  if (response.status == 404) {
    const std::string code = wire::read_cancellation(response.body).value_or(wire::Cancellation{}).message;
    is_from_another = code != "TOPIC_NOT_FOUND" && code != "CHANNEL_NOT_FOUND";
  }
  if (response.status == 200) {
    const std::optional<wire::Whereabouts> message = wire::read_whereabouts(response.body);
    is_from_another = !message || message->status == "elsewhere";
  }
  respond(exchange, is_from_another ? broker_is_away(exchange.tried.front().node_id) : std::move(response));
}

}  // namespace rq::proxy
