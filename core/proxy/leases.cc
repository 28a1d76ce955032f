#include "core/proxy/leases.h"

#include "core/base/check.h"

namespace rq::proxy {

std::uint32_t Leases::of(const wire::Producer& broker) const {
  const auto at = active_.find(broker);
  return at == active_.end() ? 0 : at->second;
}

std::uint32_t Leases::of_node(std::uint64_t node_id) const {
  std::uint32_t sum = 0;
  for (const auto& [broker, count] : active_) sum += broker.node_id == node_id ? count : 0;
  return sum;
}

std::size_t Leases::take(const std::vector<wire::Producer>& brokers) {
  RQ_CHECK(!brokers.empty());
  std::uint32_t fewest = UINT32_MAX;
  std::vector<std::size_t> equals;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    const std::uint32_t active = of(brokers[i]);
    if (active < fewest) {
      fewest = active;
      equals.clear();
    }
    if (active == fewest) equals.push_back(i);
  }
  const std::size_t chosen = equals[turn_++ % equals.size()];
  ++active_[brokers[chosen]];
  return chosen;
}

void Leases::give(const wire::Producer& broker) {
  const auto at = active_.find(broker);
  RQ_CHECK(at != active_.end() && at->second > 0);
  if (--at->second == 0) active_.erase(at);
}

}  // namespace rq::proxy
