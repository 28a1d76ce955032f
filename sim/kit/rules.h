// The rules of all simulations. The build reads them from the comments that state them, and fails if two share a name.
//
// A timing rule only bounds lateness, a minimum rate, or availability during faults. Every other rule is a safety rule, including
// anything too early or too often, and work that never ends after the faults have healed.
#pragma once

#include <span>
#include <string_view>

namespace rq::sim {

struct Rule {
  std::string_view name, sentence, place;
  bool timing;
};

std::span<const Rule> rules();

// A failure names its rule in one of its words. Null if it names none.
const Rule* rule_of(std::string_view failure);
bool breaks_timing_rule(std::string_view failure);

// While an object of this class exists, timing rules fail no seed, so the seed runs to its end and gets all its safety checks.
class WaivedTimingRules {
 public:
  WaivedTimingRules();
  ~WaivedTimingRules();
  WaivedTimingRules(const WaivedTimingRules&) = delete;
};

// A simulation that has timing rules must ignore a failure for which this is true.
bool is_waived(std::string_view failure);

}  // namespace rq::sim
