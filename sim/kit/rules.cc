#include "sim/kit/rules.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "core/base/check.h"

namespace rq::sim {
namespace {

bool g_timing_is_waived = false;

}  // namespace

const Rule* rule_of(std::string_view failure) {
  const auto in_word = [](unsigned char letter) { return std::isalnum(letter) != 0 || letter == '_'; };
  while (!failure.empty()) {
    const std::string_view word(failure.begin(), std::ranges::find_if_not(failure, in_word));
    if (const auto rule = std::ranges::find(rules(), word, &Rule::name); rule != rules().end()) return &*rule;
    failure.remove_prefix(std::min(word.size() + 1, failure.size()));
  }
  return nullptr;
}

bool breaks_timing_rule(std::string_view failure) {
  const Rule* rule = rule_of(failure);
  return rule != nullptr && rule->timing;
}

WaivedTimingRules::WaivedTimingRules() {
  const bool nested = std::exchange(g_timing_is_waived, true);
  RQ_CHECK(!nested);
}

WaivedTimingRules::~WaivedTimingRules() { g_timing_is_waived = false; }

bool is_waived(std::string_view failure) { return g_timing_is_waived && breaks_timing_rule(failure); }

}  // namespace rq::sim
