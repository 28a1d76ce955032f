#include "sim/broker/names.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/broker/canceller.h"

namespace rq::sim {
namespace {
constexpr std::uint32_t kNoopBytesMax = 48 + 20 + 6 * 40;  // It may have entries for the request, and for four duplicates.
}  // namespace

Names::JobRef Names::sent(const Draft& draft) {
  ledger::Ledger& ledger = stage_.ledger;
  Job job{.name = draft.name, .replaces = draft.replaces, .sent = stage_.world.now(), .first_run = stage_.broker_ends};
  job.publish = ledger.publish_sent(draft.name.topic, std::span(&draft.body, 1), draft.defer_ns, stage_.now(),
                                    Canceller::key_of(draft.body));
  ledger.stored_beside(job.publish, kNoopBytesMax);
  if (draft.name.moves()) job.cancel = ledger.cancel_sent(ledger.first_message(job.publish), "", stage_.now());
  if (!draft.name.unique_id.empty()) histories_[draft.name].jobs.push_back(jobs_.size());
  jobs_.push_back(std::move(job));
  return jobs_.size() - 1;
}

void Names::stored(JobRef ref, const std::string& id) {
  Job& job = jobs_[ref];
  if (job.id.empty()) return acknowledge(job, id);
  if (job.id != id && !may_forget())
    stage_.fail(fmt::format("U2: a duplicate of {} has named {}, which is {}", job.name.unique_id, job.id, id));
}

void Names::acknowledge(Job& job, const std::string& id) {
  job.id = id;
  job.known = stage_.world.now();
  stage_.ledger.publish_answered(job.publish, ledger::Answer::ok, stage_.now());
  if (job.name.unique_id.empty()) return;
  for (const JobRef ref : histories_[job.name].jobs) {
    Job& other = jobs_[ref];
    if (&other == &job || other.id.empty()) continue;
    if (other.id == id) return stage_.fail(fmt::format("U2: two jobs of {} have the id {}", job.name.unique_id, id));
    Job &older = other.id < id ? other : job, &newer = other.id < id ? job : other;
    if (!job.name.moves()) check_pair(older, newer);
    if (newer.replaces) take_back(older);
  }
}

void Names::check_pair(const Job& older, const Job& newer) {  // U1
  const Swarm& swarm = stage_.swarm;
  if (may_forget()) return;
  const bool within_window = swarm.clock_step_ms == 0 && stage_.world.now() - older.sent < swarm.unique_s * kSecond;
  const bool is_unfinished =
      !swarm.has_letters() && stage_.ledger.is_unfinished(stage_.ledger.first_message(older.publish), "channel0", stage_.now());
  if (within_window || is_unfinished)
    stage_.fail(fmt::format("U1: {} has the jobs {} and {}, {}", older.name.unique_id, older.id, newer.id,
                            within_window ? "within its window" : "and the first is unfinished"));
}

void Names::take_back(Job& job) {  // U3
  if (job.gone != Instant::never()) return;
  job.gone = stage_.world.now();
  ++replaced_;
  stage_.ledger.cancel_answered(job.cancel.value(), {}, true, stage_.now());
}

void Names::duplicate(JobRef ref, const std::string& id, bool may_follow) {
  ++duplicates_;
  const Job& job = jobs_[ref];
  if (job.name.unique_id.empty() || job.replaces) return stage_.fail("U2: a job that can't be a duplicate is called one");
  may_follow ? lost(ref) : refused(ref);
  std::vector<JobRef> candidates;
  for (const JobRef other : histories_[job.name].jobs) {
    if (jobs_[other].id == id) {
      if (jobs_[other].gone < job.sent) stage_.fail(fmt::format("U5: {} still names {}", job.name.unique_id, id));
      return;
    }
    if (jobs_[other].in_doubt()) candidates.push_back(other);
  }
  if (candidates.empty()) return stage_.fail(fmt::format("U2: {} names {}, which none of its jobs is", job.name.unique_id, id));
  candidates.size() == 1 ? acknowledge(jobs_[candidates[0]], id) : void(claims_.emplace_back(ref, id));
}

void Names::refused(JobRef ref) {
  Job& job = jobs_[ref];
  if (!job.id.empty()) return stage_.fail(fmt::format("U2: {} has named {}, which was not stored", job.name.unique_id, job.id));
  job.refused = true;
  stage_.ledger.publish_answered(job.publish, ledger::Answer::refused, stage_.now());
}

// The ledger goes on waiting for it, because a duplicate may yet show that it is stored.
void Names::lost(JobRef ref) { jobs_[ref].last_run = stage_.broker_ends; }

void Names::cancel_sent(const Name& name) { histories_[name].cancel_was_sent = true; }

void Names::cancelled(const Name& name, const std::string& id) {
  for (const JobRef ref : histories_[name].jobs)
    if (jobs_[ref].id == id) take_back(jobs_[ref]);
}

void Names::audit() {
  ledger::Ledger& ledger = stage_.ledger;
  for (const auto& [ref, id] : claims_) {
    const std::optional<ledger::MessageRef> message = ledger.message_with_id(id);
    const auto is_it = [&](JobRef other) { return ledger.first_message(jobs_[other].publish) == message; };
    if (message && std::ranges::none_of(histories_[jobs_[ref].name].jobs, is_it))
      stage_.fail(fmt::format("U2: {} names {}, which is another job", jobs_[ref].name.unique_id, id));
  }
  for (const auto& [name, history] : histories_) {  // U4
    if (!name.moves() || history.cancel_was_sent) continue;
    const Job& newest = jobs_[std::ranges::max(history.jobs, {}, [&](JobRef ref) { return jobs_[ref].id; })];
    const auto may_be_newer = [&](JobRef ref) { return jobs_[ref].in_doubt() && jobs_[ref].last_run >= newest.first_run; };
    if (!newest.id.empty() && std::ranges::none_of(history.jobs, may_be_newer)) ledger.cancel_refused(newest.cancel.value());
  }
}

}  // namespace rq::sim
