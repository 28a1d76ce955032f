#include "sim/bystanders/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/broker/broker_process.h"
#include "sim/kit/plan_draws.h"

namespace rq::sim::bystanders {
namespace {

// A consumer gets through so many messages in about a quarter of a second. Any longer wait behind them is the Broker's doing.
std::int64_t draw_burst(const Plan& plan, const PlanDraws& draws) {
  return std::min(40 * plan.rdy, draws.one_of("burst", {200, 600, 1'500}));
}

void add_poison(Plan& plan, const PlanDraws& draws) { plan.poison = std::min(draw_burst(plan, draws), 3'000 / plan.deliveries); }

void add_history(Plan& plan, const PlanDraws& draws) {
  plan.history = draws.one_of("history", {1, 4, 10});
  plan.history_s = draws.one_of("history_s", {0, 3, 86'400, 86'400});
}

using AddTrouble = void (*)(Plan&, const PlanDraws&);
constexpr AddTrouble kTroubles[] = {
    add_poison,
    add_history,
    [](Plan& plan, const PlanDraws& draws) {
      plan.aged = draws.one_of("aged", {300, 1'000, 3'000});
      if (plan.discards == 0) plan.aged = std::min(plan.aged, 100 * plan.rdy);  // A redrive makes them the consumer's work.
    },
    [](Plan& plan, const PlanDraws& draws) { plan.delays = draw_burst(plan, draws); },
    [](Plan& plan, const PlanDraws&) { plan.outage = 1; },
    [](Plan& plan, const PlanDraws&) { plan.abandoned = 1; },
    [](Plan& plan, const PlanDraws& draws) { plan.full_topic = draws.one_of("full_topic", {1, 2}); },
    [](Plan& plan, const PlanDraws& draws) {
      add_poison(plan, draws);
      plan.full_letters = draws.one_of("full_letters", {1, 2});
    },
    [](Plan& plan, const PlanDraws&) { plan.heavy_letters = 1; },
    [](Plan& plan, const PlanDraws& draws) {
      plan.failing = draws.one_of("failing", {1, 2, 3, 3});
      plan.own_topics = plan.failing > 1 ? draws.maybe("own_topics", 4, 1, 1) : 0;
    },
};

}  // namespace

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {
      {"level", &Plan::level},
      {"unsynced_finishes", &Plan::unsynced_finishes},
      {"rdy", &Plan::rdy},
      {"batch", &Plan::batch},
      {"deliveries", &Plan::deliveries},
      {"retry_ms", &Plan::retry_ms},
      {"iops", &Plan::iops},
      {"disk_mib", &Plan::disk_mib},
      {"segments", &Plan::segments},
      {"eviction", &Plan::eviction},
      {"poison", &Plan::poison},
      {"aged", &Plan::aged},
      {"delays", &Plan::delays},
      {"outage", &Plan::outage},
      {"abandoned", &Plan::abandoned},
      {"full_topic", &Plan::full_topic},
      {"full_letters", &Plan::full_letters},
      {"heavy_letters", &Plan::heavy_letters},
      {"failing", &Plan::failing},
      {"own_topics", &Plan::own_topics},
      {"crowded", &Plan::crowded},
      {"history", &Plan::history},
      {"history_s", &Plan::history_s},
      {"restart", &Plan::restart},
      {"restart_ms", &Plan::restart_ms},
      {"late_peak", &Plan::late_peak},
      {"discards", &Plan::discards},
  };
  return kAll;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.level = draws.one_of("level", {1, 3});
  plan.unsynced_finishes = draws.one_of("unsynced_finishes", {0, 64});
  plan.rdy = draws.one_of("rdy", {4, 32, 200});
  plan.batch = draws.one_of("batch", {1, 2, 4});
  plan.deliveries = draws.one_of("deliveries", {2, 2, 5, 15});
  plan.retry_ms = draws.one_of("retry_ms", {0, 0, 1'000});
  plan.iops = draws.one_of("iops", {3'000, 3'000, 16'000});
  plan.disk_mib = draws.one_of("disk_mib", {125, 125, 1'000});
  plan.discards = draws.maybe("discards", 3, 1, 2);
  Random choice = random.split("troubles");
  for (std::int64_t left = draws.one_of("count", {1, 2, 2, 2}); left > 0; --left)
    kTroubles[choice.below(std::size(kTroubles))](plan, draws);
  if (plan.history > 0 && plan.delays == 0) plan.delays = draws.maybe("reminders", 3, 1, 1);
  if (plan.short_volume()) {
    plan.segments = draws.one_of("segments", {4, 16, 100});
    plan.eviction = draws.maybe("eviction", 3, 1, 1);
    plan.late_peak = draws.maybe("late_peak", 4, 1, 1);
  } else {
    plan.crowded = draws.maybe("crowded", 3, 1, 1);
  }
  plan.restart = draws.maybe("restart", 3, 1, 3);
  // Half of the restarts hit the peak. The others leave `doctor` more than its minute of grace.
  if (plan.restart > 0)
    plan.restart_ms = draws.one_of("at_peak", {0, 1}) == 1
                          ? draws.maybe("restart_ms", 8, 0, 300)
                          : draws.maybe("restart_ms", 8, 4'000, plan.end_ms() - plan.peak_ms() - 80'000);
  return plan;
}

std::string Plan::topic_of_report(std::int64_t channel) const {
  return own_topics > 0 ? fmt::format("reports{}", channel) : "reports";
}

std::int64_t Plan::limit_of(std::string_view topic) const {
  const std::int64_t poison_bytes = std::max<std::int64_t>(poison, 100) * kBodyBytes;
  if (topic == "orders.billing.DLQ" && full_letters > 0) return (poison_bytes + aged * kBodyBytes) / 2;
  if (topic == "orders" && full_letters > 1) return poison_bytes;
  return topic == "exports" && full_topic > 0 ? 16 * kExportBytes : 0;
}

broker::Config Plan::config() const {
  broker::Config out = image_config();
  out.node.broadcast_address = "broker";
  out.storage.feature_level = level;
  out.storage.journal_bytes = 256 << 10;
  out.queue.unsynced_finishes = unsynced_finishes;
  out.queue.max_delivery_attempts = deliveries + 1;
  out.queue.topics_file = "topics.toml";
  if (aged > 0) out.queue.message_retention_seconds = kAgeSeconds;
  if (!short_volume()) return out;
  out.storage.max_segment_bytes = kVolumeBytes / segments;
  out.queue.max_message_bytes = kVolumeBytes / 50;
  out.storage.min_free_bytes = kVolumeBytes / 10;
  out.storage.max_reserve_bytes = 1 << 20;
  out.storage.protective_eviction_enabled = eviction > 0;
  return out;
}

std::string Plan::topics_file() const {
  std::string out;
  const auto declare = [&](const char* name, const char* key, std::int64_t value) {
    out += fmt::format("[[topics]]\nname = \"{}\"\n{} = {}\n", name, key, value);
  };
  if (history > 0 && history_s > 0) declare("events*", "keep_finished_seconds", history_s);
  if (heavy_letters > 0) out += "[[topics]]\nname = \"scans\"\nchannels = [{ name = \"ocr\", max_deliveries = 1 }]\n";
  for (std::int64_t i = 0; i < failing; ++i) {
    if (i == 0 || own_topics > 0) out += fmt::format("[[topics]]\nname = \"{}\"\n", topic_of_report(i));
    out += fmt::format("[[topics.channels]]\nname = \"r{}\"\nmax_deliveries = 1\n", i);
  }
  for (const char* topic : {"orders", "orders.billing.DLQ", "exports"})
    if (limit_of(topic) > 0) declare(topic, "max_backlog_bytes", limit_of(topic));
  if (full_topic > 1) out += "overflow = \"drop_oldest\"\n";
  return out.empty() ? "topics = []\n" : out;
}

}  // namespace rq::sim::bystanders
