#include "sim/worker/runner.h"

#include "io/sim/recorder.h"
#include "sim/kit/conclusion.h"
#include "sim/plants/planted.h"
#include "sim/worker/oracles.h"
#include "sim/worker/scene.h"

namespace rq::sim::worker {

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  Plan plan = options.plain ? Plan() : Plan::draw(Random(seed).split("plan"));
  std::string error;
  RQ_CHECK(plan.apply(options.overrides, error));
  if (std::min({plan.brokers, plan.parallel, plan.bad_every, plan.burst, plan.rdy_max}) == 0)
    return {"brokers, parallel, bad_every, burst and rdy_max must be at least 1", plan.text()};
  const Planted bugs(options.plants);
  Scene scene(seed, plan, options.trace);
  scene.play();
  RunResult result{"", plan.text()};
  judge(plan, scene.record, result.figures);
  if (plan.twin > 0 && plan.undisturbed() && scene.record.failure.empty()) {
    if (plan.bad_kind() >= Bad::drops) plan.retry_after_s = 0;  // A crash has no such header, so its twin gets none.
    plan.bad = static_cast<std::int64_t>(Bad::status_500);
    Scene twin(seed, plan, false);
    twin.play();
    scene.record.object(twin.record.failure);
    compare_with_twin(plan, scene.record, twin.record, result.figures);
  }
  for (const Job& job : scene.record.jobs) {
    result.sends += job.acknowledged ? 1 : 0;
    result.acknowledgements += job.had(Run::End::done) ? 1 : 0;
    result.deliveries += job.runs.size();
  }
  result.kills = scene.world.counts().kills;
  result.power_losses = scene.world.counts().power_losses;
  result.failure = scene.record.failure;
  if (scene.record.failed_at) scene.world.recorder().mark_failure(*scene.record.failed_at);
  conclude(scene.world, result);
  return result;
}

}  // namespace rq::sim::worker
