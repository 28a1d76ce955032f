// The Brokers that TCP sessions may publish to: the current list, each Broker's connections, and its recent failures.
//
//  I1 A Broker has left only when no discovery instance names it and another Broker is listed. With an empty list a session has
//     nowhere to go, so it stays.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/proxy/backoff.h"
#include "core/proxy/leases.h"

namespace rq::proxy {

class BrokerPool {
 public:
  // What will do if no better Broker remains.
  enum class Pick : std::uint8_t {
    any,
    promising,  // a slow one, but none that has just failed or may hang
    healthy,    // none that is avoided for any reason
  };

  BrokerPool(io::Host& host, const Health& health) : health_(health), backoff_(host, health, "tcp") {}

  // `named` also has the Brokers on which the discovery instances disagree. True: one of the lists changed.
  bool update(const std::vector<wire::Producer>& publishers, const std::vector<wire::Producer>& named);
  bool has_left(const wire::Producer& broker) const;

  // Leases the least used Broker outside `excluded`. release() ends the lease.
  std::optional<wire::Producer> lease(std::span<const wire::Producer> excluded, Pick pick, Instant now);
  void lease(const wire::Producer& broker) { leases_.take({broker}); }
  void release(const wire::Producer& broker) { leases_.give(broker); }
  std::uint32_t connections_to(std::uint64_t node_id) const { return leases_.of_node(node_id); }

  // A connection that moves has two leases for a while. For the balance it counts only at the Broker that it goes to.
  void begin_leaving(const wire::Producer& broker) { leaving_.take({broker}); }
  void end_leaving(const wire::Producer& broker) { leaving_.give(broker); }
  std::vector<wire::Producer> at_least_as_busy_as(const wire::Producer& broker) const;  // includes `broker` if it is listed

  void fail(const wire::Producer& broker, std::string_view cause, Instant now) { backoff_.fail(broker, cause, now); }
  void succeed(const wire::Producer& broker, Instant now);
  std::uint64_t failures() const { return backoff_.failures(); }
  const Backoff& backoff() const { return backoff_; }

 private:
  const Health& health_;
  std::vector<wire::Producer> brokers_, named_;
  Leases leases_, leaving_;
  Backoff backoff_;
};

}  // namespace rq::proxy
