// One seed of a cluster: Brokers, discoveries and proxies, producers that know the proxies and consumers that know the
// discoveries, in one simulated world.
//
//  safety    the plan's faults are on, and Watch looks at everybody
//  liveness  everything heals; within bounded virtual time every acknowledged message has reached every Channel
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace rq::sim::cluster {

struct Options {
  std::set<std::string> plants;  // bugs switched on, see plants.h
  std::string overrides;         // of the drawn plan, "key=value ..."
  bool trace = false;
  bool plain = false;  // start from the default plan instead of drawing one
};

// What a seed measured, by name. Over several seeds, counts add up and peaks keep their maximum.
struct Figures {
  std::map<std::string, std::int64_t> counts, peaks;
};

struct Result {
  std::string failure;  // empty: no finding
  std::string plan;
  std::uint64_t trace_hash = 0, events = 0;
  std::int64_t virtual_ns = 0;
  std::uint64_t sends = 0, acknowledgements = 0, deliveries = 0;
  std::uint64_t kills = 0, power_losses = 0;
  Figures figures{};
};

Result run_seed(std::uint64_t seed, const Options& options = {});

}  // namespace rq::sim::cluster
