// What every simulation takes for one seed, and what it returns.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace rq::sim {

struct RunOptions {
  std::set<std::string> plants;  // the planted bugs that are switched on
  std::string overrides;         // of the plan, "key=value ..."
  bool trace = false;
  bool plain = false;             // start from the default plan instead of drawing one
  bool keep_directories = false;  // fills RunResult::directories
};

// What a seed measured, by name. Over several seeds, counts add up and peaks keep their maximum.
struct Figures {
  std::map<std::string, std::int64_t> counts, peaks;
};

struct RunResult {
  std::string failure;  // empty: no finding
  std::string plan;     // As the overrides of a plain run, it repeats this run.
  std::uint64_t trace_hash = 0, events = 0;
  std::int64_t virtual_ns = 0;
  std::uint64_t sends = 0, acknowledgements = 0, deliveries = 0;
  std::uint64_t kills = 0, power_losses = 0;
  Figures figures{};
  std::string report{};  // the oracle's details, in whole lines
  // The Broker's files, by path, as a SIGKILL leaves them: at the end of "safety", and at the "end".
  std::map<std::string, std::map<std::string, std::string>> directories{};
};

}  // namespace rq::sim
