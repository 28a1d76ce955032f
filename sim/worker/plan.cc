#include "sim/worker/plan.h"

#include <algorithm>
#include <array>

#include "sim/kit/plan_draws.h"

namespace rq::sim::worker {
namespace {

constexpr std::int64_t kNoHold = Plan::kNoHold;

// The worker must be able to park the whole row, so the Brokers keep their default limit on RDY.
Plan with_row(Plan plan, const PlanDraws& draws) {
  using enum Bad;
  constexpr Bad kKinds[] = {status_503, status_429, status_502, drops};
  plan.twin = 1;
  plan.trouble_s = 600;
  plan.rdy_max = 2'500;
  plan.parallel = draws.one_of("row_places", {1, 1, 2, 4, 8, 16, 64});
  plan.hold_s = draws.one_of("row_hold_s", {0, kNoHold, kNoHold, kNoHold});
  plan.bad = static_cast<std::int64_t>(kKinds[draws.one_of("row_kind", {0, 1, 2, 3})]);
  plan.row = 100;
  plan.row_at = draws.one_of("row_at", {0, 0, 20, 300});
  plan.jobs = plan.row_at + plan.row + 200;
  plan.job_ms = draws.one_of("row_job_ms", {5, 50, 200, 200 * plan.parallel});
  if (plan.job_ms > 1'000) plan.job_ms = 1'000;
  return plan;
}

// The worker has run some jobs before the outage, and many wait behind it.
Plan with_long_outage(Plan plan, const PlanDraws& draws) {
  plan.twin = plan.bad = 0;
  plan.outage_s = draws.one_of("long_outage_s", {180, 180, 180, 180, 400, 400, 1'000, 10'800});
  plan.job_ms = draws.one_of("outage_job_ms", {50, 700, 8'000, 8'000});
  if (plan.outage_s == 10'800) {
    plan.parallel = 8;
  } else if (plan.outage_s > 180) {
    plan.hold_s = draws.one_of("outage_hold_s", {0, 60, kNoHold, kNoHold});
  }
  plan.outage_at_s = 1 + 2 * plan.job_ms / 1'000;
  plan.jobs = plan.parallel * plan.outage_at_s * 1'000 / plan.job_ms + 220;
  plan.trouble_s = plan.outage_at_s + plan.outage_s + 900;
  plan.stop_ms = draws.maybe("outage_stops", 3, 1, 1) * plan.outage_s * 200;
  return plan;
}

// The places could do more than twice as much as --rate allows.
Plan with_pace(Plan plan, const PlanDraws& draws) {
  plan.twin = 0;
  plan.command = draws.maybe("command", 2, 1, 1);
  plan.pace = draws.one_of("pace", {30, 60, 500, 600, 3'000, 12'000});
  plan.skewed = draws.maybe("skewed", 5, 1, 2);
  plan.job_ms = draws.one_of("pace_job_ms", {5, 50, plan.pace > 600 ? 50 : 700});
  plan.parallel = std::max(plan.parallel, 1 + plan.pace * (plan.job_ms + 20) / 30'000);
  plan.jobs = std::min<std::int64_t>(plan.pace * 5 / 4, 700);
  plan.bad *= draws.maybe("pace_bad", 4, 1, 1);
  if (plan.bad_kind() == Bad::dies) plan.bad_every = plan.jobs, plan.burst = 1;
  return plan;
}

// Every job outlasts the Broker's limit on a delivery, and some of them then fail.
Plan with_short_lease(Plan plan, const PlanDraws& draws) {
  plan.twin = plan.bad = 0;
  plan.command = draws.maybe("command", 2, 1, 1);
  plan.lease_s = draws.one_of("lease_s", {3, 7});
  plan.job_ms = 8'000;
  plan.jobs = draws.one_of("lease_jobs", {1, 2, 4}) * plan.parallel;
  plan.flaky = 300;
  return plan;
}

// The first few jobs are bad. Healthy ones keep coming for long enough that those can use up their attempts.
Plan with_poison(Plan plan, const PlanDraws& draws) {
  using enum Bad;
  constexpr Bad kKinds[] = {status_503, status_429, status_502, drops, dies, dies};
  plan.twin = plan.retry_after_s = 0;
  plan.bad = static_cast<std::int64_t>(kKinds[draws.one_of("poison_kind", {0, 1, 2, 3, 4, 5})]);
  plan.deliveries = draws.one_of("deliveries", {1, 3});
  plan.row = draws.one_of("poisons", {1, 1, 3});
  plan.job_ms = draws.one_of("poison_job_ms", {50, 700, plan.parallel > 2 ? 8'000 : 700});
  plan.gap_ms = 3'000;
  plan.jobs = 200;
  plan.trouble_s = 900;
  return plan;
}

}  // namespace

ctl::Rate Plan::worker_rate() const {
  const auto runs = static_cast<std::uint64_t>(pace);
  return runs % 60 == 0 ? ctl::Rate{runs / 60, kSecond} : ctl::Rate{runs, 60 * kSecond};
}

std::span<const Plan::Key> Plan::keys() {
  static constexpr Key kKeys[] = {
      {"brokers", &Plan::brokers},
      {"level", &Plan::level},
      {"unsynced_finishes", &Plan::unsynced_finishes},
      {"rdy_max", &Plan::rdy_max},
      {"old_brokers", &Plan::old_brokers},
      {"deliveries", &Plan::deliveries},
      {"parallel", &Plan::parallel},
      {"command", &Plan::command},
      {"hold_s", &Plan::hold_s},
      {"pace", &Plan::pace},
      {"backoff_ms", &Plan::backoff_ms},
      {"count", &Plan::count},
      {"headers_ms", &Plan::headers_ms},
      {"secret_ms", &Plan::secret_ms},
      {"skewed", &Plan::skewed},
      {"jobs", &Plan::jobs},
      {"job_ms", &Plan::job_ms},
      {"gap_ms", &Plan::gap_ms},
      {"streams", &Plan::streams},
      {"head_bytes", &Plan::head_bytes},
      {"lease_s", &Plan::lease_s},
      {"bad", &Plan::bad},
      {"bad_every", &Plan::bad_every},
      {"burst", &Plan::burst},
      {"row", &Plan::row},
      {"row_at", &Plan::row_at},
      {"slow_refusals", &Plan::slow_refusals},
      {"retry_after_s", &Plan::retry_after_s},
      {"flaky", &Plan::flaky},
      {"rate", &Plan::rate},
      {"bucket", &Plan::bucket},
      {"capacity", &Plan::capacity},
      {"outage_s", &Plan::outage_s},
      {"outage_at_s", &Plan::outage_at_s},
      {"restart_ms", &Plan::restart_ms},
      {"fault_ms", &Plan::fault_ms},
      {"admin_ms", &Plan::admin_ms},
      {"stop_ms", &Plan::stop_ms},
      {"trouble_s", &Plan::trouble_s},
      {"twin", &Plan::twin},
  };
  return kKeys;
}

Plan Plan::draw(const Random& random) {
  const PlanDraws draws(random);
  Plan plan;
  plan.twin = draws.maybe("twin", 2, 1, 1);
  plan.brokers = draws.one_of("brokers", {1, 2, 3});
  plan.old_brokers = draws.maybe("old_brokers", 2, 1, plan.brokers);
  plan.level = draws.one_of("level", {1, 3});
  plan.unsynced_finishes = draws.one_of("unsynced_finishes", {0, 64});
  plan.rdy_max = draws.one_of("rdy_max", {64, 2'500, 2'500});
  plan.parallel = draws.one_of("parallel", {1, 1, 2, 4, 8, 16});
  plan.streams = draws.maybe("streams", 3, 1, 1);
  plan.bad = draws.maybe("bad", plan.twin > 0 ? 8 : 5, 1 + plan.twin, static_cast<std::int64_t>(Bad::dies));
  plan.burst = draws.one_of("burst", {1, 1, 2, 6});
  plan.slow_refusals = draws.maybe("slow_refusals", 3, 1, 1);
  plan.retry_after_s = draws.one_of("retry_after_s", {0, 0, 0, 2, 120});
  const std::int64_t theme = draws.one_of("theme", {1, 2, 3, 4, 5, 0, 0, 0, 0, 0});
  constexpr std::array kThemes{with_row, with_long_outage, with_pace, with_short_lease, with_poison};
  if (theme > 0) return kThemes[static_cast<std::size_t>(theme - 1)](plan, draws);
  if (plan.twin > 0) {
    plan.hold_s = plan.bad_kind() == Bad::dies ? kNoHold : draws.one_of("twin_hold_s", {0, kNoHold, kNoHold, kNoHold});
    plan.jobs = 800;
    plan.job_ms = plan.parallel * draws.one_of("job_ms", {10, 30, 100});
    if (plan.bad_kind() == Bad::dies) plan.bad_every = plan.jobs, plan.burst = 1;
    return plan;
  }
  plan.command = draws.maybe("command", 1, 1, 1);
  plan.hold_s = draws.one_of("hold_s", {0, 10, 10, kNoHold, kNoHold, kNoHold, kNoHold, kNoHold});
  plan.job_ms = draws.one_of("job_ms", {5, 50, 700, 700, 8'000, 20'000, 70'000});
  plan.jobs = std::min<std::int64_t>(plan.parallel * (3 + 120'000 / plan.job_ms), 250);
  plan.gap_ms = draws.maybe("gap_ms", 3, 20, 390);
  plan.head_bytes = plan.jobs < 30 ? draws.maybe("head_bytes", 2, 1, 40'000) : 0;
  plan.bad_every = draws.one_of("bad_every", {2, 3, 10, 50});
  if (plan.bad_kind() == Bad::dies) plan.bad_every = draws.one_of("killers", {plan.jobs, 50}), plan.burst = 1;
  plan.backoff_ms = draws.one_of("backoff_ms", {1'000, 1'000, 300, 4'000});
  plan.headers_ms = draws.maybe("headers_ms", 2, 3'000, 20'000);
  if (draws.maybe("disturbed", 6, 1, 1) == 0) {
    if (plan.bad == 0) plan.count = draws.maybe("count", 6, plan.jobs / 4, plan.jobs / 2);
    return plan;
  }
  plan.secret_ms = draws.maybe("secret_ms", 2, 10'000, 40'000);
  plan.flaky = draws.maybe("flaky", 2, 10, 100);
  plan.fault_ms = draws.maybe("fault_ms", 2, 3'000, 30'000);
  plan.admin_ms = draws.maybe("admin_ms", 2, 2'000, 20'000);
  plan.stop_ms = draws.maybe("stop_ms", 1, 5'000, 50'000);
  plan.pace = draws.maybe("paced", 2, 1, 1) * draws.one_of("pace", {120, 500, 3'000});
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
