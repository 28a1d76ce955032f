// Which Broker is next to be replaced, scaled away or maintained, and whether it may be touched.
//
//  I1 A Broker that serves is taken out of service only while every other one of the set is ready, or to give its Node to one
//     that has none.
//  I2 At most one is out of service on purpose. choose_*() names it; whoever else is gets back into service.
//  I3 A Broker that a scale-down is emptying counts as gone for I1 and I2, because its backlog may take weeks.
//  I4 No other Broker takes the publishes of a home, so it is never emptied, and its replacement is as short as it can be.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/declared/declarations.h"
#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/report.h"
#include "core/operator/pass/placement.h"

namespace rq::op {

// Proxies learn of a drain by polling. A Broker goes no sooner than this after its drain began, so that they have moved on.
inline constexpr std::int64_t kDrainNoticeNs = 5 * kSecond;
// Programs compare status.message with this sentence.
inline constexpr std::string_view kLoneBrokerMessage = "rolling replacement needs at least two brokers";

enum class Outcome : std::uint8_t { waiting, draining, replacing, blocked, paused, awaits_approval, completed };
OperationPhase phase_of(Outcome outcome);

struct Choice {
  Outcome outcome = Outcome::waiting;
  std::string message{};
  const Pod* target = nullptr;  // the one that is, or is to be, out of service
  bool drain = false;           // tell it to be
  bool act = false;             // it is ready for what follows: its deletion, or one Broker less
  std::int64_t wait_ns = 0;     // until time alone changes this choice; 0: it does not
  std::string interrupts{};     // in-flight messages that are redelivered because the wait for them is over
  bool lone = false;            // it is blocked because there is only one Broker
};

struct RolloutRules {
  std::string revision, inputs;
  std::int64_t brokers = 0;  // that the StatefulSet has
  // Pods that have to restart although their revision is right.
  std::set<std::string> resized{}, misconfigured{};
  bool discovery_lacks_token = false, discovery_lacks_secret = false;
  bool paused = false, needs_approval = false, approved = false, restarts_lone = false;
  std::int64_t quiesce_ns = 0;  // the longest wait for in-flight messages; 0: no limit
  std::string leaving{};        // This Broker comes last, and is neither a canary nor a second Broker (I3).
  std::string spared{};         // why the rollout completes without it, although it is behind; empty: it does not
  declared::Homes homes{};

  std::int64_t staying() const { return leaving.empty() ? brokers : brokers - 1; }
  std::int64_t quiesce_ns_of(const Pod& pod) const {
    return pod.ordinal && homes.contains(*pod.ordinal + 1ULL) ? std::min(quiesce_ns, kDrainNoticeNs) : quiesce_ns;
  }
  bool is_behind(const Pod& pod) const {
    return pod.revision != revision || resized.contains(pod.name) || misconfigured.contains(pod.name);
  }
  bool is_outdated(const Pod& pod) const { return is_behind(pod) && (pod.name != leaving || spared.empty()); }
};

// Exactly the ordinals 0 to n - 1.
bool is_exact_set(const std::vector<Pod>& brokers, std::int64_t n);
// Nothing that passes by itself keeps it from serving.
bool is_stuck(const Observation& seen, const Pod& pod);
// It does not serve, and will not by itself.
bool is_broken(const Observation& seen, const Pod& pod);
// Only a kubelet has yet to notice that.
bool says_it_is_ready(const Observation& seen, const Pod& pod);
// It runs without the Console's fences, so it delivers nothing and changes no Topic or Channel.
bool cannot_deliver(const Observation& seen, const Pod& pod);
// It is drained or frozen, whatever its Pod's readiness says so far.
bool is_out_of_service(const Observation& seen, const Pod& pod);
// It refuses publishes and delivers its backlog.
bool is_emptying(const Observation& seen, const Pod& pod);

// An outdated Broker does not serve, and its new revision may be the cure.
bool needs_repair(const Observation& seen, const RolloutRules& rules);
// All Brokers share one ConfigMap, so a container that restarts during a rollout reads the new configuration. If the spec is then
// reverted, its Pod has the right revision and its process the wrong values. Returns the Pods, of any revision, whose process
// runs with another configuration than the desired one.
std::set<std::string> misconfigured_brokers(const Observation& seen, const Blueprint& blueprint);

Choice choose_replacement(const Observation& seen, const Placement& placement, const RolloutRules& rules);
// Of the highest ordinal, once it is empty. `may_stop_all`: it may be drained although no other Broker is ready.
Choice choose_removal(const Observation& seen, const Placement& placement, std::int64_t brokers, bool may_stop_all);
// `has_begun`: the Broker stays out of service, whatever happens to the others.
Choice choose_maintenance(const Observation& seen, std::int64_t brokers, const std::string& name, bool has_begun,
                          std::string_view leaving);
// The step that empties a Broker. Frozen, it would keep its messages for ever.
Choice drain_backlog(const Observation& seen, const Pod& pod);

}  // namespace rq::op
