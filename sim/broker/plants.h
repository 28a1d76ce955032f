// The bugs that can be planted to see whether the oracles bite: each with a plan that makes it show, and a bound on the seeds.
#pragma once

#include <cstdint>
#include <vector>

namespace rq::sim {

struct Plant {
  const char* name;
  const char* what;
  const char* plan;         // overrides that make it show
  std::uint64_t seeds_max;  // it is caught within this many seeds from 1
  // A seed that is known to catch it. The tests start there and wrap around, so an outdated one costs only time.
  std::uint64_t likely_seed = 1;

  std::uint64_t seed_of_attempt(std::uint64_t attempt) const { return (likely_seed - 1 + attempt) % seeds_max + 1; }
};
const std::vector<Plant>& plants();

}  // namespace rq::sim
