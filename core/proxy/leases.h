// Counts what runs at each Broker, such as connections. A Broker keeps its count while Broker lists come and go.
#pragma once

#include <cstdint>
#include <map>

#include "core/base/check.h"
#include "core/wire/producers.h"

namespace rq::proxy {

class Leases {
 public:
  void take(const wire::Producer& broker) { ++active_[broker]; }
  void give(const wire::Producer& broker) {
    const auto at = active_.find(broker);
    RQ_CHECK(at != active_.end());
    if (--at->second == 0) active_.erase(at);
  }
  std::uint32_t of(const wire::Producer& broker) const {
    const auto at = active_.find(broker);
    return at == active_.end() ? 0 : at->second;
  }
  std::uint32_t of_node(std::uint64_t node_id) const {  // at all its addresses
    std::uint32_t sum = 0;
    for (const auto& [broker, count] : active_) sum += broker.node_id == node_id ? count : 0;
    return sum;
  }

 private:
  std::map<wire::Producer, std::uint32_t, decltype(&wire::precedes)> active_{&wire::precedes};
};

}  // namespace rq::proxy
