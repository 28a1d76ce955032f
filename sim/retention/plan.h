// What one seed of the retention simulation does.
#pragma once

#include <cstdint>

#include "core/base/random.h"
#include "core/config/config.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::retention {

struct Plan : WrittenPlan<Plan> {
  std::int64_t steps = 60, level = 3, segment_bytes = 4'000, index_cache_bytes = 64 << 20, bootstrap_s = 1;
  std::int64_t body_bytes = 400, batch = 4;  // at most
  std::int64_t delays = 0;                   // of 1,024 publishes and deliveries
  // Whether the topics file may have these, and whether it may be missing, empty or misspelt.
  std::int64_t limits = 0, history = 0, slips = 0;
  std::int64_t imported = 0;     // messages that nsqd has left
  std::int64_t provisional = 0;  // Discovery lists a Channel that this Broker lacks.
  // The weights of the user's actions, beside 10 for publishing, 6 for consuming and 2 for waiting.
  std::int64_t edits = 2, rewinds = 0, redrives = 0, channels = 0, ttls = 0, shortages = 0, restarts = 0;
  std::int64_t evictions = 0, ephemerals = 0, clock_steps = 0, promises = 0, cancels = 0;
  std::int64_t broadcasts = 0;  // With any, ephemeral Channels consume and the bootstrap window yields.

  static std::span<const Key> keys();
  static Plan draw(const Random& random);
  void configure(broker::Config& config) const;
};

}  // namespace rq::sim::retention
