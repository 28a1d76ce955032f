#include "sim/console/plan.h"

#include "sim/kit/plan_draws.h"

namespace rq::sim::desk {
namespace {

constexpr Plan::Key kDeskKeys[] = {
    {"brokers", &Plan::brokers},         {"people", &Plan::people},
    {"clients", &Plan::clients},         {"topics", &Plan::topics},
    {"channels", &Plan::channels},       {"safety_ms", &Plan::safety_ms},
    {"tombstone_s", &Plan::tombstone_s}, {"change_ms", &Plan::change_ms},
    {"publish_ms", &Plan::publish_ms},   {"client_changes", &Plan::client_changes},
    {"spread", &Plan::spread},           {"rush", &Plan::rush},
    {"console_ms", &Plan::console_ms},   {"broker_ms", &Plan::broker_ms},
    {"power_ms", &Plan::power_ms},       {"slow_ms", &Plan::slow_ms},
    {"api_ms", &Plan::api_ms},           {"discovery_ms", &Plan::discovery_ms},
    {"ambush", &Plan::ambush},           {"api_trouble", &Plan::api_trouble},
    {"api_lag_ms", &Plan::api_lag_ms},   {"disk_us", &Plan::disk_us},
    {"letters", &Plan::letters},
};

}  // namespace

std::span<const Plan::Key> Plan::keys() { return kDeskKeys; }

Plan Plan::draw(const Random& random) {
  Plan plan;
  const PlanDraws draws(random);
  plan.brokers = draws.one_of("brokers", {1, 2, 3, 3, 3});
  plan.people = draws.one_of("people", {1, 2, 3});
  plan.clients = draws.one_of("clients", {1, 2, 3});
  plan.topics = draws.one_of("topics", {1, 2, 4});
  plan.channels = draws.one_of("channels", {1, 2});
  plan.safety_ms = draws.one_of("safety_ms", {60'000, 120'000, 240'000});
  plan.tombstone_s = draws.one_of("tombstone_s", {15, 30, 60});
  plan.change_ms = draws.one_of("change_ms", {500, 2'000, 5'000});
  plan.publish_ms = draws.one_of("publish_ms", {100, 300, 1'000});
  plan.client_changes = draws.maybe("client_changes", 6, 10, 200);
  plan.spread = draws.one_of("spread", {1'024, 1'024, 1'024, 200, 30});
  plan.rush = draws.maybe("rush", 4, 200, 1'024);
  plan.console_ms = draws.maybe("console_ms", 3, 5'000, 40'000);
  plan.broker_ms = draws.maybe("broker_ms", 3, 10'000, 60'000);
  plan.power_ms = draws.maybe("power_ms", 2, 10'000, 60'000);
  plan.slow_ms = draws.maybe("slow_ms", 3, 5'000, 40'000);
  plan.api_ms = draws.maybe("api_ms", 2, 10'000, 60'000);
  plan.discovery_ms = draws.maybe("discovery_ms", 2, 10'000, 60'000);
  plan.ambush = draws.maybe("ambush", 4, 20, 300);
  plan.api_trouble = draws.maybe("api_trouble", 4, 5, 100);
  plan.api_lag_ms = draws.maybe("api_lag_ms", 4, 10, 5'000);
  plan.disk_us = draws.one_of("disk_us", {50, 300, 5'000});
  return plan;
}

}  // namespace rq::sim::desk
