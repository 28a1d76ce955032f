#include "sim/broker/swarm.h"

#include <algorithm>

#include "sim/broker/declared_topics.h"
#include "sim/broker/large_plans.h"
#include "sim/broker/lookups.h"
#include "sim/broker/manager.h"
#include "sim/broker/rare_paths.h"
#include "sim/kit/plan_draws.h"
#include "sim/kit/plan_text.h"

namespace rq::sim {
namespace {

constexpr Swarm::Key kKeys[] = {
    {"busy", &Swarm::busy},
    {"life", &Swarm::life},
    {"feature_level", &Swarm::feature_level},
    {"journal", &Swarm::journal},
    {"raise_ms", &Swarm::raise_ms},
    {"journal_bytes", &Swarm::journal_bytes},
    {"body_bytes", &Swarm::body_bytes},
    {"segment_bytes", &Swarm::segment_bytes},
    {"ack_gap", &Swarm::ack_gap},
    {"gap_bytes", &Swarm::gap_bytes},
    {"entry_cache_bytes", &Swarm::entry_cache_bytes},
    {"index_cache_bytes", &Swarm::index_cache_bytes},
    {"slots", &Swarm::slots},
    {"read_queue", &Swarm::read_queue},
    {"latency_ms", &Swarm::latency_ms},
    {"bootstrap_s", &Swarm::bootstrap_s},
    {"ack_mode", &Swarm::ack_mode},
    {"max_attempts", &Swarm::max_attempts},
    {"retention_s", &Swarm::retention_s},
    {"small_batches", &Swarm::small_batches},
    {"evicts", &Swarm::evicts},
    {"relaxed_ms", &Swarm::relaxed_ms},
    {"relaxed_messages", &Swarm::relaxed_messages},
    {"collect_s", &Swarm::collect_s},
    {"scrub_s", &Swarm::scrub_s},
    {"scrub_rate", &Swarm::scrub_rate},
    {"timeout_ms", &Swarm::timeout_ms},
    {"heartbeat_ms", &Swarm::heartbeat_ms},
    {"declared", &Swarm::declared},
    {"unread", &Swarm::unread},
    {"limit_bytes", &Swarm::limit_bytes},
    {"drop_oldest", &Swarm::drop_oldest},
    {"keep_s", &Swarm::keep_s},
    {"first_attempts", &Swarm::first_attempts},
    {"rate", &Swarm::rate},
    {"max_running", &Swarm::max_running},
    {"keyed", &Swarm::keyed},
    {"key_slots", &Swarm::key_slots},
    {"key_rate", &Swarm::key_rate},
    {"ordered", &Swarm::ordered},
    {"schedule", &Swarm::schedule},
    {"unique_s", &Swarm::unique_s},
    {"unique_bytes", &Swarm::unique_bytes},
    {"edit_ms", &Swarm::edit_ms},
    {"rewinds", &Swarm::rewinds},
    {"safety_ms", &Swarm::safety_ms},
    {"topics", &Swarm::topics},
    {"channels", &Swarm::channels},
    {"producers", &Swarm::producers},
    {"consumers", &Swarm::consumers},
    {"pullers", &Swarm::pullers},
    {"pull_max", &Swarm::pull_max},
    {"give_backs", &Swarm::give_backs},
    {"long_jobs", &Swarm::long_jobs},
    {"late_channel_ms", &Swarm::late_channel_ms},
    {"unsynced_finishes", &Swarm::unsynced_finishes},
    {"finish_delay_ms", &Swarm::finish_delay_ms},
    {"ephemeral", &Swarm::ephemeral},
    {"ephemeral_queue", &Swarm::ephemeral_queue},
    {"requests", &Swarm::requests},
    {"publish_gap_ms", &Swarm::publish_gap_ms},
    {"pipeline", &Swarm::pipeline},
    {"body_bytes_max", &Swarm::body_bytes_max},
    {"mixed_sizes", &Swarm::mixed_sizes},
    {"burst", &Swarm::burst},
    {"batch", &Swarm::batch},
    {"mpub", &Swarm::mpub},
    {"dpub", &Swarm::dpub},
    {"dpub_ms", &Swarm::dpub_ms},
    {"rdy", &Swarm::rdy},
    {"think_ms", &Swarm::think_ms},
    {"req", &Swarm::req},
    {"touch", &Swarm::touch},
    {"ignore", &Swarm::ignore},
    {"hang_up", &Swarm::hang_up},
    {"ready_changes", &Swarm::ready_changes},
    {"late", &Swarm::late},
    {"req_ms", &Swarm::req_ms},
    {"rejects", &Swarm::rejects},
    {"library", &Swarm::library},
    {"poison", &Swarm::poison},
    {"admin_gap_ms", &Swarm::admin_gap_ms},
    {"removals", &Swarm::removals},
    {"moves", &Swarm::moves},
    {"cancel_gap_ms", &Swarm::cancel_gap_ms},
    {"unique_gap_ms", &Swarm::unique_gap_ms},
    {"policy_gap_ms", &Swarm::policy_gap_ms},
    {"ttl_s", &Swarm::ttl_s},
    {"layers", &Swarm::layers},
    {"rude", &Swarm::rude},
    {"manage_gap_ms", &Swarm::manage_gap_ms},
    {"token_ms", &Swarm::token_ms},
    {"feeds", &Swarm::feeds},
    {"lookups", &Swarm::lookups},
    {"kill_ms", &Swarm::kill_ms},
    {"power_loss_ms", &Swarm::power_loss_ms},
    {"stop_ms", &Swarm::stop_ms},
    {"partition_ms", &Swarm::partition_ms},
    {"clock_step_ms", &Swarm::clock_step_ms},
    {"sync_fail", &Swarm::sync_fail},
    {"no_space", &Swarm::no_space},
    {"write_error", &Swarm::write_error},
    {"read_error", &Swarm::read_error},
    {"no_handles", &Swarm::no_handles},
    {"stall", &Swarm::stall},
    {"down_ms", &Swarm::down_ms},
    {"pressure_ms", &Swarm::pressure_ms},
    {"crowded", &Swarm::crowded},
    {"rot_ms", &Swarm::rot_ms},
    {"damages", &Swarm::damages},
    {"crash_step", &Swarm::crash_step},
    {"ambush", &Swarm::ambush},
    {"aimed", &Swarm::aimed},
    {"chain_ms", &Swarm::chain_ms},
    {"rehearsals", &Swarm::rehearsals},
    {"forced", &Swarm::forced},
    {"bulk_ms", &Swarm::bulk_ms},
    {"retune_ms", &Swarm::retune_ms},
    {"disk_us", &Swarm::disk_us},
    {"reset", &Swarm::reset},
    {"half_open", &Swarm::half_open},
    {"refuse", &Swarm::refuse},
    {"net_us", &Swarm::net_us},
    {"buggify", &Swarm::buggify},
    {"lookup_gap_ms", &Swarm::lookup_gap_ms},
    {"lookup_lies", &Swarm::lookup_lies},
    {"lookup_broken", &Swarm::lookup_broken},
};

std::uint64_t positive(std::int64_t value) { return static_cast<std::uint64_t>(value); }

void lean_to_compaction(Swarm& s, const PlanDraws& draws) {
  s.safety_ms = 15'000;  // In a shorter run, restarts often leave no time to fill segments.
  s.bootstrap_s = 1;
  s.collect_s = draws.one_of("sparse collect_s", {0, 0, 1});
  s.body_bytes = 600;
  s.segment_bytes = draws.one_of("sparse segment_bytes", {664, 664, 1'000});
  s.body_bytes_max = draws.one_of("sparse body_bytes_max", {120, 200});
  s.ack_gap = 65'536;
  s.gap_bytes = 1 << 28;
  s.requests = 60 * s.topics;
  s.late_channel_ms = std::min<std::int64_t>(s.late_channel_ms, 1'000);
  s.rdy = std::max<std::int64_t>(s.rdy, 5);
  s.disk_us = std::min<std::int64_t>(s.disk_us, 5'000);
  s.net_us = std::min<std::int64_t>(s.net_us, 5'000);
  s.publish_gap_ms = s.safety_ms / (2 * s.requests);
  s.think_ms = std::min<std::int64_t>(s.think_ms, 50);
  s.dpub = draws.one_of("sparse dpub", {50, 150, 300});
  s.dpub_ms = draws.one_of("sparse dpub_ms", {8'000, 20'000, 40'000});
}

void draw_declarations(Swarm& s, const PlanDraws& draws) {
  s.unread = draws.one_of("unread", {0, 1});
  s.limit_bytes = draws.one_of("limit_bytes", {0, 0, 3'000, 12'000});
  s.drop_oldest = s.limit_bytes > 0 ? draws.one_of("drop_oldest", {0, 1}) : 0;
  s.keep_s = draws.one_of("keep_s", {0, 3, 600});
  s.first_attempts = draws.maybe("first_attempts", 4, 1, 4);
  s.rate = draws.one_of("rate", {0, 0, 0, 0, 0, 40, 200, 2'000});
  s.max_running = draws.one_of("max_running", {0, 0, 0, 0, 0, 1, 3, 16});
  s.key_slots = draws.one_of("key_slots", {0, 1, 1, 3});
  s.key_rate = draws.one_of("key_rate", {0, 0, 0, 2, 10});
  s.schedule = draws.one_of("schedule", {0, 1, 1});
  s.unique_gap_ms = draws.one_of("unique_gap_ms", {0, 0, 200, 500});
  s.unique_s = draws.one_of("unique_s", {0, 2, 600, 600});
  s.unique_bytes = draws.one_of("unique_bytes", {640, 4'096, 1 << 28, 1 << 28});
  s.edit_ms = draws.maybe("edit_ms", 3, 500, 4'000);
  s.rewinds = draws.maybe("rewinds", 5, 200, 800);
  if (s.rewinds > 0) s.admin_gap_ms = draws.one_of("rewind admin_gap_ms", {300, 1'000, 2'000});
}

// Each crash pauses keys for a lease, so the leases are short, and crashes leave time for some jobs between them.
void lean_to_order(Swarm& s, const PlanDraws& draws) {
  s.key_slots = draws.one_of("ordered key_slots", {1, 1, 1, 1, 0, 3});
  if (s.key_slots == 0) s.key_rate = draws.one_of("ordered key_rate", {2, 10});
  s.raise_ms = 0;
  s.safety_ms = 15'000;
  if (s.late == 0) s.timeout_ms = draws.one_of("ordered timeout_ms", {1'000, 1'000, 3'000, 5'000});
  s.think_ms = draws.one_of("ordered think_ms", {1, 50, 50, 400});
  s.net_us = std::min<std::int64_t>(s.net_us, 5'000);
  s.ambush /= 16;
  s.crash_step /= 8;
  s.cancel_gap_ms = draws.one_of("ordered cancel_gap_ms", {0, 200, 600});
  s.pullers = draws.one_of("ordered pullers", {0, 1, 2});
  s.req = draws.one_of("ordered req", {0, 100, 300});
  s.req_ms = draws.one_of("ordered req_ms", {0, 300, 1'500});
}

void lean_to_eviction(Swarm& s, const PlanDraws& draws) {
  s.declared = std::max<std::int64_t>(s.declared, 1);
  s.keep_s = draws.one_of("evicting keep_s", {3, 600, 600});
  s.pressure_ms = draws.one_of("evicting pressure_ms", {3'000, 6'000});
  s.unread = draws.one_of("evicting unread", {0, 1, 1});
  s.ambush = s.crash_step = 0;  // The Broker has to live through some readings of the volume.
  s.safety_ms = 15'000;
  s.bootstrap_s = 1;  // An eviction waits for this window.
  s.crowded = 0;      // Nothing would be left to deliver.
  s.rot_ms = 0;       // The oracle reads the evicted segment.
}

// Only a piece that is too large for a turn goes to a worker.
void lean_to_bulk(Swarm& s, const PlanDraws& draws) {
  s.layers = 1'024;
  s.body_bytes = s.body_bytes_max = draws.one_of("bulk body_bytes", {60'000, 150'000});
  s.segment_bytes = 200'000;
  s.scrub_rate = 1 << 26;
  s.limit_bytes *= 100;
  s.requests = 12 / s.producers;
  s.publish_gap_ms = s.safety_ms / (2 * s.requests);
  s.channels = 1;
  s.rdy = std::min<std::int64_t>(s.rdy, 2);
  s.net_us = std::min<std::int64_t>(s.net_us, 200);
  s.buggify = s.rude = s.damages = 0;
  s.pullers = draws.one_of("bulk pullers", {0, 1});  // Only such large messages are sent in parts.
}

void draw_pulling(Swarm& s, const PlanDraws& draws) {
  s.pull_max = draws.one_of("pull_max", {0, 2, 8, 100});
  s.give_backs = s.pull_max > 0 ? draws.maybe("give_backs", 4, 20, 300) : 0;
  s.long_jobs = draws.maybe("long_jobs", 4, 50, 500);
  if (s.late > 0 || s.forced != 0 || draws.maybe("planned restarts", 3, 1, 1) == 0) return;
  // A lease outlasts a stop only if nothing else ends that run of the Broker, or the next start.
  s.ambush = s.crash_step = s.aimed = s.chain_ms = s.sync_fail = s.no_space = s.write_error = s.read_error = s.no_handles = 0;
  s.kill_ms = s.power_loss_ms = draws.one_of("planned kill_ms", {0, 0, 20'000});
  s.stop_ms = draws.one_of("planned stop_ms", {1'000, 3'000});
  s.timeout_ms = draws.one_of("planned timeout_ms", {10'000, 60'000});
  s.long_jobs = 500;
  s.safety_ms = 15'000;
}

// Jobs have to reach their sixth attempt within the run.
void lean_to_libraries(Swarm& s, const PlanDraws& draws) {
  s.poison = draws.one_of("poison", {50, 300});
  s.max_attempts = 16;
  s.first_attempts = draws.one_of("library first_attempts", {0, 1, 1, 7, 156});
  s.req_ms = std::min<std::int64_t>(s.req_ms, 300);
  s.policy_gap_ms = s.feeds = 0;  // A Topic with a TTL has no dead letters.
}

// An acknowledgement has to reach its client before the next sync ends, and each copy has to be small.
void lean_to_rehearsals(Swarm& s) {
  s.net_us = 20;
  s.disk_us = std::max<std::int64_t>(s.disk_us, 300);
  s.journal_bytes = 65'536;
  s.requests = std::min<std::int64_t>(s.requests, (s.rehearsals == 1 ? 60 : 30) / s.producers);
  s.ack_mode = s.rot_ms = 0;
}

}  // namespace

std::span<const Swarm::Key> Swarm::keys() { return kKeys; }

Swarm Swarm::draw(const Random& random, std::string_view overrides) {
  Swarm s;
  // One stream per key.
  const auto between = [&](const char* key, std::int64_t low, std::int64_t high) {
    Random stream = random.split(key);
    return low + static_cast<std::int64_t>(stream.below(positive(high - low + 1)));
  };
  const PlanDraws draws(random);
  s.feature_level = draws.one_of("feature_level", {1, 2});
  s.body_bytes = draws.one_of("body_bytes", {600, 1'500, 4'032, 20'000});
  s.segment_bytes = s.body_bytes + 64 + draws.one_of("segment_bytes", {0, 1, 1'000, 8'000, 200'000});
  s.ack_gap = draws.one_of("ack_gap", {1, 2, 5, 20, 1'000, 65'536});
  if (s.ack_gap >= 1'000) s.gap_bytes = draws.one_of("gap_bytes", {1, 2'000, 1 << 28, 1 << 28});
  s.entry_cache_bytes = draws.one_of("entry_cache_bytes", {1, 4'096, 65'536, 1 << 20});
  s.index_cache_bytes = draws.one_of("index_cache_bytes", {65'536, 69'632, 1 << 20});
  s.slots = draws.one_of("slots", {1, 3, 50, 262'144, 262'144});
  s.read_queue = draws.one_of("read_queue", {1, 4'096, 4'096, 4'096});
  s.latency_ms = draws.maybe("latency_ms", 1, 1'000, 20'000);
  s.bootstrap_s = draws.one_of("bootstrap_s", {1, 10, 90});
  s.ack_mode = draws.one_of("ack_mode", {0, 0, 0, 0, 1, 2});
  s.relaxed_ms = draws.one_of("relaxed_ms", {1, 10, 500});
  s.relaxed_messages = draws.one_of("relaxed_messages", {1, 10, 2'500});
  s.max_attempts = draws.maybe("max_attempts", 2, 2, 4);
  s.retention_s = draws.maybe("retention_s", 1, 1, 8);
  s.collect_s = draws.one_of("collect_s", {0, 1, 30});
  s.scrub_s = draws.one_of("scrub_s", {1, 3, 3'600});
  s.scrub_rate = draws.one_of("scrub_rate", {2'000, 100'000, 1 << 26});
  s.timeout_ms = draws.one_of("timeout_ms", {1'000, 3'000, 10'000, 60'000, 60'000});
  s.heartbeat_ms = draws.one_of("heartbeat_ms", {1'000, 5'000, 30'000});

  s.late = draws.maybe("late", 1, 100, 400);
  s.safety_ms = s.late > 0 ? 15'000 : between("safety_ms", 3'000, 15'000);
  s.topics = draws.one_of("topics", {1, 1, 2, 3});
  s.channels = draws.one_of("channels", {1, 1, 2, 3});
  s.producers = between("producers", 1, 3);
  s.consumers = draws.one_of("consumers", {1, 1, 2, 3});
  if (s.late > 0) {  // leases have to end, and somebody else to be there then
    s.timeout_ms = draws.one_of("late timeout_ms", {5'000, 7'000});
    s.consumers = std::max<std::int64_t>(s.consumers, 2);
  }
  s.late_channel_ms = draws.maybe("late_channel_ms", 2, 500, s.safety_ms);
  s.unsynced_finishes = draws.one_of("unsynced_finishes", {0, 0, 0, 0, 0, 1, 4, 64});
  s.finish_delay_ms = draws.one_of("finish_delay_ms", {1, 1, 1, 4, 250});
  s.ephemeral = draws.maybe("ephemeral", 1, 1, 1);
  s.ephemeral_queue = draws.one_of("ephemeral_queue", {1, 4, 10'000});
  s.requests = between("requests", 5, 60);
  s.publish_gap_ms = std::max<std::int64_t>(1, s.safety_ms / (s.requests + 1) * between("publish_gap_ms", 1, 100) / 100);
  s.pipeline = draws.one_of("pipeline", {1, 1, 4, 16, 80});
  s.body_bytes_max = std::min(s.body_bytes, draws.one_of("body_bytes_max", {60, 200, 1'000, 20'000}));
  s.mpub = draws.maybe("mpub", 4, 50, 700);
  s.dpub = draws.maybe("dpub", 3, 50, 500);
  s.dpub_ms = between("dpub_ms", 10, 4'000);
  s.rdy = draws.one_of("rdy", {1, 1, 2, 5, 50, 2'500});
  s.think_ms = draws.one_of("think_ms", {0, 1, 5, 50, 400});
  s.req = draws.maybe("req", 4, 20, 300);
  s.req_ms = draws.one_of("req_ms", {0, 1, 300, 3'000});
  s.touch = draws.maybe("touch", 2, 20, 200);
  s.ignore = draws.maybe("ignore", 2, 5, 100);
  s.hang_up = draws.maybe("hang_up", 2, 5, 60);
  s.ready_changes = draws.maybe("ready_changes", 2, 10, 200);
  s.admin_gap_ms = draws.maybe("admin_gap_ms", 2, 200, 3'000);
  s.removals = draws.maybe("removals", 3, 50, 400);
  s.policy_gap_ms = draws.maybe("policy_gap_ms", 2, 200, 3'000);
  s.ttl_s = between("ttl_s", 1, 5);
  s.layers = draws.maybe("layers", 3, 200, 1'024);
  s.rude = draws.maybe("rude", 3, 1, 3);
  s.manage_gap_ms = draws.maybe("manage_gap_ms", 2, 20, 500);
  s.token_ms = draws.maybe("token_ms", 4, 500, 6'000);
  s.feeds = s.policy_gap_ms > 0 ? draws.maybe("feeds", 4, 1, 3) : 0;

  s.kill_ms = draws.maybe("kill_ms", 3, 500, 8'000);
  s.power_loss_ms = draws.maybe("power_loss_ms", 5, 500, 8'000);
  s.down_ms = draws.one_of("down_ms", {20, 20, 200, 1'500});
  s.stop_ms = draws.maybe("stop_ms", 2, 1'000, 8'000);
  s.partition_ms = draws.maybe("partition_ms", 1, 1'000, 8'000);
  s.clock_step_ms = draws.maybe("clock_step_ms", 1, 500, 5'000);
  s.sync_fail = draws.maybe("sync_fail", 2, 1, 12);
  s.no_space = draws.maybe("no_space", 1, 1, 6);
  s.write_error = draws.maybe("write_error", 1, 1, 6);
  s.read_error = draws.maybe("read_error", 1, 1, 6);
  s.no_handles = draws.maybe("no_handles", 1, 5, 60);
  s.stall = draws.maybe("stall", 1, 1, 6);
  s.pressure_ms = draws.maybe("pressure_ms", 2, 500, 6'000);
  s.crowded = draws.maybe("crowded", 3, 1, 1);
  s.damages = draws.maybe("damages", 2, 2, 4);
  s.rot_ms = draws.maybe("rot_ms", 1, 500, 4'000);
  s.crash_step = draws.maybe("crash_step", 2, 1, 60);
  s.ambush = draws.maybe("ambush", 3, 300, 1'024);
  if (s.ambush > 0) s.mpub = std::max<std::int64_t>(s.mpub, 500);  // batches are what most of them wait for
  s.aimed = draws.maybe("aimed", 3, 1, 4);
  s.retune_ms = draws.maybe("retune_ms", 2, 2'000, 8'000);
  // No lease outlives the Broker.
  if (s.late > 0) s.kill_ms = s.power_loss_ms = s.stop_ms = s.crash_step = s.ambush = s.aimed = s.retune_ms = 0;
  s.disk_us = draws.one_of("disk_us", {50, 300, 5'000, 30'000});
  s.reset = draws.maybe("reset", 2, 1, 8);
  s.half_open = draws.maybe("half_open", 1, 30, 500);
  s.refuse = draws.maybe("refuse", 1, 20, 300);
  s.net_us = draws.one_of("net_us", {20, 200, 5'000, 100'000});
  s.buggify = draws.maybe("buggify", 4, 1, 60);

  s.lookups = draws.maybe("lookups", 3, 1, 2);
  s.lookup_gap_ms = draws.maybe("lookup_gap_ms", 6, 300, 4'000);
  s.lookup_lies = draws.maybe("lookup_lies", 5, 5, 300);
  s.lookup_broken = s.lookups == 2 ? draws.maybe("lookup_broken", 3, 1, 1) : 0;

  s.journal = draws.one_of("journal", {0, 1});
  s.keyed = draws.one_of("keyed", {0, 1});
  s.raise_ms = draws.maybe("raise_ms", 2, 500, s.safety_ms);
  s.journal_bytes = draws.one_of("journal_bytes", {65'536, 65'536, 131'072, 524'288});
  s.declared = draws.maybe("declared", 2, 1, 2);
  s.small_batches = draws.one_of("small_batches", {0, 1});
  s.rejects = draws.maybe("rejects", 3, 100, 700);
  s.moves = draws.maybe("moves", 4, 200, 700);
  s.cancel_gap_ms = draws.maybe("cancel_gap_ms", 2, 100, 800);
  s.pullers = draws.maybe("pullers", 2, 1, 3);
  s.chain_ms = draws.maybe("chain_ms", 2, 300, 3'000);
  std::string error;
  RQ_CHECK(s.apply(overrides, error));
  if (s.late > 0) s.chain_ms = 0;
  if (const std::int64_t kind = between("kind", 0, 31); s.busy == 0 && s.life == 0) {
    if (kind == 2 || kind == 3 || (kind >= 6 && kind < 14)) s.forced = between("forced", 1, rare_path_count());
    s.rehearsals = is_rehearsed(s) ? 2 : kind < 2 ? 1 : 0;
    s.evicts = kind >= 27 && s.rot_ms == 0 && s.crowded == 0 ? 1 : 0;
    s.library = kind >= 14 && kind < 17 ? between("library", 1, 2) : 0;
    s.ordered = kind >= 17 && kind < 22 ? 1 : 0;
    s.bulk_ms = kind == 4 || kind == 5 ? draws.one_of("bulk_ms", {5, 50, 300}) : 0;
  }
  RQ_CHECK(s.apply(overrides, error));
  if (s.ordered != 0) {
    s.journal = s.keyed = 1;
    s.declared = draws.one_of("ordered declared", {1, 1, 2});
  }
  if (s.declared != 0) draw_declarations(s, draws);
  if (s.ordered != 0) lean_to_order(s, draws);
  const bool sparse = draws.maybe("sparse", 7, 1, 1) != 0 || s.aimed != 0;  // Compaction has many moments to aim at.
  if (s.journal != 0 && sparse) lean_to_compaction(s, draws);
  if (s.evicts != 0) lean_to_eviction(s, draws);
  if (s.bulk_ms != 0) lean_to_bulk(s, draws);
  if (s.pullers > 0) draw_pulling(s, draws);
  if (s.forced != 0) lean_to_rare_path(s);
  if (s.library != 0) lean_to_libraries(s, draws);
  if (s.rehearsals != 0) lean_to_rehearsals(s);
  if (s.busy != 0) make_busy(s, draws);
  if (s.life != 0) make_life(s, draws);
  RQ_CHECK(s.apply(overrides, error));
  return s;
}

broker::Config Swarm::config() const {
  broker::Config config;
  config.network.tcp_address = "127.0.0.1:4150";
  config.network.http_address = "127.0.0.1:4151";
  config.storage.data_path = "data";
  config.storage.min_free_bytes = 0;
  config.storage.protective_eviction_enabled = evicts != 0;
  if (evicts != 0) config.storage.disk_pressure_grace_seconds = 0;
  config.security.tls.present = layers > 0 || rude > 0;
  config.storage.feature_level = journal != 0 && raise_ms == 0 ? journal_level() : positive(feature_level);
  config.storage.journal_bytes = positive(journal_bytes);
  config.storage.max_segment_bytes = positive(segment_bytes);
  config.storage.entry_cache_bytes = positive(entry_cache_bytes);
  config.storage.message_index_cache_bytes = positive(index_cache_bytes);
  config.storage.payload_read_queue = positive(read_queue);
  if (latency_ms > 0) {
    config.metrics.latency_quantiles = {"0.5", "0.99"};
    config.metrics.latency_window_ms = positive(latency_ms);
  }
  config.queue.max_message_bytes = positive(body_bytes);
  config.queue.max_ack_gap = positive(ack_gap);
  // Without dead letters, a rejection backs off up to this limit. Ten minutes would outlast the end of a run.
  config.queue.max_defer_ms = positive(std::max<std::int64_t>({dpub_ms, req_ms, 60'000}));
  config.limits.node_gap_bytes = positive(gap_bytes);
  config.limits.node_unique_bytes = positive(unique_bytes);
  config.queue.http_consumers = pullers > 0;
  config.queue.unsynced_finishes = static_cast<std::uint64_t>(unsynced_finishes);
  config.queue.max_finish_delay_ms = static_cast<std::uint64_t>(finish_delay_ms);
  config.queue.ephemeral_queue_messages = positive(ephemeral_queue);
  config.queue.bootstrap_retention_seconds = positive(bootstrap_s);
  config.queue.publish_ack_mode = static_cast<queue::AckMode>(ack_mode);
  config.queue.relaxed_sync_interval_ms = positive(relaxed_ms);
  config.queue.relaxed_sync_messages = positive(relaxed_messages);
  config.storage.maintenance_startup_delay_seconds = positive(collect_s);
  config.security.console_management_enabled = manage_gap_ms > 0;
  if (manage_gap_ms > 0) config.security.console_token_file = Manager::kTokenFile;
  config.queue.max_delivery_attempts = max_attempts > 0 ? positive(max_attempts) : 65'535;
  config.given_keys = {"queue.max_delivery_attempts"};  // So it counts for jobs with keys too.
  if (has_keys()) config.queue.message_timeout_ms = positive(timeout_ms);
  config.queue.message_retention_seconds = positive(retention_s);
  config.storage.scrub_interval_seconds = positive(scrub_s);
  config.storage.scrub_bytes_per_second = positive(scrub_rate);
  config.limits.max_body_bytes = positive(body_bytes);
  config.limits.node_delivery_inflight_messages = positive(slots);
  if (feature_level >= 2) config.limits.connection_delivery_inflight_bytes = 104'857'600;  // the largest message must fit
  config.shutdown.grace_seconds = 5;
  if (declared != 0) config.queue.topics_file = kTopicsFile;
  if (feeds > 0) {
    config.websocket.enabled = true;
    config.websocket.max_connections_per_topic = 2;
    config.websocket.frame_inflight_bytes = config.queue.max_message_bytes + 24;  // of one message at its largest
    config.limits.heartbeat_interval_ms = positive(heartbeat_ms);
  }
  for (std::int64_t i = 0; i < lookups; ++i) config.network.nsqlookupd_tcp_addresses.push_back(Lookups::address(i));
  return config;
}

std::int64_t Swarm::transit_ns() const {
  return 2 * kSecond + 40 * (disk_us + net_us + 1'000 * bulk_ms) * kMicrosecond + (stall > 0 ? 8 * kSecond : 0);
}

std::int64_t Swarm::slow(std::int64_t limit_ns) const {
  constexpr std::int64_t kDiskCallsMax = 5'000;
  return limit_ns + kDiskCallsMax * disk_us * kMicrosecond;
}

std::string Swarm::text() const { return plan_text(*this, keys()); }

bool Swarm::apply(std::string_view pairs, std::string& error) { return apply_plan(*this, keys(), pairs, error); }

}  // namespace rq::sim
