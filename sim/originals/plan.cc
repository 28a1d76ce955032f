#include "sim/originals/plan.h"

#include "sim/kit/plan_draws.h"

namespace rq::sim::originals {

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {
      {"level", &Plan::level},         {"jobs", &Plan::jobs},
      {"rounds", &Plan::rounds},       {"requests", &Plan::requests},
      {"spread_us", &Plan::spread_us}, {"rewinds", &Plan::rewinds},
      {"crashes", &Plan::crashes},     {"body_bytes", &Plan::body_bytes},
      {"relaxed", &Plan::relaxed},     {"channels", &Plan::channels},
      {"empties", &Plan::empties},
  };
  return kAll;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.level = draws.one_of("level", {1, 3});
  plan.jobs = draws.one_of("jobs", {2, 6, 12});
  plan.requests = draws.one_of("requests", {2, 3, 5});
  plan.spread_us = draws.one_of("spread_us", {50, 500, 4'000});
  plan.rewinds = draws.maybe("rewinds", 2, 8, 30);
  plan.empties = draws.maybe("empties", 2, 8, 30);
  plan.channels = draws.maybe("channels", 2, 2, 8);
  plan.crashes = draws.maybe("crashes", 2, 3, 12);
  plan.body_bytes = draws.one_of("body_bytes", {8, 8, 8, 20'000});
  plan.relaxed = draws.one_of("relaxed", {0, 0, 0, 1});
  return plan;
}

}  // namespace rq::sim::originals
