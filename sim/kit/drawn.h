// The settings that the seed in progress has given to the product, and the states that it has seen it report. The stage `sim`
// holds them against the product's own tables (sim/table/coverage.h).
#pragma once

#include <set>
#include <string>

namespace rq::sim {

inline std::set<std::string>& drawn_settings() {
  static std::set<std::string> names;
  return names;
}

}  // namespace rq::sim
