// Finds the Brokers for --lookup. It asks all the given servers in turn. The most complete list of a discovery says which Brokers
// are missing, and the other lists add those that it does not know.
//
//  I1 Discovery forgets a Broker that stops responding. For each Broker that it misses, the result has one without an address,
//     so that every command reports it. It is named by the address that discovery tries, if discovery says which.
//  I2 A server without GET /v1/brokers, such as nsqlookupd, is asked for /nodes. It cannot tell whether a Broker is missing.
//  I3 A server without /nodes too, such as discovery's port for consumers outside the cluster, is asked for the owners of the
//     Topic. That serves only commands that subscribe, because these Brokers have only an NSQ address.
//  I4 A server that is a Broker stands for itself. The address that it advertises is used only if the same process answers there.
//  I5 The proxy lists one Broker of many, and a loopback address from another machine leads to a stranger. Such a list is
//     refused, except for `consume`, `tail` and `pub`, which may well work with it and get a warning.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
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
    std::string doubt{};       // the warning of I5
  };
  using Result = std::expected<Found, std::string>;

  Lookup(io::Host& host, const Command& command) : command_(command), servers_(command.lookups), http_(host, {}) {}

  void start(Now now);
  void expire(Now now) { http_.expire(now); }
  std::optional<Result> settle(Now now);  // once after each start()
  Instant next_deadline() const { return http_.next_deadline(); }

 private:
  // In the order in which a server is asked. Only a Broker that advertises another address is asked for the ids of I4.
  enum class Step : std::uint8_t { brokers, info, own_id, advertised_id, nodes, owners };
  struct Self {  // a server that is a Broker
    std::string advertised{}, start_id{};
    std::string address{};  // at which it is used; empty until that is known
  };

  void ask(Step step, Now now);
  // These return the server's result, or nothing if they have asked again.
  std::optional<Result> take(const http::CallEvent& event, Now now);
  std::optional<Result> take_info(const kube::Json& info, Now now);
  Result take_advertised_id(std::string_view start_id);
  Result read(const http::CallEvent& event);
  std::string doubt_of(const Found& found, const http::CallEvent& event);
  void add(Result result);
  Result conclude();

  const Command& command_;
  const std::vector<http::Url>& servers_;
  http::Client http_;
  std::size_t asked_ = 0;  // the index of the server
  Step step_ = Step::brokers;
  std::optional<Found> best_, joined_;  // of the servers that know the cluster, and of all
  std::map<std::size_t, Self> selves_;  // by the server's index; kept, so that a Broker's name does not change
  std::vector<Broker> silent_;          // the servers that have failed
  std::string failures_;
};

}  // namespace rq::ctl
