// Reads /info of the Brokers that the balancer wants checked, and reports what came of it.
//
//  I1 Any response shows that the Broker is reachable, also the refusal of one that is at its connection limit.
#pragma once

#include <map>

#include "core/http/client.h"
#include "core/proxy/balancer.h"

namespace rq::proxy {

class Checks {
 public:
  Checks(io::Host& host, const Inventory& inventory, Balancer& balancer)
      : inventory_(inventory), balancer_(balancer), client_(host, {}) {}

  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_.next_deadline(); }

 private:
  void conclude(const wire::Producer& broker, const http::CallEvent& event, Now now);

  const Inventory& inventory_;
  Balancer& balancer_;
  http::Client client_;
  std::map<http::CallId, wire::Producer> running_;
};

}  // namespace rq::proxy
