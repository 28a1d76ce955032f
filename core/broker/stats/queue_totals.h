// Sums over all Topics and Channels of one statistics snapshot.
#pragma once

#include <cstdint>
#include <vector>

#include "core/queue/api/engine.h"

namespace rq::broker {

struct QueueTotals {
  std::uint64_t topics = 0, messages = 0, segments = 0, segment_bytes = 0;
  std::uint64_t unsynced_messages = 0, unsynced_bytes = 0;
  std::uint64_t sync_lag_ms = 0;  // the largest
  std::uint64_t channels = 0, depth = 0, in_flight = 0, deferred = 0, ack_gap = 0;
  std::uint64_t provisional_channels = 0;
  std::uint64_t replay_only = 0;  // of `messages`; a drain doesn't wait for these
  bool any() const { return messages > replay_only || depth > 0 || in_flight > 0; }
};

QueueTotals totals_of(const std::vector<queue::TopicStats>& topics);

}  // namespace rq::broker
