// Chooses the Broker with the fewest connections. Ties go round-robin, so that short connections reach all Brokers.
//
//  I1 A Broker keeps its count while Broker lists come and go, as long as it has a connection.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "core/wire/producers.h"

namespace rq::proxy {

class Leases {
 public:
  // Returns an index into `brokers`, which is not empty. give() ends the lease.
  std::size_t take(const std::vector<wire::Producer>& brokers);
  void give(const wire::Producer& broker);
  std::uint32_t of(const wire::Producer& broker) const;
  std::uint32_t of_node(std::uint64_t node_id) const;  // at all its addresses

 private:
  struct ByIdentity {
    bool operator()(const wire::Producer& a, const wire::Producer& b) const {
      return std::tie(a.node_id, a.address, a.tcp_port) < std::tie(b.node_id, b.address, b.tcp_port);
    }
  };
  std::map<wire::Producer, std::uint32_t, ByIdentity> active_;
  std::uint64_t turn_ = 0;
};

}  // namespace rq::proxy
