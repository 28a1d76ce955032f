// The Broker that a scale-down is emptying. One delayed message can keep it for weeks, so nothing else waits for it.
//
//  I1 Its drain holds while another Broker serves, because every publish that it took could start the wait again.
//  I2 A rollout and a maintenance go on beside it, and the disruption budget counts the others.
//  I3 Once it is empty, its removal waits for a replacement that has begun, and for no other part of a rollout.
//  I4 I2 also holds while it has no Node, unless its Pod could take the Node of a Broker that is being replaced.
//  I5 A rollout replaces it last, and only if it gets a Node back and starts drained.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {

struct Leaver {
  enum class State : std::uint8_t {
    none,      // No removal has begun, or it is no longer wanted.
    serving,   // It is not kept drained, for example because publishes have no other place to go.
    drained,   // It is to take no publishes.
    stranded,  // Likewise, and it has no Node and would not get another Broker's.
  };
  State state = State::none;
  std::string name{};
  const Pod* pod = nullptr;  // null: it has none at the moment
  bool removable = false;    // It is empty, and no other Broker is in the middle of its replacement.
  std::string way_back{};    // for people: how to call the scale-down off

  // Its name in these states, and empty in the others.
  std::string_view kept_drained() const { return state >= State::drained ? name : std::string_view(); }
  std::string_view stranded() const { return state == State::stranded ? name : std::string_view(); }
};

// What the pass has found and chosen so far.
struct ScaleDownFacts {
  std::int64_t current = 0, desired = 0;  // Brokers
  bool held = false;                      // The Kodo cutover lets no Broker be disrupted.
  bool chosen = false, drains = false;    // The scale-down is the pass's operation, and the pass begins a drain.
};
Leaver leaver_of(const Observation& seen, const Spec& spec, const Placement& placement, const ScaleDownFacts& facts);

std::string_view requested_maintenance(const Spec& spec);  // its Broker; empty: none
// The command that drains it again, if a restart has ended its drain.
std::optional<Step> renewed_drain(const Observation& seen, const Leaver& leaver);
// Why a rollout has to leave its Pod behind (I5); empty: it need not.
std::string why_spared(const Placement& placement, const RolloutRules& rules, const Pod& pod);
// The spec requires credentials, and this Broker runs with a configuration that is not known to.
bool may_be_open(const Observation& seen, const Blueprint& blueprint, const Pod& pod);
// If the Brokers' ConfigMap tells another one than `leaving` to start drained, this ends that.
std::vector<Step> end_drained_starts(const Observation& seen, std::string_view leaving);
// `alone`: the other Brokers are ready and up to date.
std::optional<Condition> scaling_down(const Observation& seen, const Leaver& leaver, bool alone);

}  // namespace rq::op
