#include "core/proxy/broker_pool.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::proxy {

bool BrokerPool::update(const std::vector<wire::Producer>& publishers, const std::vector<wire::Producer>& named) {
  if (publishers == brokers_ && named == named_) return false;
  named_ = named;
  brokers_ = publishers;
  return true;
}

bool BrokerPool::has_left(const wire::Producer& broker) const {
  return !brokers_.empty() && std::find(named_.begin(), named_.end(), broker) == named_.end();
}

std::optional<wire::Producer> BrokerPool::lease(std::span<const wire::Producer> excluded, Pick pick, Instant now) {
  std::vector<wire::Producer> candidates = backoff_.candidates(brokers_, excluded, now);
  if (candidates.empty() || (pick != Pick::any && !backoff_.promising(candidates.front(), now))) return std::nullopt;
  if (pick == Pick::healthy && health_.avoids(candidates.front())) return std::nullopt;
  return candidates[leases_.take(candidates)];
}

std::vector<wire::Producer> BrokerPool::at_least_as_busy_as(const wire::Producer& broker) const {
  const auto load = [this](const wire::Producer& one) {
    RQ_VERIFY(leaving_.of(one) <= leases_.of(one));
    return leases_.of(one) - leaving_.of(one);
  };
  std::vector<wire::Producer> busy = brokers_;
  std::erase_if(busy, [&](const wire::Producer& other) { return load(other) < load(broker); });
  return busy;
}

// A Broker can reject one Topic and accept another. A running pause therefore stays, or each rejection would start a new one.
void BrokerPool::succeed(const wire::Producer& broker, Instant now) {
  if (!backoff_.avoided(broker, now)) backoff_.succeed(broker);
}

}  // namespace rq::proxy
