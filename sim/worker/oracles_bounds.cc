// What an outage may cost, and what --rate promises.
#include <fmt/format.h>

#include "sim/worker/oracles.h"

namespace rq::sim::worker {
namespace {

constexpr std::int64_t kDefaultHoldS = 300, kDeliveriesMax = 15;

std::int64_t lost_attempts(const Record& record) {
  std::int64_t lost = 0;
  for (const Job& job : record.jobs)
    lost += !job.letter_cause.empty() ? kDeliveriesMax : job.runs.empty() ? 0 : job.runs.back().attempts - 1;
  return lost;
}

void judge_cost(const Plan& plan, Record& record, Figures& figures) {
  const bool pace_known = plan.job_ms <= 700 || (plan.job_ms <= 8'000 && plan.outage_at_s * kSecond > 2 * plan.job_ns());
  const std::int64_t lost = lost_attempts(record);
  std::int64_t most = INT64_MAX;
  if (plan.hold_s == 0 && !record.outage_listens) {
    most = plan.parallel * (2 + plan.outage_s / kDefaultHoldS);  // with the runs that it breaks
  } else if (plan.hold_s == kDefaultHoldS && plan.outage_s <= 180 && pace_known) {
    most = 0;
  } else if (plan.hold_s == kDefaultHoldS && plan.outage_s <= 10'800 && plan.parallel == 8 && pace_known) {
    most = 500;
    figures.peaks["attempts lost in a long outage"] = lost;
  }
  if (lost > most)
    record.object(fmt::format("K9: an outage of {} s has cost {} attempts", plan.outage_s, lost), record.outage.to);
}

// The hold begins when the job's first run ends, and its end brings a last try.
void judge_holds(const Plan& plan, Record& record, Figures& figures) {
  const std::int64_t hold_ns = (plan.hold_s == 0 && !record.outage_listens ? kDefaultHoldS : plan.hold_s) * kSecond;
  std::int64_t& peak_s = figures.peaks["time beyond --hold (s)"];
  for (const Job& job : record.jobs) {
    for (const Sighting& sighting : job.sightings) {
      if (sighting.at >= record.outage.to) continue;
      const Instant since = std::ranges::find(job.sightings, sighting.attempts, &Sighting::attempts)->at;
      const std::int64_t beyond_ns = sighting.at - since - hold_ns;
      if (plan.calm_but_for_outage() && plan.job_ms <= 8'000) peak_s = std::max(peak_s, beyond_ns / kSecond);
      if (beyond_ns > plan.timeout_ns() + 5 * kSecond)
        record.object(
            fmt::format("K10: job {} is still held {} s after its --hold", &job - record.jobs.data(), beyond_ns / kSecond),
            sighting.at);
    }
  }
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

void judge_outage(const Plan& plan, Record& record, Figures& figures) {
  if (plan.calm_but_for_outage() && plan.bad == 0) judge_cost(plan, record, figures);
  // A rewind or a redrive starts the attempts again, so they no longer tell one delivery from another.
  if (plan.admin_ms == 0) judge_holds(plan, record, figures);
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
