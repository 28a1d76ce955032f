// What an outage may cost, and what --rate promises.
#include <fmt/format.h>

#include "sim/worker/oracles.h"

namespace rq::sim::worker {
namespace {

constexpr std::int64_t kDeliveriesMax = 15;

std::int64_t lost_attempts(const Record& record) {
  std::int64_t lost = 0;
  for (const Job& job : record.jobs)
    lost += !job.letter_cause.empty() ? kDeliveriesMax : job.runs.empty() ? 0 : job.runs.back().attempts - 1;
  return lost;
}

void judge_cost(const Plan& plan, Record& record) {
  const bool can_park = plan.outage_s <= 180 && plan.job_ms <= 700 && plan.rdy_max >= plan.jobs && record.stops.empty();
  if (plan.hold_s != Plan::kNoHold || (plan.old_brokers > 0 && !can_park)) return;
  if (const std::int64_t lost = lost_attempts(record); lost > 0)
    record.object(fmt::format("K9: an outage of {} s has cost {} attempts", plan.outage_s, lost), record.outage.to);
}

// Each new worker has to notice the outage first.
void judge_pause(const Plan& plan, Record& record) {
  std::int64_t requests = 0;
  for (const Job& job : record.jobs) {
    requests += std::ranges::count_if(
        job.runs, [&](const Run& run) { return run.began >= record.outage.from && run.began < record.outage.to; });
    for (std::size_t i = 1; i < job.sightings.size() && !plan.is_old(job.broker); ++i) {
      const Instant since = job.sightings[i - 1].at, at = job.sightings[i].at;
      const auto is_near = [&](const Run& run) { return run.began <= at + kSecond && at <= run.ended + kSecond; };
      if (record.outage_listens && at < record.outage.to && std::ranges::none_of(job.runs, is_near))
        record.object(fmt::format("K10: job {} is in flight, and doesn't run", &job - record.jobs.data()), since);
    }
  }
  if (requests > 2 * plan.outage_s + (150 + 2 * plan.parallel) * (1 + std::ssize(record.stops)))
    record.object(fmt::format("K10: the function gets {} requests in an outage of {} s", requests, plan.outage_s));
}

void judge_waits(Record& record) {
  for (const Job& job : record.jobs) {
    for (const Sighting& sighting : job.sightings) {
      const auto first = std::ranges::find(job.runs, sighting.attempts, &Run::attempts);
      if (first != job.runs.end() && first->began > sighting.at + 100 * kMillisecond && record.unreachable.empty())
        record.object(fmt::format("K13: job {} was taken {} ms before its first run", &job - record.jobs.data(),
                                  (first->began - sighting.at) / kMillisecond),
                      first->began);
    }
  }
}

}  // namespace

void judge_outage(const Plan& plan, Record& record) {
  Plan without_stops = plan;
  without_stops.stop_ms = 0;
  if (!without_stops.calm_but_for_outage() || plan.bad > 0) return;
  judge_cost(plan, record);
  if (plan.hold_s > 0) judge_pause(plan, record);
}

void judge_pace(const Plan& plan, Record& record, Figures& figures) {
  const ctl::Rate rate = plan.worker_rate();
  std::vector<Instant> starts;
  for (const Job& job : record.jobs)
    for (const Run& run : job.runs) starts.push_back(run.began);
  std::sort(starts.begin(), starts.end());
  for (std::size_t last = rate.runs; last < starts.size(); ++last) {
    const Instant from = starts[last - rate.runs];
    const auto new_worker = [&](const Span& stop) { return from <= stop.to && stop.to <= starts[last]; };
    if (starts[last] - from < rate.per_ns && std::ranges::none_of(record.stops, new_worker))
      record.object(fmt::format("K11: {} runs began within {} ms", rate.runs + 1, (starts[last] - from) / kMillisecond),
                    starts[last]);
  }
  if (!plan.undisturbed()) return;
  judge_waits(record);
  const bool has_room = plan.parallel * 30'000 > plan.pace * (plan.job_ms + 20);
  if (plan.bad > 0 || plan.gap_ms > 0 || !has_room || starts.size() < 2) return;
  const std::int64_t percent = 100 * (std::ssize(starts) - 1) * (60 * kSecond / plan.pace) / (starts.back() - starts.front() + 1);
  figures.peaks["lag behind --rate (%)"] = 100 - percent;
  if (percent < 90) record.object(fmt::format("K12: the worker reaches {} % of its --rate", percent));
}

}  // namespace rq::sim::worker
