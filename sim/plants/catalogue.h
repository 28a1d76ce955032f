// What rustqueue-sim needs of the catalogue of planted bugs (README.md). The build generates the definition.
#pragma once

#include <cstdint>
#include <span>

namespace rq::sim {

// A bug, and one simulation that must catch it.
struct Plant {
  const char* name;
  const char* what;
  const char* simulation;
  const char* plan;         // These overrides make it show.
  std::uint64_t seeds_max;  // It is caught within this many seeds from 1.
};

std::span<const Plant> catalogue();

}  // namespace rq::sim
