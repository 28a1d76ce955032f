// Where Brokers and their volumes can run. Kubernetes places the Pods; the operator looks ahead, so that none of its steps leaves
// a Broker without its volume or without a Node.
//
//  I1 A Pod is deleted only if its replacement gets the same volume and has a Node to run on.
//  I2 No Broker is added while one with a volume waits for a Node, unless that Node is gone or not ready. The new Pod could take
//     the only Node that the volume can be used on.
//  I3 Without the right to read Nodes only PVCs are checked. Without the right to read PersistentVolumes, a Broker is assumed to
//     need the Node that it runs on.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/schema/spec.h"

namespace rq::op {

// Something that a person did, and that costs a Broker its volume or its Node at its next restart.
struct Hazard {
  static constexpr std::string_view kClaim = "ClaimTerminating", kNode = "NodeNotEligible";
  std::string_view reason;
  std::string message;
};

struct Growth {
  std::int64_t brokers = 0;  // that the StatefulSet may have now
  std::string hold{};        // why it may not have all that are desired
};

class Placement {
 public:
  Placement(const Observation& seen, const Spec& spec, std::int64_t current, std::int64_t desired);

  std::optional<Hazard> claim_hazard(const Pod& pod) const;
  std::optional<Hazard> hazard() const;                // the worst one of all Brokers
  std::string restart_obstacle(const Pod& pod) const;  // empty: I1 holds for this Pod
  Growth growth() const;

  const Claim* claim(std::int64_t ordinal) const;
  bool has_volume(std::int64_t ordinal) const;
  // Its Node is gone or not ready; for a Pod without a Node, every Node is that its volume can be used on.
  bool is_lost(const Pod& pod) const;
  // It has no Node, and would get none if another Broker's became free.
  bool is_stranded(const Pod& pod) const;
  // A Broker that the scale-down removes runs on a Node that this one could use.
  bool gains_node_by_scale_down(const Pod& pod) const;
  // A Pod that the scale-down is to remove, that has no Node, and that is known to fit that of a Broker which stays; null: none.
  const Pod* rival() const;
  // A Broker that stays, has no Node, and could use that of one which the scale-down removes; null: none.
  const Pod* displaced() const;

 private:
  const Json* node_named(const std::string& name) const;
  const Json* volume_of(std::int64_t ordinal) const;  // null: it has none, or that cannot be read
  bool reaches(std::int64_t ordinal, const Json& node, bool if_unknown) const;
  bool is_eligible(const Json& node) const;
  std::string_view domain_of(const Json& node) const;
  std::string defect_of_node(const Json& node, const Pod* leaving) const;
  std::optional<Hazard> node_hazard(const Pod& pod) const;
  std::string broker_without_node() const;
  bool take_node(std::vector<const Json*>& free, std::int64_t ordinal) const;

  const Observation& seen_;
  const Spec& spec_;
  const std::int64_t current_, desired_;
  std::string label_key_, label_value_;
  boost::json::array tolerations_;
  std::map<std::int64_t, const Claim*> claims_;
  std::multimap<std::string_view, const Pod*> residents_;  // by the value of their Node's topology label
};

}  // namespace rq::op
