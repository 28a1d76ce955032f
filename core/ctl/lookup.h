// Finds the Brokers for --lookup. It asks the given servers in turn, until one lists as many Brokers as it expects.
//
//  I1 Discovery forgets a Broker that stops responding. For each Broker that it misses, the result has one without an address,
//     so that every command reports it. It is named by the address that discovery tries, if discovery says which.
//  I2 A server without GET /v1/brokers, such as nsqlookupd, is asked for /nodes. It cannot tell whether a Broker is missing.
#pragma once

#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "core/ctl/brokers.h"
#include "core/http/client.h"

namespace rq::ctl {

class Lookup {
 public:
  struct Found {
    std::vector<Broker> brokers;
    std::size_t missing = 0;  // of them
    bool counted = false;     // the server knows how many Brokers there should be
  };
  using Result = tl::expected<Found, std::string>;

  Lookup(io::Host& host, const std::vector<http::Url>& servers) : servers_(servers), http_(host, {}) {}

  void start(Now now);
  void expire(Now now) { http_.expire(now); }
  std::optional<Result> settle(Now now);  // once after each start()
  Instant next_deadline() const { return http_.next_deadline(); }

 private:
  void ask(bool nodes, Now now);
  Result read(const http::CallEvent& event);

  const std::vector<http::Url>& servers_;
  http::Client http_;
  std::size_t asked_ = 0;  // the index of the server
  bool nodes_ = false;     // it is asked for /nodes
  std::optional<Found> best_;
  std::string failures_;
};

}  // namespace rq::ctl
