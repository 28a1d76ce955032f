// How a test shows that its seeds catch a planted bug.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace rq {

// `run` returns the finding of one seed, or an empty string. Some finding must contain `expected`.
template <class Run>
testing::AssertionResult some_seed_finds(std::string_view expected, std::uint64_t seeds_max, Run run) {
  std::string other;
  for (std::uint64_t seed = 1; seed <= seeds_max; ++seed) {
    const std::string finding = run(seed);
    if (finding.find(expected) != std::string::npos) return testing::AssertionSuccess();
    if (other.empty()) other = finding;
  }
  return testing::AssertionFailure() << "no seed finds \"" << expected << "\"; the first finding is \"" << other << "\"";
}

}  // namespace rq
