// Finds the Brokers for --lookup. It asks the given servers in turn, until one lists as many Brokers as it expects.
//
//  I1 Discovery forgets a Broker that stops responding. For each Broker that it misses, the result has one without an address,
//     so that every command reports it. It is named by the address that discovery tries, if discovery says which.
//  I2 A server without GET /v1/brokers, such as nsqlookupd, is asked for /nodes. It cannot tell whether a Broker is missing.
//  I3 A server without /nodes too, such as discovery's port for consumers outside the cluster, is asked for the owners of the
//     Topic. That serves only commands that subscribe, because these Brokers have only an NSQ address.
#pragma once

#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "core/ctl/common/brokers.h"
#include "core/http/client.h"

namespace rq::ctl {

class Lookup {
 public:
  struct Found {
    std::vector<Broker> brokers{};
    std::size_t missing = 0;   // of them
    bool counted = false;      // the server knows how many Brokers there should be
    bool owners_only = false;  // of the Topic, which may have none yet
  };
  using Result = tl::expected<Found, std::string>;

  Lookup(io::Host& host, const Command& command) : command_(command), servers_(command.lookups), http_(host, {}) {}

  void start(Now now);
  void expire(Now now) { http_.expire(now); }
  std::optional<Result> settle(Now now);  // once after each start()
  Instant next_deadline() const { return http_.next_deadline(); }

 private:
  enum class List : std::uint8_t { brokers, nodes, owners };  // in the order in which a server is asked

  void ask(List list, Now now);
  Result read(const http::CallEvent& event);

  const Command& command_;
  const std::vector<http::Url>& servers_;
  http::Client http_;
  std::size_t asked_ = 0;  // the index of the server
  List list_ = List::brokers;
  std::optional<Found> best_;
  std::string failures_;
};

}  // namespace rq::ctl
