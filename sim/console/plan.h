// One seed's plan for a Console that changes Topics and Channels: who is there, what people and clients do and what goes wrong,
// as named integers that are written as text.
//
//  I1 Each key draws from a stream of its own name: overriding one does not move the others.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::desk {

struct Plan : WrittenPlan<Plan> {
  std::int64_t brokers = 2, people = 2, clients = 2;
  std::int64_t topics = 2, channels = 1;  // names that there are for them; Channels a Topic
  std::int64_t safety_ms = 120'000;
  std::int64_t tombstone_s = 30;     // for how long a deleted name is fenced
  std::int64_t change_ms = 4'000;    // mean pause of a person between two changes
  std::int64_t publish_ms = 300;     // of a client between two requests
  std::int64_t client_changes = 50;  // per 1024 requests of clients: they make, pause or unpause something by themselves
  std::int64_t spread = 1'024;       // per 1024 of them that go to any Broker, as through the proxy, instead of to an owner
  std::int64_t rush = 0;  // per 1024 operations that begin: a client at once creates that name on a Broker that lacks it
  // Mean pauses; 0: never.
  std::int64_t console_ms = 0;               // the Console dies
  std::int64_t broker_ms = 0, power_ms = 0;  // a Broker dies, or its machine
  std::int64_t slow_ms = 0;                  // a Broker stands still for a while
  std::int64_t api_ms = 0;                   // the API server dies
  std::int64_t discovery_ms = 0;             // discovery says for a while that it is not ready
  std::int64_t ambush = 0;                   // per 1024 writes to an object: the Console dies right behind it
  std::int64_t api_trouble = 0;              // per 1024 requests: late, refused, lost or cut off, each
  std::int64_t api_lag_ms = 0;               // until a watch tells a change, at most
  std::int64_t disk_us = 300;
  std::int64_t letters = 0;  // 1: people retry and discard failed jobs instead (letter_run.h)

  static Plan draw(const Random& random);
  static std::span<const Key> keys();
};

}  // namespace rq::sim::desk
