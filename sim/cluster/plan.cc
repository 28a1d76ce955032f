#include "sim/cluster/plan.h"

#include "sim/cluster/crowd.h"
#include "sim/cluster/held_fault.h"
#include "sim/kit/plan_draws.h"

namespace rq::sim::cluster {
namespace {

constexpr Plan::Key kPlanKeys[] = {
    {"brokers", &Plan::brokers},
    {"discoveries", &Plan::discoveries},
    {"proxies", &Plan::proxies},
    {"nsq_producers", &Plan::nsq_producers},
    {"http_producers", &Plan::http_producers},
    {"steady_producers", &Plan::steady_producers},
    {"burst", &Plan::burst},
    {"heartbeat_ms", &Plan::heartbeat_ms},
    {"py_producers", &Plan::py_producers},
    {"cancel_ms", &Plan::cancel_ms},
    {"fenced", &Plan::fenced},
    {"budget_kib", &Plan::budget_kib},
    {"retry_bytes", &Plan::retry_bytes},
    {"kodo", &Plan::kodo},
    {"topics", &Plan::topics},
    {"channels", &Plan::channels},
    {"consumers", &Plan::consumers},
    {"homes", &Plan::homes},
    {"rehome_ms", &Plan::rehome_ms},
    {"moves_back", &Plan::moves_back},
    {"workers", &Plan::workers},
    {"job_ms", &Plan::job_ms},
    {"pull_max", &Plan::pull_max},
    {"long_jobs", &Plan::long_jobs},
    {"crowd", &Plan::crowd},
    {"slow_worker", &Plan::slow_worker},
    {"safety_ms", &Plan::safety_ms},
    {"publishes", &Plan::publishes},
    {"gap_ms", &Plan::gap_ms},
    {"lookup_ms", &Plan::lookup_ms},
    {"age_s", &Plan::age_s},
    {"orderly", &Plan::orderly},
    {"tls", &Plan::tls},
    {"https", &Plan::https},
    {"auth", &Plan::auth},
    {"auth_outage_ms", &Plan::auth_outage_ms},
    {"guests", &Plan::guests},
    {"newcomer", &Plan::newcomer},
    {"owner_away_s", &Plan::owner_away_s},
    {"quitters", &Plan::quitters},
    {"notice_ms", &Plan::notice_ms},
    {"drained_ms", &Plan::drained_ms},
    {"kill_ms", &Plan::kill_ms},
    {"power_loss_ms", &Plan::power_loss_ms},
    {"drain_ms", &Plan::drain_ms},
    {"freeze_ms", &Plan::freeze_ms},
    {"sync_error_ms", &Plan::sync_error_ms},
    {"hang_ms", &Plan::hang_ms},
    {"lasting", &Plan::lasting},
    {"held", &Plan::held},
    {"moves", &Plan::moves},
    {"cut_ms", &Plan::cut_ms},
    {"discovery_ms", &Plan::discovery_ms},
    {"proxy_ms", &Plan::proxy_ms},
    {"kube", &Plan::kube},
    {"slice_lag_ms", &Plan::slice_lag_ms},
    {"api_trouble", &Plan::api_trouble},
    {"api_ms", &Plan::api_ms},
    {"token_ms", &Plan::token_ms},
    {"reset", &Plan::reset},
    {"net_us", &Plan::net_us},
    {"disk_us", &Plan::disk_us},
    {"bystanders", &Plan::bystanders},
    {"sickness", &Plan::sickness},
};

}  // namespace

std::span<const Plan::Key> Plan::keys() { return kPlanKeys; }

Plan Plan::draw(const Random& random) {
  Plan plan;
  const PlanDraws draws(random);
  plan.brokers = draws.one_of("brokers", {1, 2, 3, 3, 4});
  plan.discoveries = draws.one_of("discoveries", {1, 2, 2});
  plan.proxies = draws.one_of("proxies", {1, 1, 2});
  plan.nsq_producers = draws.one_of("nsq_producers", {1, 2, 3});
  plan.http_producers = draws.one_of("http_producers", {0, 1, 2});
  plan.topics = draws.one_of("topics", {1, 2, 3});
  plan.channels = draws.one_of("channels", {1, 1, 2});
  plan.consumers = draws.one_of("consumers", {1, 1, 2});
  plan.safety_ms = draws.one_of("safety_ms", {20'000, 40'000, 60'000});
  plan.publishes = draws.one_of("publishes", {20, 100, 300});
  plan.gap_ms = plan.safety_ms / plan.publishes;
  plan.lookup_ms = draws.one_of("lookup_ms", {500, 2'000, 10'000});
  plan.age_s = draws.one_of("age_s", {0, 0, 3, 20});
  plan.kill_ms = draws.maybe("kill_ms", 4, 4'000, 30'000);
  plan.power_loss_ms = draws.maybe("power_loss_ms", 2, 4'000, 30'000);
  plan.drain_ms = draws.maybe("drain_ms", 3, 5'000, 30'000);
  plan.moves = draws.one_of("moves", {0, 0, 1, 2});
  plan.cut_ms = draws.maybe("cut_ms", 4, 2'000, 15'000);
  plan.discovery_ms = draws.maybe("discovery_ms", 3, 3'000, 20'000);
  plan.proxy_ms = draws.maybe("proxy_ms", 2, 5'000, 30'000);
  plan.kube = draws.maybe("kube", 4, 1, 1);
  plan.slice_lag_ms = draws.one_of("slice_lag_ms", {10, 1'000, 3'000});
  plan.api_trouble = draws.maybe("api_trouble", 4, 5, 200);
  plan.api_ms = draws.maybe("api_ms", 3, 5'000, 20'000);
  plan.token_ms = draws.maybe("token_ms", 4, 2'000, 20'000);
  plan.reset = draws.maybe("reset", 2, 1, 4);
  plan.net_us = draws.one_of("net_us", {20, 200, 5'000, 20'000});
  plan.disk_us = draws.one_of("disk_us", {50, 300, 5'000});
  plan.steady_producers = draws.one_of("steady_producers", {1, 1, 2});
  plan.burst = draws.one_of("burst", {1, 4, 16});
  plan.heartbeat_ms = draws.one_of("heartbeat_ms", {1'000, 6'000, 30'000});
  plan.kodo = draws.one_of("kodo", {0, 0, 0, 0, 1});
  plan.orderly = draws.one_of("orderly", {0, 0, 1});
  plan.notice_ms = draws.one_of("notice_ms", {0, 5'000});
  plan.drained_ms = draws.one_of("drained_ms", {0, 12'000});
  plan.py_producers = draws.one_of("py_producers", {0, 1, 1});
  plan.fenced = draws.maybe("fenced", 3, 1, 1);
  plan.cancel_ms = draws.maybe("cancel_ms", 3, 300, 1'500);
  plan.budget_kib = draws.maybe("budget_kib", 3, 12, 48);
  plan.retry_bytes = draws.maybe("retry_bytes", 2, 300, 3'000);
  plan.freeze_ms = draws.maybe("freeze_ms", 2, 8'000, 30'000);
  plan.sync_error_ms = draws.maybe("sync_error_ms", 2, 3'000, 20'000);
  plan.guests = draws.maybe("guests", 5, 1, 1);
  plan.newcomer = draws.maybe("newcomer", 3, 1, 1);
  plan.owner_away_s = draws.one_of("owner_away_s", {0, 0, 0, 60, 60, 60, 60, 8'000});
  plan.quitters = draws.maybe("quitters", 4, 1, 1);
  plan.sickness = draws.one_of("sickness", {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11});
  plan.hang_ms = draws.maybe("hang_ms", 2, 8'000, 30'000);
  // A lone Broker gets only the lasting faults that leave something to demand.
  plan.lasting = plan.brokers == 1 ? draws.one_of("lasting", {0, 5, 8}) : draws.one_of("lasting", {0, 1, 2, 3, 4, 5, 6, 7, 8});
  plan.tls = draws.maybe("tls", 2, 1, 1);
  plan.https = draws.maybe("https", 3, 1, 2);
  plan.auth = draws.maybe("auth", 3, 1, 2);
  plan.auth_outage_ms = draws.maybe("auth_outage_ms", 4, 10'000, 30'000);
  plan.workers = draws.maybe("workers", 3, 1, 4);
  if (plan.workers > 0) plan.job_ms = draws.one_of("job_ms", {0, 20, 200});
  if (plan.workers > 0) plan.slow_worker = draws.maybe("slow_worker", 1, 1, 1);
  plan.pull_max = draws.one_of("pull_max", {0, 2, 8, 100});
  plan.long_jobs = draws.maybe("long_jobs", 3, 10, 100);
  plan.crowd = draws.maybe("crowd", 3, Crowd::kWatchesMax - 1, Crowd::kWatchesMax + 1);
  plan.homes = draws.maybe("homes", 3, 1, 3);
  plan.rehome_ms = draws.maybe("rehome_ms", 4, 1'000, 20'000);
  plan.moves_back = draws.maybe("moves_back", 4, 1, 1);
  const auto held = [&](const char* key, std::uint64_t eighths, Held first, Held last) {
    if (plan.held == 0) plan.held = draws.maybe(key, eighths, static_cast<std::int64_t>(first), static_cast<std::int64_t>(last));
  };
  if (plan.tls > 0) held("held certificate", 3, Held::broker_certificate_expires, Held::proxy_trusts_another_ca);
  if (plan.auth > 0)
    held("held auth", 1, plan.auth == 1 ? Held::auth_server_fails : Held::service_revoked, Held::service_revoked);
  held("held", 1, Held::broker_dead, Held::leak_through_proxy);
  held("held setting", 1, plan.auth == 2 ? Held::grant_misspelt : Held::size_limit_too_low,
       plan.auth > 0 ? Held::size_limit_too_low : Held::worker_rate_too_low);
  return plan;
}

}  // namespace rq::sim::cluster
