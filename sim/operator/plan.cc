#include "sim/operator/plan.h"

#include "sim/kit/plan_draws.h"

namespace rq::sim::ops {
namespace {

constexpr Plan::Key kOperatorKeys[] = {
    {"nodes", &Plan::nodes},         {"operators", &Plan::operators},     {"min_brokers", &Plan::min_brokers},
    {"producers", &Plan::producers}, {"topics", &Plan::topics},           {"safety_ms", &Plan::safety_ms},
    {"publishes", &Plan::publishes}, {"timeout_s", &Plan::timeout_s},     {"spec_ms", &Plan::spec_ms},
    {"node_ms", &Plan::node_ms},     {"pod_ms", &Plan::pod_ms},           {"child_ms", &Plan::child_ms},
    {"disk_ms", &Plan::disk_ms},     {"hold_ms", &Plan::hold_ms},         {"operator_ms", &Plan::operator_ms},
    {"api_ms", &Plan::api_ms},       {"api_trouble", &Plan::api_trouble}, {"api_lag_ms", &Plan::api_lag_ms},
    {"skew_s", &Plan::skew_s},       {"blunder_ms", &Plan::blunder_ms},   {"overtaken", &Plan::overtaken},
    {"walk", &Plan::walk},
};

}  // namespace

std::span<const Plan::Key> Plan::keys() { return kOperatorKeys; }

Plan Plan::draw(const Random& random) {
  Plan plan;
  const PlanDraws draws(random);
  plan.nodes = draws.one_of("nodes", {1, 2, 3, 3, 4});
  plan.operators = draws.one_of("operators", {1, 2, 2});
  plan.min_brokers = draws.one_of("min_brokers", {1, 1, 2});
  plan.producers = draws.one_of("producers", {0, 1, 1, 2});
  plan.topics = draws.one_of("topics", {1, 2});
  plan.safety_ms = draws.one_of("safety_ms", {120'000, 240'000, 480'000});
  plan.publishes = draws.one_of("publishes", {50, 200});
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
  return plan;
}

}  // namespace rq::sim::ops
