#include "sim/broker/large_plans.h"

#include <algorithm>

namespace rq::sim {
namespace {

void draw_large_workload(Swarm& s, const PlanDraws& draws) {
  s.producers = 3;
  s.requests = draws.one_of("large requests", {300, 600});
  s.pipeline = draws.one_of("large pipeline", {16, 200, 200});
  s.burst = draws.one_of("burst", {700, 960, 1'010});
  s.publish_gap_ms = s.safety_ms * 800 / (s.requests * (1'024 - s.burst));  // The bursts spread over most of the run.
  s.mixed_sizes = 1;
  s.mpub = draws.one_of("large mpub", {20, 60});
  s.batch = 60;
  s.rdy = draws.one_of("large rdy", {20, 200, 2'500});
  s.think_ms = std::min<std::int64_t>(s.think_ms, 50);
  s.hang_up = std::min<std::int64_t>(s.hang_up, 2);
  s.late = s.ambush = 0;
  s.small_batches = 0;  // Thousands of letters have to move at full speed.
  s.ack_gap = 65'536;
  s.gap_bytes = 1 << 28;
  s.slots = 262'144;
  s.limit_bytes *= 100;
  s.rate *= 100;
  s.max_running *= 100;
  s.disk_us = std::min<std::int64_t>(s.disk_us, 2'000);
  s.net_us = std::min<std::int64_t>(s.net_us, 1'000);
  // These are rates for each call, and there are far more calls now. Aimed faults take their place.
  for (std::int64_t* rate : {&s.sync_fail, &s.no_space, &s.write_error, &s.read_error, &s.stall, &s.reset, &s.crash_step})
    *rate = std::min<std::int64_t>(*rate, 1);
  s.aimed = draws.one_of("large aimed", {2, 5, 10});
}

}  // namespace

void make_busy(Swarm& s, const PlanDraws& draws) {
  draw_large_workload(s, draws);
  s.body_bytes = s.body_bytes_max = draws.one_of("busy body_bytes", {4'032, 20'000});
  s.segment_bytes = draws.one_of("busy segment_bytes", {30'000, 100'000, 400'000});
  s.journal_bytes = draws.one_of("busy journal_bytes", {131'072, 262'144, 524'288});
  s.scrub_rate = std::max<std::int64_t>(s.scrub_rate, 100'000);
}

void make_life(Swarm& s, const PlanDraws& draws) {
  const std::int64_t stretch = draws.one_of("life_ms", {4'000'000, 8'000'000}) / s.safety_ms;
  for (std::int64_t* time : {&s.safety_ms, &s.raise_ms, &s.late_channel_ms, &s.admin_gap_ms, &s.policy_gap_ms, &s.token_ms,
                             &s.kill_ms, &s.power_loss_ms, &s.stop_ms, &s.partition_ms, &s.clock_step_ms, &s.pressure_ms,
                             &s.rot_ms, &s.lookup_gap_ms, &s.retune_ms, &s.chain_ms})
    *time *= stretch;
  draw_large_workload(s, draws);
  s.body_bytes_max = 300'000;
  s.dpub_ms = s.req_ms = draws.one_of("life delay_ms", {1'000, 90'000, 300'000});
  s.rdy = draws.one_of("life rdy", {1, 20, 200});
  // These clients never pause, so hours of them would be all that the seed does.
  s.rude = s.manage_gap_ms = s.feeds = 0;

  const broker::Config product;
  const auto of = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
  s.body_bytes = of(product.queue.max_message_bytes);
  s.segment_bytes = of(product.storage.max_segment_bytes);
  s.journal_bytes = of(product.storage.journal_bytes);
  s.entry_cache_bytes = of(product.storage.entry_cache_bytes);
  s.index_cache_bytes = of(product.storage.message_index_cache_bytes);
  s.collect_s = of(product.storage.maintenance_startup_delay_seconds);
  s.scrub_s = of(product.storage.scrub_interval_seconds);
  s.scrub_rate = of(product.storage.scrub_bytes_per_second);
  s.bootstrap_s = of(product.queue.bootstrap_retention_seconds);
  s.max_attempts = of(product.queue.max_delivery_attempts);
  s.ephemeral_queue = of(product.queue.ephemeral_queue_messages);
  s.timeout_ms = of(product.queue.message_timeout_ms);
  s.heartbeat_ms = of(product.limits.heartbeat_interval_ms);
  s.ack_mode = s.retention_s = 0;
  s.damages = 0;  // Each trial would copy the journal several times.
}

}  // namespace rq::sim
