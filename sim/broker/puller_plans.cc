// What a puller decides to do with the jobs that it has received.
#include <algorithm>
#include <utility>

#include "sim/broker/puller.h"

namespace rq::sim {

void Puller::plan_jobs(const std::vector<PulledJob>& jobs, Now now) {
  const Swarm& swarm = stage_.swarm;
  std::vector<std::string> extended;
  std::map<Deed, std::vector<std::string>> answers;
  for (const PulledJob& job : jobs) {
    if (chance(swarm.ignore)) {
      stage_.ledger.receive_ended(jobs_.extract(job.receipt).mapped().consumer, now);
      continue;
    }
    if (chance(swarm.touch)) extended.push_back(job.receipt);
    answers[draw_answer()].push_back(job.receipt);
  }
  if (jobs_.empty()) return;
  const std::int64_t work_ns = draw_work_ns(jobs.front().attempts);
  if (chance(150)) plan_misuse(jobs_.begin()->first, now.mono);
  const Instant extended_at = now.mono + up_to(work_ns);
  plan_requests(Deed::extend, extended, extended_at);
  // Some jobs of a batch end early, so that the others hold their receive alone, also through a stop.
  std::vector<std::string>& finished = answers[Deed::finish];
  if (finished.size() > 1 && chance(300)) {
    const auto half = finished.begin() + std::ssize(finished) / 2;
    plan_requests(Deed::finish, {half, finished.end()}, extended_at);
    finished.erase(half, finished.end());
  }
  for (const auto& [deed, receipts] : answers) plan_requests(deed, receipts, now.mono + work_ns);
}

std::int64_t Puller::draw_work_ns(std::uint16_t attempts) {
  constexpr std::int64_t kLongJobNs = 20 * kSecond;  // A stop waits 5 s for a lease.
  const Swarm& swarm = stage_.swarm;
  const std::int64_t lease_ns = swarm.timeout_ms * kMillisecond;
  if (chance(swarm.late)) return attempts > 1 ? lease_ns / 10 + up_to(lease_ns / 4) : lease_ns + up_to(lease_ns / 8);
  if (chance(swarm.long_jobs)) return up_to(kLongJobNs);
  return stage_.calm ? 0 : up_to(2 * swarm.think_ms * kMillisecond);
}

Puller::Deed Puller::draw_answer() {
  const Swarm& swarm = stage_.swarm;
  if (chance(swarm.give_backs)) return Deed::give_back;
  if (!chance(swarm.req)) return Deed::finish;
  return swarm.has_letters() && chance(swarm.rejects) ? Deed::reject : Deed::requeue;
}

// Without `pull_max` it uses only the forms for single jobs.
void Puller::plan_requests(Deed deed, const std::vector<std::string>& receipts, Instant at) {
  const Swarm& swarm = stage_.swarm;
  const std::int64_t leases_ms[] = {0, 0, 1'000, 2 * swarm.timeout_ms};
  for (auto next = receipts.begin(); next != receipts.end();) {
    Step step{.deed = deed, .at = at, .listed = swarm.pull_max > 0 && !chance(200)};
    const auto end = step.listed ? receipts.end() : next + 1;
    step.receipts.assign(std::exchange(next, end), end);
    if (deed == Deed::requeue || (deed == Deed::give_back && chance(512))) step.ms = up_to(swarm.req_ms);
    step.pauses_key = swarm.has_keys() && deed != Deed::extend && step.ms > 0 && random_.chance(512);
    if (deed == Deed::extend && swarm.pull_max > 0) step.ms = leases_ms[random_.below(std::size(leases_ms))];
    if (step.listed && step.receipts.size() < 100 && chance(300)) add_stale_receipt(step, step.receipts.front());
    steps_.push_back(std::move(step));
  }
}

void Puller::plan_misuse(const std::string& receipt, Instant at) {
  constexpr Deed kDeeds[] = {Deed::finish, Deed::requeue, Deed::reject, Deed::extend};
  Step step{.deed = kDeeds[random_.below(std::size(kDeeds))], .at = at};
  step.listed = stage_.swarm.pull_max > 0 && random_.chance(512);
  if (random_.chance(700)) {
    add_stale_receipt(step, receipt);
  } else {
    step.receipts = {receipt};
    step.stale = {{receipt, "it belongs to another Channel"}};
    step.channel = "elsewhere";
  }
  steps_.push_back(std::move(step));
}

// It goes to any place of the list, so that a result in the wrong place shows.
void Puller::add_stale_receipt(Step& step, const std::string& live) {
  constexpr std::size_t kLastDigitOfId = 15, kLastDigitOfStart = 32;
  const auto forge = [&live](std::size_t digit) {
    std::string forged = live;
    forged[digit] = forged[digit] == '0' ? '1' : '0';
    return forged;
  };
  std::string receipt = forge(kLastDigitOfId);
  if (batch_.contains(receipt) || random_.chance(512)) receipt = forge(kLastDigitOfStart);
  const bool is_spent = !spent_.empty() && random_.chance(400);
  if (is_spent) receipt = spent_[random_.below(spent_.size())];
  step.stale.emplace(receipt, is_spent ? "it is spent" : "it is forged");
  step.receipts.insert(step.receipts.begin() + up_to(std::ssize(step.receipts)), std::move(receipt));
}

}  // namespace rq::sim
