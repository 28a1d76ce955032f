#include "sim/operator/walk.h"

#include <algorithm>
#include <vector>

#include "sim/operator/blunders.h"
#include "sim/operator/events.h"
#include "sim/operator/runbook.h"

namespace rq::sim::ops {

namespace {

constexpr std::int64_t kStormNs = 60 * kSecond, kStormEvents = 300;  // at most
constexpr std::int64_t kLullSeconds = 90;                            // at most

struct EventKind {
  const char* name;
  std::int64_t Plan::*pause_ms;
  bool (*happen)(Site&, Random&);
  std::size_t weight;  // in a storm
};
constexpr EventKind kEventKinds[] = {
    {"spec", &Plan::spec_ms, &change_spec, 12},  {"node", &Plan::node_ms, &hurt_node, 3},
    {"pod", &Plan::pod_ms, &touch_pod, 3},       {"child", &Plan::child_ms, &touch_child, 3},
    {"disk", &Plan::disk_ms, &fill_disk, 2},     {"operator", &Plan::operator_ms, &hurt_operator, 1},
    {"api", &Plan::api_ms, &kill_api, 1},        {"scale", &Plan::scale_ms, &scale, 1},
    {"blunder", &Plan::blunder_ms, &blunder, 5},
};

void trouble_api(Site& site, const Plan& plan) {
  ApiFaults& faults = site.k8s().server().faults;
  const auto rate = static_cast<std::uint32_t>(plan.api_trouble);
  faults.lose_request = faults.lose_answer = faults.cut_answer = faults.late = faults.throttle = faults.fail = rate / 4;
  faults.forget = faults.end_watch = rate;
  faults.overtaken = static_cast<std::uint32_t>(plan.overtaken);
  faults.lag_ns_max = plan.api_lag_ms * kMillisecond;
}

// Of the kinds that `weather` has. Gives how many events it had.
std::int64_t storm(Site& site, Traffic& traffic, const Plan& weather, std::int64_t events_max, Random& draws) {
  constexpr std::uint64_t kPausesMs[] = {50, 200, 1'000, 8'000};  // at most
  const std::uint64_t pause_ms = kPausesMs[draws.below(4)];
  std::vector<const EventKind*> kinds;
  for (const EventKind& kind : kEventKinds)
    if (weather.*kind.pause_ms != 0) kinds.insert(kinds.end(), kind.weight, &kind);
  trouble_api(site, weather);
  World& world = site.world();
  const Instant end = world.now() + kStormNs;
  std::int64_t events = 0;
  while (!kinds.empty() && events < events_max && world.now() < end && !site.failed()) {
    const EventKind& kind = *kinds[draws.below(kinds.size())];
    traffic.stir();
    if (kind.happen(site, draws)) ++events;
    world.run_for(static_cast<std::int64_t>(1 + draws.below(pause_ms)) * kMillisecond);
  }
  return events;
}

}  // namespace

// A burst of publishes begins shortly before each event.
void schedule_events(Site& site, Traffic& traffic) {
  trouble_api(site, site.plan());
  for (const EventKind& kind : kEventKinds)
    site.timetable().every(kind.name, site.plan().*kind.pause_ms, [&site, &traffic, &kind](Random& draws) {
      traffic.stir();
      site.world().at(static_cast<std::int64_t>(draws.below(200)) * kMillisecond, [&site, &kind, &draws] {
        if (!site.calm) kind.happen(site, draws);
      });
    });
}

void walk(Site& site, Traffic& traffic) {
  const Plan& plan = site.plan();
  for (std::int64_t left = plan.walk, number = 0; left > 0 && !site.failed(); ++number) {
    Random draws = site.world().random("walk").split(std::to_string(number));
    const Plan weather = Plan::draw(draws);
    left -= storm(site, traffic, weather, std::min(left, kStormEvents), draws);
    if (draws.chance(256)) continue;
    reset(site);
    site.world().run_for(static_cast<std::int64_t>(draws.below(kLullSeconds)) * kSecond);
  }
}

}  // namespace rq::sim::ops
