#include "sim/retention/runner.h"

#include "sim/kit/chaos.h"
#include "sim/kit/conclusion.h"
#include "sim/plants/planted.h"
#include "sim/retention/user.h"

namespace rq::sim::retention {

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  const Random random(seed);
  RunResult result;
  Plan plan = options.plain ? Plan() : Plan::draw(random);
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  const Planted bugs(options.plants);
  SimChaos chaos(random.split("chaos"), 20);
  WorldOptions world;
  world.trace = options.trace;
  BrokerHarness harness(seed, {}, world);
  harness.world().set_chaos(&chaos);
  harness.world().net().fragment = false;
  plan.configure(harness.config());
  User(plan, random.split("user"), harness, result).run();
  conclude(harness.world(), result);
  return result;
}

}  // namespace rq::sim::retention
