// One seed of the liveness simulation: how the Broker is configured and what its clients do to each other, as named integers.
//
//  I1 The message slots cover the RDY of all consumers, so a slot is free whenever a consumer has room.
//  I2 The stalled consumers are few enough that the delivery budget has to keep them from the others.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "core/config/config.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::liveness {

struct Plan : WrittenPlan<Plan> {
  static constexpr std::int64_t kLeaseMs = 3'000;    // the message timeout of consumers that read
  static constexpr std::int64_t kFloodRdy = 2'500;   // of the consumer of the flooded Topic
  static constexpr std::int64_t kStalledRdy = 100;   // of a stalled consumer on a Channel of its own
  static constexpr std::int64_t kIntruderRdy = 3;    // of one that shares a Channel
  static constexpr std::int64_t kTrafficMs = 6'000;  // how long clients publish and misbehave

  // Broker
  std::int64_t entry_cache_bytes = 1 << 20;
  std::int64_t connection_bytes = 512 << 10;  // limits.connection_delivery_inflight_bytes, of 8 MiB for the node
  std::int64_t max_attempts = 0;              // 0: no dead letters
  std::int64_t refuse_letters = 0;            // 1: the Topic limit leaves no room for a dead-letter Topic
  std::int64_t tight_slots = 0;               // 1: no more message slots than the consumers can use
  std::int64_t unsynced_finishes = 0;
  // Ordinary traffic
  std::int64_t topics = 1, channels = 1, consumers = 1;  // Channels per Topic, consumers per Channel
  std::int64_t publish_gap_ms = 50;                      // mean pause between publishes
  std::int64_t rdy = 1, think_ms = 0;                    // longest time until a message is answered
  std::int64_t dpub = 0, req = 0, ignore = 0;            // per 1024 messages; an ignored one times out
  std::int64_t poison = 0;                               // per 1024 messages: every delivery is requeued at once
  std::int64_t long_delays = 0, long_ms = 3'600'000;     // per 1024 delays; the others are at most 2 s
  std::int64_t hang_up_ms = 0;                           // mean life of a consumer's connection; 0: unlimited
  // Heavy neighbours
  std::int64_t stalled = 0;           // consumers that do not read, each on its own Channel of a Topic with large bodies
  std::int64_t bulk_bytes = 32'000;   // of those bodies
  std::int64_t intruders = 0;         // consumers that do not read, on the Channel of that Topic whose consumer does
  std::int64_t stall_on_backlog = 0;  // 1: both kinds send RDY only when all those bodies are stored, and so get whole batches
  std::int64_t deferred_burst = 0;    // DPUBs at once to an ordinary Topic
  std::int64_t flood = 0;             // plain messages behind one with a long delay, on a Topic of their own
  std::int64_t disk_us = 300, net_us = 200;
  std::int64_t bound_percent = 100;  // never drawn; a lower one shows how much margin the bound has

  static Plan draw(const Random& random);
  static std::span<const Key> keys();
  broker::Config config() const;
  // Within this time a due message reaches a ready consumer. It covers the disk and network calls on the way, and is far below
  // any timeout that would end a stall by itself.
  std::int64_t bound_ns() const;
};

}  // namespace rq::sim::liveness
