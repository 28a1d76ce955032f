#include "sim/broker/liveness_plan.h"

#include "sim/broker/harness.h"
#include "sim/kit/plan_draws.h"

namespace rq::sim::liveness {

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {
      {"entry_cache_bytes", &Plan::entry_cache_bytes},
      {"connection_bytes", &Plan::connection_bytes},
      {"max_attempts", &Plan::max_attempts},
      {"refuse_letters", &Plan::refuse_letters},
      {"tight_slots", &Plan::tight_slots},
      {"unsynced_finishes", &Plan::unsynced_finishes},
      {"topics", &Plan::topics},
      {"channels", &Plan::channels},
      {"consumers", &Plan::consumers},
      {"publish_gap_ms", &Plan::publish_gap_ms},
      {"rdy", &Plan::rdy},
      {"think_ms", &Plan::think_ms},
      {"dpub", &Plan::dpub},
      {"req", &Plan::req},
      {"ignore", &Plan::ignore},
      {"poison", &Plan::poison},
      {"long_delays", &Plan::long_delays},
      {"long_ms", &Plan::long_ms},
      {"hang_up_ms", &Plan::hang_up_ms},
      {"stalled", &Plan::stalled},
      {"bulk_bytes", &Plan::bulk_bytes},
      {"intruders", &Plan::intruders},
      {"stall_on_backlog", &Plan::stall_on_backlog},
      {"deferred_burst", &Plan::deferred_burst},
      {"flood", &Plan::flood},
      {"disk_us", &Plan::disk_us},
      {"net_us", &Plan::net_us},
      {"bound_percent", &Plan::bound_percent},
  };
  return kAll;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan p;
  p.entry_cache_bytes = draws.one_of("entry_cache_bytes", {1, 65'536, 16 << 20});
  p.connection_bytes = draws.one_of("connection_bytes", {512 << 10, 4 << 20});
  p.max_attempts = draws.maybe("max_attempts", 4, 2, 6);
  p.refuse_letters = draws.maybe("refuse_letters", 5, 1, 1);
  p.tight_slots = draws.maybe("tight_slots", 4, 1, 1);
  p.unsynced_finishes = draws.one_of("unsynced_finishes", {0, 0, 2, 64});
  p.topics = draws.one_of("topics", {1, 1, 2, 3});
  p.channels = draws.one_of("channels", {1, 1, 2});
  p.consumers = draws.one_of("consumers", {1, 1, 2, 3});
  p.publish_gap_ms = draws.one_of("publish_gap_ms", {20, 100, 1'000});
  p.rdy = draws.one_of("rdy", {1, 1, 4, 100});
  p.think_ms = draws.one_of("think_ms", {0, 20, 200});
  p.dpub = draws.maybe("dpub", 5, 20, 500);
  p.req = draws.maybe("req", 5, 20, 400);
  p.ignore = draws.maybe("ignore", 2, 5, 50);
  p.poison = p.max_attempts > 0 ? draws.maybe("poison", 7, 20, 300) : draws.maybe("poison", 5, 20, 80);
  p.long_delays = draws.maybe("long_delays", 6, 100, 900);
  p.long_ms = draws.one_of("long_ms", {10'000, 3'600'000});
  p.hang_up_ms = draws.maybe("hang_up_ms", 2, 500, 5'000);
  p.stalled = draws.maybe("stalled", 3, 1, 5);
  p.bulk_bytes = draws.one_of("bulk_bytes", {8'000, 32'000, 300'000});
  p.intruders = p.stalled > 0 ? draws.maybe("intruders", 3, 1, 1) : 0;
  p.stall_on_backlog = p.stalled > 0 ? draws.maybe("stall_on_backlog", 6, 1, 1) : 0;
  p.deferred_burst = draws.maybe("deferred_burst", 1, 600, 1'500);
  p.flood = draws.one_of("flood often", {0, 0, 0, 1}) * draws.maybe("flood", 1, 66'000, 70'000);
  p.disk_us = draws.one_of("disk_us", {50, 300, 3'000});
  p.net_us = draws.one_of("net_us", {20, 200, 2'000});
  return p;
}

broker::Config Plan::config() const {
  const auto count = [](std::int64_t value) { return static_cast<std::uint64_t>(value); };
  broker::Config config = harness_config();
  config.storage.max_segment_bytes = 1 << 20;
  config.storage.entry_cache_bytes = count(entry_cache_bytes);
  config.storage.maintenance_startup_delay_seconds = 1;
  config.queue.bootstrap_retention_seconds = 1;
  config.queue.max_message_bytes = config.limits.max_body_bytes = 400'000;
  config.queue.max_delivery_attempts = max_attempts > 0 ? count(max_attempts) : 65'535;
  config.queue.unsynced_finishes = count(unsynced_finishes);
  if (refuse_letters != 0) config.queue.max_topics = count(topics + (stalled > 0 ? 1 : 0) + (flood > 0 ? 1 : 0));
  config.limits.node_delivery_inflight_bytes = 8 << 20;
  config.limits.connection_delivery_inflight_bytes = count(connection_bytes);
  const std::int64_t bulk_slots = stalled > 0 ? stalled * kStalledRdy + intruders * kIntruderRdy + rdy : 0;
  const std::int64_t slots = topics * channels * consumers * rdy + bulk_slots + (flood > 0 ? kFloodRdy : 0);
  if (tight_slots != 0) config.limits.node_delivery_inflight_messages = count(slots);
  return config;
}

std::int64_t Plan::bound_ns() const {
  return (500 * kMillisecond + 300 * (disk_us + net_us) * kMicrosecond) * bound_percent / 100;
}

}  // namespace rq::sim::liveness
