#include "core/proxy/node_ids.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"
#include "core/proxy/http_rules.h"
#include "core/pull/response.h"

namespace rq::proxy {

// A Broker that has moved is listed twice until all instances of discovery know that.
std::optional<http::Response> refusal_of_shared_node_id(const Inventory& inventory) {
  const auto first = std::ranges::adjacent_find(inventory.all(), {}, &wire::Producer::node_id);
  if (first == inventory.all().end()) return std::nullopt;
  const wire::Producer& second = *std::next(first);
  const std::string both = fmt::format("{} and {} have the node id {}", join_host_port(first->address, first->http_port),
                                       join_host_port(second.address, second.http_port), first->node_id);
  if (!inventory.sources_agree()) return proxy_error(503, "E_NO_BROKER the instances of discovery disagree: " + both);
  return proxy_error(409, "E_SHARED_NODE_ID " + both + ", so an id could name two messages; give each Broker its own node.id");
}

http::Response broker_is_away(std::uint64_t node_id) {
  return pull::unavailable(fmt::format("the Broker with the node id {} is down, or has left the cluster", node_id));
}

const wire::Producer* broker_of(std::uint64_t node_id, const Inventory& inventory) {
  for (const Inventory::Brokers* list : {&inventory.all(), &inventory.known()})
    if (const auto found = std::ranges::find(*list, node_id, &wire::Producer::node_id); found != list->end()) return &*found;
  return nullptr;
}

}  // namespace rq::proxy
