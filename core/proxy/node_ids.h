// A message id names its Broker by the node id in it. Cancels and receipts are routed by that.
#pragma once

#include <cstdint>
#include <optional>

#include "core/http/response.h"
#include "core/proxy/brokers/inventory.h"

namespace rq::proxy {

std::optional<http::Response> refusal_of_shared_node_id(const Inventory& inventory);
http::Response broker_is_away(std::uint64_t node_id);
const wire::Producer* broker_of(std::uint64_t node_id, const Inventory& inventory);  // null if it is not listed

}  // namespace rq::proxy
