// That service returns: after each trouble, and after each backoff.
#include <fmt/format.h>

#include <map>

#include "sim/worker/oracles.h"

namespace rq::sim::worker {
namespace {

// The times before the healing in which fewer than so many runs were open.
std::vector<Span> times_below(std::int64_t places, const Record& record) {
  std::map<Instant, std::int64_t> changes{{record.healed, INT32_MAX}};
  for (const Job& job : record.jobs)
    for (const Run& run : job.runs) ++changes[run.began], --changes[run.ended];
  std::vector<Span> spans;
  Instant since = record.began;
  std::int64_t open = 0;
  for (const auto& [at, change] : changes) {
    if (open >= places) since = at;
    open += change;
    if (open >= places && at > since) spans.push_back({since, at});
  }
  return spans;
}

// The troubles that keep the worker from the jobs of every Broker.
std::vector<Span> common_troubles(const Record& record) {
  std::vector<Span> all{record.outage};
  for (const auto* spans : {&record.unreachable, &record.stops}) all.insert(all.end(), spans->begin(), spans->end());
  return all;
}

}  // namespace

void judge_idleness(const Plan& plan, Record& record) {
  const bool refuses_some = plan.bad_kind() != Bad::none && plan.bad_kind() != Bad::status_500 && plan.bad_kind() != Bad::rejects;
  if (refuses_some || plan.rate + plan.capacity + plan.pace + plan.admin_ms + plan.count > 0) return;
  const std::vector<Span> troubles = common_troubles(record);
  // A reconnect or a retry comes first, and the worker knows that the function is well only when a run has ended.
  const std::int64_t patience_ns = (15 + (plan.outage_s > 0 ? plan.retry_after_s : 0)) * kSecond + 2 * plan.job_ns();
  // Short jobs leave their places empty for much of the time.
  const std::int64_t places = plan.job_ms >= 700 ? plan.parallel : 1;
  for (const Span& lull : times_below(places, record)) {
    for (Span time{lull.from, lull.from + patience_ns}; time.to < lull.to; time = {time.from + kSecond, time.to + kSecond}) {
      if (touches(troubles, time)) continue;
      const auto waits = [&](const Job& job) {
        return job.acknowledged && job.published <= time.from && !job.runs.empty() && job.runs[0].attempts == 1 &&
               job.runs[0].began > time.to && !touches(record.disturbed[job.broker], time);
      };
      if (const auto job = std::ranges::find_if(record.jobs, waits); job != record.jobs.end())
        return record.object(
            fmt::format("K14: job {} has waited for {} s beside a free place", job - record.jobs.begin(), patience_ns / kSecond),
            time.to);
    }
  }
}

void judge_backoffs(const Plan& plan, Record& record) {
  constexpr std::int64_t kBackoffNsMax = 600 * kSecond, kOffersNs = 5 * kSecond;
  if (!plan.undisturbed() || plan.bad_kind() != Bad::status_500 || plan.pace > 0) return;
  const std::vector<Span> idle = times_below(1, record);
  for (const Job& job : record.jobs) {
    for (std::size_t i = 1; i < job.runs.size(); ++i) {
      const Run &failed = job.runs[i - 1], &next = job.runs[i];
      const std::int64_t backoff_ns = std::min((plan.backoff_ms * kMillisecond) << (failed.attempts - 1), kBackoffNsMax);
      const Instant due = failed.ended + std::max(backoff_ns, plan.command > 0 ? 0 : plan.retry_after_s * kSecond);
      const auto is_missed = [&](const Span& span) {
        return std::min(span.to, next.began) - std::max(span.from, due) > kOffersNs;
      };
      const bool is_early = next.began + kMillisecond < due;
      if (is_early || std::ranges::any_of(idle, is_missed))
        record.object(
            fmt::format("{}: job {} runs again after {} ms instead of {}", is_early ? "K15" : "K18", &job - record.jobs.data(),
                        (next.began - failed.ended) / kMillisecond, (due - failed.ended) / kMillisecond),
            next.began);
    }
  }
}

}  // namespace rq::sim::worker
