// A plan of a simulation is a struct of integers with a table of their names (`name`, `value`). Written it is "key=value ...",
// which is all that a replay needs.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace rq::sim {

// Only what differs from the defaults.
template <class Plan, class Key>
std::string plan_text(const Plan& plan, std::span<const Key> keys) {
  const Plan plain;
  std::string out;
  for (const Key& key : keys) {
    if (plan.*key.value == plain.*key.value) continue;
    if (!out.empty()) out += ' ';
    out += std::string(key.name) + "=" + std::to_string(plan.*key.value);
  }
  return out;
}

// False: `error` says which pair is none, and the pairs before it are applied.
template <class Plan, class Key>
bool apply_plan(Plan& plan, std::span<const Key> keys, std::string_view pairs, std::string& error) {
  while (!pairs.empty()) {
    const std::size_t end = std::min(pairs.find_first_of(" \n\t"), pairs.size());
    const std::string_view pair = pairs.substr(0, end);
    pairs.remove_prefix(std::min(end + 1, pairs.size()));
    if (pair.empty()) continue;
    const std::size_t equals = pair.find('=');
    const std::string_view name = pair.substr(0, equals);
    const auto key = std::find_if(keys.begin(), keys.end(), [&](const Key& each) { return name == each.name; });
    std::int64_t value = -1;
    bool number = false;
    if (equals != std::string_view::npos) {
      const auto [stop, code] = std::from_chars(pair.data() + equals + 1, pair.data() + pair.size(), value);
      number = code == std::errc() && stop == pair.data() + pair.size() && value >= 0;
    }
    if (key == keys.end() || !number) {
      error = "not a key of the plan with a number: " + std::string(pair);
      return false;
    }
    plan.*key->value = value;
  }
  return true;
}

// The base of a plan that has `static std::span<const Key> keys()`.
template <class Plan>
struct WrittenPlan {
  struct Key {
    const char* name;
    std::int64_t Plan::*value;
  };
  std::string text() const { return plan_text(static_cast<const Plan&>(*this), Plan::keys()); }
  bool apply(std::string_view pairs, std::string& error) {
    return apply_plan(static_cast<Plan&>(*this), Plan::keys(), pairs, error);
  }
};

}  // namespace rq::sim
