// What all clients of one run share.
#pragma once

#include <string>

#include "io/sim/world.h"
#include "sim/cluster/account.h"
#include "sim/cluster/plan.h"
#include "sim/cluster/producer_errors.h"

namespace rq::sim::cluster {

struct Stage {
  Stage(World& w, const Plan& p) : world(w), plan(p) {}
  World& world;
  const Plan& plan;
  Account account;
  ProducerErrors errors;
  bool calm = false;             // everything has healed
  bool publish = true;           // producers may begin something new
  std::string proxy, discovery;  // host names of all proxies and all discoveries; empty: each has its own
  std::int64_t hold_ns = 0;      // how long a consumer has a message before it finishes it, at most
  std::string failure;           // the first finding
  void fail(std::string what) {
    if (failure.empty()) failure = std::move(what);
  }
};

inline std::string topic_name(std::uint64_t number) { return "topic" + std::to_string(number); }
inline std::string fenced_topic() { return "fenced"; }
inline std::string channel_name(std::uint64_t number) { return "channel" + std::to_string(number); }
// Names in the network of the cluster.
inline std::string broker_name(std::uint64_t number) { return "broker-" + std::to_string(number); }
inline std::string discovery_name(std::uint64_t number) { return "discovery-" + std::to_string(number); }
inline std::string gateways_name() { return "kodo-publish"; }
inline std::string proxy_name(std::uint64_t number) { return "proxy-" + std::to_string(number); }

}  // namespace rq::sim::cluster
