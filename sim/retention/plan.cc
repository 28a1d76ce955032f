#include "sim/retention/plan.h"

#include "sim/kit/plan_draws.h"

namespace rq::sim::retention {

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {
      {"steps", &Plan::steps},
      {"level", &Plan::level},
      {"segment_bytes", &Plan::segment_bytes},
      {"index_cache_bytes", &Plan::index_cache_bytes},
      {"bootstrap_s", &Plan::bootstrap_s},
      {"body_bytes", &Plan::body_bytes},
      {"batch", &Plan::batch},
      {"delays", &Plan::delays},
      {"limits", &Plan::limits},
      {"history", &Plan::history},
      {"slips", &Plan::slips},
      {"imported", &Plan::imported},
      {"provisional", &Plan::provisional},
      {"edits", &Plan::edits},
      {"rewinds", &Plan::rewinds},
      {"redrives", &Plan::redrives},
      {"channels", &Plan::channels},
      {"ttls", &Plan::ttls},
      {"shortages", &Plan::shortages},
      {"evictions", &Plan::evictions},
      {"ephemerals", &Plan::ephemerals},
      {"clock_steps", &Plan::clock_steps},
      {"broadcasts", &Plan::broadcasts},
      {"promises", &Plan::promises},
      {"cancels", &Plan::cancels},
      {"restarts", &Plan::restarts},
  };
  return kAll;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.level = draws.one_of("level", {1, 2, 3, 3, 3});
  plan.segment_bytes = draws.one_of("segment_bytes", {1'000, 4'000, 4'000, 30'000, 100 << 20});
  plan.index_cache_bytes = draws.one_of("index_cache_bytes", {70'000, 64 << 20});
  plan.bootstrap_s = draws.one_of("bootstrap_s", {1, 1, 90});
  plan.body_bytes = draws.one_of("body_bytes", {40, 400, 400, 3'000});
  plan.batch = draws.one_of("batch", {1, 4, 20});
  plan.delays = draws.one_of("delays", {0, 20, 20, 200});
  plan.limits = draws.maybe("limits", 6, 1, 1);
  plan.history = draws.maybe("history", 6, 1, 1);
  plan.slips = draws.maybe("slips", 4, 1, 1);
  plan.imported = draws.maybe("imported", 1, 1, 100);
  plan.provisional = draws.maybe("provisional", 2, 1, 1);
  plan.edits = draws.maybe("edits", 7, 1, 3);
  plan.rewinds = draws.maybe("rewinds", 6, 1, 3);
  plan.redrives = draws.maybe("redrives", 4, 1, 3);
  plan.channels = draws.maybe("channels", 4, 1, 2);
  plan.ttls = draws.maybe("ttls", 2, 1, 1);
  plan.shortages = draws.maybe("shortages", 3, 1, 1);
  plan.restarts = draws.maybe("restarts", 6, 1, 3);
  plan.evictions = draws.maybe("evictions", 2, 1, 1);
  plan.ephemerals = draws.maybe("ephemerals", 3, 1, 1);
  plan.clock_steps = draws.maybe("clock_steps", 2, 1, 1);
  plan.broadcasts = draws.maybe("broadcasts", 2, 1, 3);
  plan.promises = draws.maybe("promises", 2, 1, 1);
  plan.cancels = draws.maybe("cancels", 4, 1, 4);
  return plan;
}

void Plan::configure(broker::Config& config) const {
  config.storage.feature_level = static_cast<std::uint64_t>(level);
  config.storage.journal_bytes = 65'536;
  config.storage.max_segment_bytes = static_cast<std::uint64_t>(segment_bytes);
  config.storage.message_index_cache_bytes = static_cast<std::uint64_t>(index_cache_bytes);
  config.storage.maintenance_startup_delay_seconds = 0;
  config.queue.bootstrap_retention_seconds = static_cast<std::uint64_t>(bootstrap_s);
  config.storage.protective_eviction_enabled = evictions > 0;
  config.storage.disk_pressure_grace_seconds = 0;
  config.queue.ephemeral_queue_messages = 5;
  config.queue.ephemeral_channels_consume = config.queue.bootstrap_window_yields = broadcasts > 0;
  config.queue.max_delivery_attempts = 0;
  config.security.open_bodies = true;
  config.queue.topics_file = "topics.toml";
  config.in_pod = true;  // There a missing file counts as empty.
  if (imported > 0) config.storage.nsqd_data_path = "nsq";
  if (imported > 0) config.storage.data_path = "nsq/rustqueue-data";
  if (provisional != 0) config.node.discovery_urls = {"http://127.0.0.1:4161"};  // The user answers in its place.
}

}  // namespace rq::sim::retention
