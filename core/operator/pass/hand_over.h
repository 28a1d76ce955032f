// The hand-over in a scale-down. An empty Broker may still be the only one that has a Topic's policy, or a Channel whose
// consumers are away. Like the rest of a pass, this is a function of what the Brokers report, so it resumes after any crash:
//
//   1. Create on a remaining Broker each Topic and durable Channel that none of them lists.
//   2. Once they are listed, delete the leaving Broker's Channels, so that its retained volume cannot bring back a Channel
//      that is deleted later.
//
//  I1 A Channel is deleted only while a remaining Broker lists it.
//  I2 A deletion carries the tail that was read together with an empty, draining registry. The Broker refuses it if it has taken
//     a message since, so a late command loses nothing.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

inline constexpr std::size_t kHandOverStepsMax = 256;  // in one pass

struct HandOver {
  std::vector<Step> steps;
  std::string waiting;           // for the status: what is left to do; empty when the Broker may go
  const Pod* awaited = nullptr;  // a remaining Broker that has to take something over, and cannot yet
};
HandOver hand_over(const Observation& seen, const Pod& leaving);

}  // namespace rq::op
