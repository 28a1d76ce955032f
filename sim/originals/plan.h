// What one seed of the simulation of original IDs does.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::originals {

struct Plan : WrittenPlan<Plan> {
  std::int64_t level = 3, jobs = 6, rounds = 40;
  std::int64_t requests = 3;     // at most, at the same time
  std::int64_t spread_us = 500;  // They begin within this time.
  std::int64_t rewinds = 0;      // One request in so many is a rewind; 0 is none.
  std::int64_t empties = 0;      // One request in so many empties a Channel, and one finishes a job.
  std::int64_t channels = 0;     // One round in so many creates a Channel.
  std::int64_t crashes = 0;      // One round in so many has a crash.
  std::int64_t body_bytes = 8;   // Large bodies seal segments, so that a search has to wait for an index after a restart.
  std::int64_t relaxed = 0;      // A publish is acknowledged before its fsync.

  static std::span<const Key> keys();
  static Plan draw(const Random& random);
};

}  // namespace rq::sim::originals
