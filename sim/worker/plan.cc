#include "sim/worker/plan.h"

#include <algorithm>

#include "sim/kit/plan_draws.h"

namespace rq::sim::worker {

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kKeys[] = {
      {"brokers", &Plan::brokers},
      {"level", &Plan::level},
      {"unsynced_finishes", &Plan::unsynced_finishes},
      {"rdy_max", &Plan::rdy_max},
      {"parallel", &Plan::parallel},
      {"command", &Plan::command},
      {"hold_s", &Plan::hold_s},
      {"jobs", &Plan::jobs},
      {"job_ms", &Plan::job_ms},
      {"gap_ms", &Plan::gap_ms},
      {"streams", &Plan::streams},
      {"head_bytes", &Plan::head_bytes},
      {"bad", &Plan::bad},
      {"bad_every", &Plan::bad_every},
      {"burst", &Plan::burst},
      {"slow_refusals", &Plan::slow_refusals},
      {"retry_after_s", &Plan::retry_after_s},
      {"flaky", &Plan::flaky},
      {"rate", &Plan::rate},
      {"bucket", &Plan::bucket},
      {"capacity", &Plan::capacity},
      {"outage_s", &Plan::outage_s},
      {"restart_ms", &Plan::restart_ms},
      {"fault_ms", &Plan::fault_ms},
      {"admin_ms", &Plan::admin_ms},
      {"stop_ms", &Plan::stop_ms},
      {"twin", &Plan::twin},
  };
  return kKeys;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.twin = draws.maybe("twin", 2, 1, 1);
  plan.brokers = draws.one_of("brokers", {1, 2, 3});
  plan.level = draws.one_of("level", {1, 3});
  plan.unsynced_finishes = draws.one_of("unsynced_finishes", {0, 64});
  plan.rdy_max = draws.one_of("rdy_max", {64, 2'500, 2'500});
  plan.parallel = draws.one_of("parallel", {1, 1, 2, 4, 8, 16});
  plan.streams = draws.maybe("streams", 3, 1, 1);
  plan.bad = draws.maybe("bad", plan.twin > 0 ? 8 : 5, 1 + plan.twin, static_cast<std::int64_t>(Bad::dies));
  plan.burst = draws.one_of("burst", {1, 1, 2, 6});
  plan.slow_refusals = draws.maybe("slow_refusals", 3, 1, 1);
  plan.retry_after_s = draws.one_of("retry_after_s", {0, 0, 0, 2, 120});
  if (plan.twin > 0) {
    plan.jobs = 800;
    plan.job_ms = plan.parallel * draws.one_of("job_ms", {10, 30, 100});
    if (plan.bad_kind() == Bad::dies) plan.bad_every = plan.jobs, plan.burst = 1;
    return plan;
  }
  plan.command = draws.maybe("command", 1, 1, 1);
  plan.hold_s = draws.one_of("hold_s", {10, 300, 300, 300});
  plan.job_ms = draws.one_of("job_ms", {5, 50, 700, 700, 8'000, 20'000, 70'000});
  plan.jobs = std::min<std::int64_t>(plan.parallel * (3 + 120'000 / plan.job_ms), 250);
  plan.gap_ms = draws.maybe("gap_ms", 3, 20, 390);
  plan.head_bytes = plan.jobs < 30 ? draws.maybe("head_bytes", 2, 1, 40'000) : 0;
  plan.bad_every = draws.one_of("bad_every", {2, 3, 10, 50});
  if (plan.bad_kind() == Bad::dies) plan.bad_every = draws.one_of("killers", {plan.jobs, 50}), plan.burst = 1;
  if (draws.maybe("disturbed", 6, 1, 1) == 0) return plan;
  plan.flaky = draws.maybe("flaky", 2, 10, 100);
  plan.fault_ms = draws.maybe("fault_ms", 2, 3'000, 30'000);
  plan.admin_ms = draws.maybe("admin_ms", 2, 2'000, 20'000);
  plan.stop_ms = draws.maybe("stop_ms", 1, 5'000, 50'000);
  if (plan.command > 0) return plan;
  // A limit just below the worker's own pace is the hardest to tell from bad jobs.
  const std::int64_t close = 1 + plan.parallel * draws.maybe("share", 8, 250, 950) / plan.job_ms;
  plan.rate = draws.maybe("limited", 3, 1, 1) * draws.one_of("rate", {1, 3, 10, 50, close, close, close});
  plan.bucket = draws.one_of("bucket", {1, 1, 10});
  plan.capacity = draws.maybe("capacity", 1, 1, plan.parallel);
  plan.outage_s = draws.maybe("outage_s", 3, 1, 90);
  plan.restart_ms = draws.maybe("restart_ms", 2, 3'000, 40'000);
  return plan;
}

}  // namespace rq::sim::worker
