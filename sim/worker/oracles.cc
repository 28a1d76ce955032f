#include "sim/worker/oracles.h"

#include <fmt/format.h>

#include <span>

namespace rq::sim::worker {
namespace {

using End = Run::End;

constexpr std::int64_t kDeliveryNsMax = 900 * kSecond;  // a Broker's default

// When each healthy job was first done, in order.
std::vector<Instant> successes_of(const Record& record) {
  std::vector<Instant> times;
  for (const Job& job : record.jobs)
    if (const auto run = std::ranges::find(job.runs, End::done, &Run::end); !job.bad && run != job.runs.end())
      times.push_back(run->ended);
  std::sort(times.begin(), times.end());
  return times;
}

bool another_job_succeeded(const Record& record, Span time) {
  const auto is_within = [&](const Run& run) { return run.end == End::done && run.began >= time.from && run.ended <= time.to; };
  return std::ranges::any_of(record.jobs, [&](const Job& job) { return std::ranges::any_of(job.runs, is_within); });
}

// Whether the delivery before the run `next` had a reason to fail. `earlier` are all runs of the job before that one.
bool may_use_attempt(const Plan& plan, const Record& record, const Job& job, std::span<const Run> earlier, const Run& next) {
  const auto first = std::ranges::find(earlier, next.attempts - 1, &Run::attempts);
  const bool seen = first != earlier.end();
  // The function cannot know when a delivery began that did not reach it at once.
  const Span widest{first == earlier.begin() ? record.began : std::prev(first)->began, next.began};
  const bool missed = touches(record.unreachable, widest);
  if (touches(record.disturbed[job.broker], widest)) return true;
  if (plan.lease_s > 0 && widest.to - widest.from >= plan.lease_s * kSecond) return true;
  if (seen && earlier.back().end == End::failed) return true;
  // Without dead letters, a rejection is a failure like any other.
  if (seen && earlier.back().end == End::rejected && record.has_ttl) return true;
  // A parked job can lose a delivery without any run.
  const bool parking_ends =
      widest.to - widest.from >= kDeliveryNsMax || touches(record.stops, widest) || plan.rdy_max < plan.jobs;
  const bool was_refused = missed || (!earlier.empty() && earlier.back().end != End::done);
  if (plan.is_old(job.broker) && was_refused && parking_ends) return true;
  if (!missed && (!seen || earlier.back().end == End::done)) return false;
  const Span held = missed ? widest : Span{first->began, next.began};
  if (held.to - held.from >= plan.hold_s * kSecond) return true;
  // Nobody can tell a job that keeps meeting the function's end from one that causes it.
  const auto refusals = std::ranges::count_if(earlier, [&](const Run& run) { return job.bad || run.end == End::broken; });
  if (refusals < 3 || !(job.bad || plan.restart_ms > 0)) return false;
  // The client may have repeated the last request at once.
  return another_job_succeeded(record, {earlier[earlier.size() - 3].began, next.began});
}

void judge_attempts(const Plan& plan, Record& record, std::size_t number) {
  const Job& job = record.jobs[number];
  for (std::size_t i = 0; i < job.runs.size(); ++i) {
    const Run& run = job.runs[i];
    if (run.attempts > (i == 0 ? 1 : job.runs[i - 1].attempts) &&
        !may_use_attempt(plan, record, job, std::span(job.runs).first(i), run))
      record.object(fmt::format("K4: job {} has used attempt {} without a reason, after {} runs", number, run.attempts - 1, i),
                    run.began);
  }
}

void judge_end(const Plan& plan, Record& record, std::size_t number) {
  const Job& job = record.jobs[number];
  if (job.acknowledged && !job.discardable && !job.had(End::done) && job.letter_cause.empty())
    record.object(fmt::format("K1: job {} is finished, and none of its {} runs has succeeded", number, job.runs.size()));
  if (plan.deliveries > 0 && plan.undisturbed() && job.bad == job.letter_cause.empty())
    record.object(fmt::format("K19: the {} job {} is {} dead letter after {} runs", job.bad ? "bad" : "healthy", number,
                              job.bad ? "no" : "a", job.runs.size()));
  const bool rejected = job.had(End::rejected);
  if (!rejected && job.letter_cause == "rejected") record.object(fmt::format("K7: nobody has rejected job {}", number));
  if (rejected && plan.undisturbed() && (job.runs.size() > 1 || job.letter_cause != "rejected"))
    record.object(
        fmt::format("K7: the rejected job {} ran {} times, and has the cause \"{}\"", number, job.runs.size(), job.letter_cause));
}

// Refusals that take as long as a job keep places busy, so the bound counts in jobs too.
void judge_progress(const Plan& plan, Record& record) {
  const std::int64_t patience_ns =
      30 * kSecond + (plan.slow_refusals > 0 || plan.bad_kind() == Bad::dies ? 60 : 2) * plan.job_ns();
  Instant last = record.began;
  for (const Instant at : successes_of(record)) {
    const std::int64_t gap_ns = std::min(at, record.healed) - last;
    if (gap_ns > patience_ns)
      record.object(fmt::format("K3: no healthy job was done for {} s", gap_ns / kSecond), last + patience_ns);
    last = at;
  }
}

// The time for nine tenths of the healthy jobs. A restart does not count, with the runs that it breaks and the pause behind it.
std::int64_t working_ns(const Plan& plan, const Record& record) {
  const std::vector<Instant> times = successes_of(record);
  if (times.empty()) return 1;
  const Instant end = times[times.size() * 9 / 10];
  std::int64_t ns = end - record.began;
  for (const Span& down : record.unreachable)
    if (down.from < end) ns -= down.to - down.from + kSecond + 2 * plan.job_ns();
  return std::max<std::int64_t>(ns, 1);
}

}  // namespace

void judge(const Plan& plan, Record& record, Figures& figures) {
  for (std::size_t job = 0; job < record.jobs.size(); ++job) judge_end(plan, record, job);
  // With --hold 0, the jobs that break with the function have failed, and wait for their backoff.
  const bool healthy_fail = plan.hold_s == 0 && plan.bad_kind() == Bad::dies;
  if (plan.undisturbed() && plan.row == 0 && !healthy_fail) judge_progress(plan, record);
  if (plan.outage_s > 0) judge_outage(plan, record);
  for (std::size_t job = 0; job < record.jobs.size(); ++job) judge_attempts(plan, record, job);
  if (plan.pace > 0) judge_pace(plan, record, figures);
  judge_idleness(plan, record);
  judge_backoffs(plan, record);
}

void compare_with_twin(const Plan& plan, Record& record, const Record& twin, Figures& figures) {
  if (plan.row == 0 || plan.hold_s == 0) {
    const std::int64_t percent = 100 * working_ns(plan, twin) / working_ns(plan, record);
    figures.peaks["lag behind the twin (%)"] = 100 - percent;
    if (percent < 90 && plan.slow_refusals == 0)
      record.object(fmt::format("K2: healthy jobs have {} % of their rate in the twin", percent));
    return;
  }
  const std::vector<Instant> own = successes_of(record), theirs = successes_of(twin);
  if (own.size() < theirs.size()) return record.object("K1: behind the row, some healthy jobs were never done");
  std::int64_t delay_ns = 0;
  for (std::size_t i = 0; i < theirs.size(); ++i)
    delay_ns = std::max(delay_ns, (own[i] - record.began) - (theirs[i] - twin.began));
  figures.peaks[plan.slow_refusals > 0 ? "delay behind a row of slow refusals (s)" : "delay behind a row (s)"] =
      delay_ns / kSecond;
  const std::int64_t refusing_ns = plan.slow_refusals > 0 ? 10 * plan.row * plan.job_ns() / plan.parallel : 0;
  if (delay_ns > 120 * kSecond + refusing_ns)
    record.object(fmt::format("K8: behind the row, healthy jobs are {} s later than in the twin", delay_ns / kSecond));
}

}  // namespace rq::sim::worker
