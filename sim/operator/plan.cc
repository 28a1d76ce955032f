#include "sim/operator/plan.h"

#include <algorithm>
#include <utility>

#include "sim/kit/plan_draws.h"

namespace rq::sim::ops {
namespace {

#define RQ_KEY(name) \
  Plan::Key { #name, &Plan::name }
// clang-format off
constexpr Plan::Key kOperatorKeys[] = {
    RQ_KEY(nodes),
    RQ_KEY(operators),
    RQ_KEY(min_brokers),
    RQ_KEY(safety_ms),
    RQ_KEY(tail_s),
    RQ_KEY(timeout_s),
    RQ_KEY(walk),
    RQ_KEY(journal),
    RQ_KEY(raise_ms),
    RQ_KEY(fresh),
    RQ_KEY(bootstrap_s),
    RQ_KEY(age_s),
    RQ_KEY(follow),
    RQ_KEY(ctl),
    RQ_KEY(console),
    RQ_KEY(drill),
    RQ_KEY(lost),
    RQ_KEY(planned),
    RQ_KEY(home),
    RQ_KEY(quiesce_s),
    RQ_KEY(network),
    RQ_KEY(webhook),
    RQ_KEY(collide_ms),
    RQ_KEY(slip_ms),
    RQ_KEY(surge_ms),
    RQ_KEY(reap_ms),
    RQ_KEY(fixed),
    RQ_KEY(renew_ms),
    RQ_KEY(users),
    RQ_KEY(tune_ms),
    RQ_KEY(quiet_topic),
    RQ_KEY(shrink),
    RQ_KEY(replay),
    RQ_KEY(linger),
    RQ_KEY(secure),
    RQ_KEY(external),
    RQ_KEY(balancer_s),
    RQ_KEY(missing),
    RQ_KEY(door_ms),
    RQ_KEY(stall_ms),
    RQ_KEY(held),
    RQ_KEY(full),
    RQ_KEY(reinstall),
    RQ_KEY(declared),
    RQ_KEY(keep_s),
    RQ_KEY(producers),
    RQ_KEY(http_producers),
    RQ_KEY(topics),
    RQ_KEY(channels),
    RQ_KEY(consumers),
    RQ_KEY(bare),
    RQ_KEY(publishes),
    RQ_KEY(defer_ms),
    RQ_KEY(hold_ms),
    RQ_KEY(fickle),
    RQ_KEY(lease_ms),
    RQ_KEY(lookup_ms),
    RQ_KEY(disk_us),
    RQ_KEY(dns_lag_ms),
    RQ_KEY(endpoint_lag_ms),
    RQ_KEY(secret_lag_s),
    RQ_KEY(fragment),
    RQ_KEY(absent_ms),
    RQ_KEY(hang_ms),
    RQ_KEY(scale_ms),
    RQ_KEY(halt_ms),
    RQ_KEY(rotate_ms),
    RQ_KEY(outage_s),
    RQ_KEY(crash_ms),
    RQ_KEY(sync_ms),
    RQ_KEY(blackout_ms),
    RQ_KEY(spec_ms),
    RQ_KEY(blunder_ms),
    RQ_KEY(node_ms),
    RQ_KEY(pod_ms),
    RQ_KEY(child_ms),
    RQ_KEY(disk_ms),
    RQ_KEY(operator_ms),
    RQ_KEY(api_ms),
    RQ_KEY(api_trouble),
    RQ_KEY(overtaken),
    RQ_KEY(api_lag_ms),
    RQ_KEY(skew_s),
    RQ_KEY(kodo),
    RQ_KEY(kodo_early_ms),
    RQ_KEY(kodo_crash_ms),
    RQ_KEY(kodo_accidents),
    RQ_KEY(kodo_ambushes),
    RQ_KEY(kodo_edit_s),
};
// clang-format on
#undef RQ_KEY

}  // namespace

std::span<const Plan::Key> Plan::keys() { return kOperatorKeys; }

Plan Plan::draw(const Random& random) {
  Plan plan;
  const PlanDraws draws(random);
  plan.nodes = draws.one_of("nodes", {1, 2, 3, 3, 4});
  plan.operators = draws.one_of("operators", {1, 2, 2});
  plan.min_brokers = draws.one_of("min_brokers", {1, 1, 2});
  plan.producers = draws.one_of("producers", {1, 1, 2});
  plan.topics = draws.one_of("topics", {1, 2});
  plan.safety_ms = draws.one_of("safety_ms", {60'000, 90'000, 120'000, 180'000});
  plan.tail_s = draws.one_of("tail_s", {20, 60});
  plan.publishes = draws.one_of("publishes", {100, 150, 200});
  plan.timeout_s = draws.one_of("timeout_s", {60, 120, 600});
  plan.spec_ms = draws.maybe("spec_ms", 7, 5'000, 60'000);
  plan.node_ms = draws.maybe("node_ms", 4, 10'000, 100'000);
  plan.pod_ms = draws.maybe("pod_ms", 3, 10'000, 100'000);
  plan.child_ms = draws.maybe("child_ms", 3, 10'000, 100'000);
  plan.disk_ms = draws.maybe("disk_ms", 3, 10'000, 100'000);
  plan.hold_ms = draws.maybe("hold_ms", 4, 100, 10'000);
  plan.operator_ms = draws.maybe("operator_ms", 4, 10'000, 100'000);
  plan.api_ms = draws.maybe("api_ms", 2, 20'000, 100'000);
  plan.api_trouble = draws.maybe("api_trouble", 4, 2, 100);
  plan.api_lag_ms = draws.maybe("api_lag_ms", 4, 10, 3'000);
  plan.skew_s = draws.maybe("skew_s", 4, 1, 3'600);
  plan.blunder_ms = draws.maybe("blunder_ms", 4, 5'000, 60'000);
  plan.overtaken = draws.maybe("overtaken", 3, 10, 300);
  plan.journal = draws.one_of("journal", {0, 1});
  plan.raise_ms = draws.maybe("raise_ms", 2, 10'000, 50'000);
  plan.fresh = draws.one_of("fresh", {0, 1});
  plan.bootstrap_s = draws.one_of("bootstrap_s", {5, 10, 30, 90});
  plan.age_s = draws.one_of("age_s", {0, 10, 300});
  plan.follow = draws.one_of("follow", {0, 1});
  plan.ctl = draws.one_of("ctl", {0, 1, 2, 2});
  plan.console = draws.one_of("console", {0, 1, 2, 2});
  plan.drill = draws.maybe("drill", 2, 1, 1);
  plan.lost = draws.maybe("lost", 1, 1, 3);
  if (plan.lost == 0) plan.lost = draws.maybe("hung for good", 1, 4, 4);
  plan.planned = draws.maybe("planned", 1, 1, 2);
  plan.home = draws.maybe("home", 6, 1, 1);
  plan.quiet_topic = draws.maybe("quiet_topic", 3, 1, 3);
  plan.shrink = draws.maybe("shrink", 3, 1, 3);
  plan.replay = draws.one_of("replay", {0, 1});
  plan.linger = draws.maybe("linger", 2, 2, 5);
  plan.secure = draws.one_of("secure", {0, 1, 2});
  plan.external = draws.maybe("external", 4, 1, 2);
  plan.balancer_s = draws.one_of("balancer_s", {1, 10, 60});
  plan.missing = draws.one_of("missing", {0, 1, 2});
  plan.door_ms = draws.maybe("door_ms", 3, 40'000, 100'000);
  plan.stall_ms = draws.maybe("stall_ms", 2, 30'000, 100'000);
  plan.reinstall = draws.maybe("reinstall", 2, 1, 1);
  // This cluster has no AUTH, and other parts freeze deliveries and pause Channels.
  if (draws.maybe("holds", 2, 1, 1) > 0)
    plan.held = draws.one_of("held", {1, 2, 3, 4, 5, 8, 9, 10, 11, 12, 13, 14, 15, 16, 19, 20, 21, 22, 23, 24, 25});
  plan.full = draws.maybe("full", 3, 1, 4);
  plan.declared = draws.maybe("declared", 2, 1, 2);
  plan.keep_s = draws.one_of("keep_s", {0, 40, 40, 3'600});
  plan.quiesce_s = draws.one_of("quiesce_s", {0, 1, 8, 60});
  plan.network = draws.maybe("network", 3, 1, 1);
  plan.webhook = draws.maybe("webhook", 3, 1, 31);
  plan.collide_ms = draws.maybe("collide_ms", 1, 5'000, 20'000);
  plan.slip_ms = draws.maybe("slip_ms", 2, 20'000, 60'000);
  plan.surge_ms = draws.maybe("surge_ms", 5, 20'000, 60'000);
  plan.reap_ms = draws.maybe("reap_ms", 5, 20'000, 90'000);
  plan.fixed = draws.maybe("fixed", 3, 1, 1);
  plan.renew_ms = draws.maybe("renew_ms", 2, 30'000, 100'000);
  plan.users = draws.maybe("users", 2, 2, 4);
  plan.tune_ms = draws.maybe("tune_ms", 2, 30'000, 60'000);
  plan.http_producers = draws.one_of("http_producers", {0, 1, 1});
  plan.channels = draws.one_of("channels", {1, 2, 2});
  plan.consumers = draws.one_of("consumers", {1, 1, 2});
  plan.bare = draws.maybe("bare", 2, 1, 1);
  plan.defer_ms = draws.one_of("defer_ms", {0, 2'000, 10'000, 40'000});
  plan.fickle = draws.maybe("fickle", 5, 8, 128);
  plan.lease_ms = draws.one_of("lease_ms", {6'000, 15'000});
  plan.lookup_ms = draws.one_of("lookup_ms", {3'000, 5'000, 10'000});
  plan.disk_us = draws.one_of("disk_us", {300, 2'000, 8'000});
  plan.dns_lag_ms = draws.maybe("dns_lag_ms", 4, 500, 30'000);
  plan.endpoint_lag_ms = draws.maybe("endpoint_lag_ms", 4, 200, 5'000);
  plan.secret_lag_s = draws.one_of("secret_lag_s", {5, 20, 60});
  plan.fragment = draws.maybe("fragment", 1, 1, 1);
  plan.absent_ms = draws.maybe("absent_ms", 3, 10'000, 60'000);
  plan.hang_ms = draws.maybe("hang_ms", 3, 10'000, 60'000);
  plan.scale_ms = draws.maybe("scale_ms", 3, 15'000, 60'000);
  plan.halt_ms = draws.maybe("halt_ms", 1, 20'000, 60'000);
  plan.outage_s = draws.maybe("outage_s", 1, 15, 90);
  plan.rotate_ms = draws.maybe("rotate_ms", 2, 30'000, 100'000);
  plan.crash_ms = draws.maybe("crash_ms", 3, 10'000, 60'000);
  plan.sync_ms = draws.maybe("sync_ms", 2, 20'000, 100'000);
  plan.blackout_ms = draws.maybe("blackout_ms", 2, 20'000, 100'000);
  plan.kodo_early_ms = draws.maybe("kodo_early_ms", 6, 40'000, 200'000);
  plan.kodo_crash_ms = draws.maybe("kodo_crash_ms", 6, 60'000, 300'000);
  plan.kodo_accidents = draws.one_of("kodo_accidents", {0, 1, 2});
  plan.kodo_ambushes = draws.one_of("kodo_ambushes", {0, 1, 2});
  plan.kodo_edit_s = draws.maybe("kodo_edit_s", 3, 5, 90);
  return plan;
}

// Only the keys named here keep their values. Every loss of a discovery Pod restarts the grace period, so the migration brings
// its own, counted, faults of that kind.
void Plan::fit_kodo() {
  const Plan drawn = std::exchange(*this, Plan());
  for (const auto key : {&Plan::kodo,          &Plan::kodo_early_ms, &Plan::kodo_crash_ms, &Plan::kodo_accidents,
                         &Plan::kodo_ambushes, &Plan::kodo_edit_s,   &Plan::operators,     &Plan::channels,
                         &Plan::consumers,     &Plan::hold_ms,       &Plan::fickle,        &Plan::lease_ms,
                         &Plan::lookup_ms,     &Plan::disk_us,       &Plan::dns_lag_ms,    &Plan::endpoint_lag_ms,
                         &Plan::fragment,      &Plan::api_trouble,   &Plan::overtaken,     &Plan::api_lag_ms,
                         &Plan::journal})
    this->*key = drawn.*key;
  for (const auto pause : {&Plan::pod_ms, &Plan::disk_ms, &Plan::sync_ms, &Plan::absent_ms, &Plan::hang_ms})
    this->*pause = drawn.*pause == 0 ? 0 : std::max<std::int64_t>(drawn.*pause, 400'000);
  operator_ms = drawn.operator_ms == 0 ? 0 : std::max<std::int64_t>(drawn.operator_ms, 100'000);
  skew_s = std::min<std::int64_t>(drawn.skew_s, 10);
  nodes = min_brokers = 3;
  bootstrap_s = 180;
  timeout_s = 600;
  producers = http_producers = spec_ms = 0;
}

}  // namespace rq::sim::ops
