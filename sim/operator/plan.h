// One seed's plan for a RustQueue on Kubernetes: how large it is, what its users change and what goes wrong, as named integers
// that are written as text.
//
//  I1 Each key draws from a stream of its own name: overriding one does not move the others.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::ops {

struct Plan : WrittenPlan<Plan> {
  std::int64_t nodes = 3, operators = 2, min_brokers = 1;
  std::int64_t producers = 1, topics = 1;
  std::int64_t safety_ms = 300'000;
  std::int64_t publishes = 200;  // of each producer
  std::int64_t timeout_s = 120;  // of a rollout
  std::int64_t walk = 0;         // so many events in storms (walk.h), instead of safety_ms and the pauses below
  // Mean pauses; 0: never.
  std::int64_t spec_ms = 30'000;  // somebody changes the object
  std::int64_t blunder_ms = 0;    // somebody gets something wrong (blunders.h)
  std::int64_t node_ms = 0;       // a Node dies, freezes, comes back, gets or loses its label
  std::int64_t pod_ms = 0;        // a Pod is deleted or evicted by hand
  std::int64_t child_ms = 0;      // an object of the operator is deleted or edited by hand
  std::int64_t disk_ms = 0;       // a Broker's volume has no room for a while, so that it is not ready and answers
  std::int64_t hold_ms = 0;       // how long a consumer has a message, at most
  std::int64_t operator_ms = 0;   // an operator dies, stands still or is cut off
  std::int64_t api_ms = 0;        // the API server dies and comes back
  std::int64_t api_trouble = 0;   // per 1024 requests: late, refused, lost or cut off, each
  std::int64_t overtaken = 0;     // per 1024 writes: the answer arrives behind the watch
  std::int64_t api_lag_ms = 0;    // until a watch tells a change, at most
  std::int64_t skew_s = 0;        // between the wall clocks of two operators

  static Plan draw(const Random& random);
  static std::span<const Key> keys();
};

}  // namespace rq::sim::ops
