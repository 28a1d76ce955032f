#include "sim/gaps/plan.h"

#include "sim/kit/plan_draws.h"

namespace rq::sim::gaps {

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kAll[] = {
      {"level", &Plan::level},
      {"budget", &Plan::budget},
      {"rdy", &Plan::rdy},
      {"hog", &Plan::hog},
      {"order", &Plan::order},
      {"topics", &Plan::topics},
      {"channels", &Plan::channels},
      {"bytes_each", &Plan::bytes_each},
      {"ordinary_every", &Plan::ordinary_every},
      {"restart_round", &Plan::restart_round},
  };
  return kAll;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.level = draws.one_of("level", {1, 3});
  plan.budget = draws.maybe("budget", 8, 24'000, 48'000);
  plan.rdy = draws.one_of("rdy", {4, 32, 200});
  plan.hog = draws.maybe("hog", 3, requeued_backlog, undeclared_delays);
  plan.order = draws.one_of("order", {campaign, campaign, waves, few_early, jitter, steady});
  plan.topics = draws.one_of("topics", {1, 1, 2});
  plan.channels = draws.one_of("channels", {1, 2, 4});
  plan.bytes_each = draws.one_of("bytes_each", {4, 8, 16, 40});
  plan.ordinary_every = draws.one_of("ordinary_every", {0, 0, 0, 1, 20});
  plan.restart_round = draws.maybe("restart_round", 4, 1, kRounds);
  return plan;
}

}  // namespace rq::sim::gaps
