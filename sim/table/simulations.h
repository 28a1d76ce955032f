// The table of all simulations. `rustqueue-sim` takes its flags from it, and the scripts read it through `rustqueue-sim --list`.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/kit/run.h"

namespace rq::sim {

// A world with its workload and its oracles. Several simulations can share one.
struct Runner {
  std::string_view name;  // that of the simulation that fixes no key of the plan
  std::string_view flag;  // It selects the runner. The default runner has none.
  std::string_view help;
  RunResult (*run)(std::uint64_t seed, const RunOptions& options);
  std::string (*plan_defect)(std::string_view pairs);  // empty: the pairs are valid
  // The pairs that turn the plan `from` into the plan `to`. Both are valid, and written over the default plan.
  std::string (*plan_changes)(std::string_view from, std::string_view to);
  std::string_view counts = "{} publishes, {} acknowledged, {} deliveries";  // RunResult's sends, acknowledgements and deliveries
  bool keeps_directories = false;
};

struct Simulation {
  std::string_view name;
  const Runner& runner;
  std::string_view plan;  // empty, or the one "key=value" that it fixes; the scripts split arguments() at spaces
  int share;              // of the time of scripts/sim, scripts/mutate and a search
  int sample_seeds;       // So many seeds from 1 on hit its probes.

  std::string arguments() const;  // They make rustqueue-sim run this simulation.
};

std::span<const Simulation> simulations();  // The first one is the default.

}  // namespace rq::sim
