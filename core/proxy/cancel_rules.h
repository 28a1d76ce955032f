// The stateless rules of a cancel through the proxy. Each id names its Broker, so only those Brokers are asked, each for its own.
//
//  I1 The response is 200 only if every id has a result of its own Broker, or certainly belongs to none.
//  I2 An id whose Broker is down, unlisted, frozen or too old is unresolved. The response is then 503, with every id's result.
//  I3 Nothing is sent while two Brokers share a node id, because an id could then name two messages.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <vector>

#include "core/proxy/brokers/inventory.h"
#include "core/proxy/http_rules.h"
#include "core/wire/cancellation.h"

namespace rq::proxy {

struct CancelPlan {
  struct Part {
    wire::Producer broker;
    std::string target;
  };
  std::vector<std::uint64_t> ids;
  std::vector<wire::CancelResult> results;  // of the ids; those that a Part asks about have none yet
  std::vector<Part> parts;
};

std::expected<CancelPlan, http::Response> plan_cancel(const http::Target& target, const Inventory& inventory);
http::Response merge_cancel(CancelPlan plan, std::span<const BrokerResult> results);  // one for each Part

}  // namespace rq::proxy
