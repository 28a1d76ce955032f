// The puller's requests, and what it tells the ledger about their responses.
#include "sim/broker/puller.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/broker/canceller.h"

namespace rq::sim {
namespace {

constexpr std::size_t kSpentReceiptsKept = 8;
constexpr std::int64_t kRetryNs = 300 * kMillisecond;

// The Broker is stopping, frozen, at a limit or fenced, or the connection has ended.
bool is_passing(int status) { return status == 0 || status == 408 || status == 409 || status == 429 || status == 503; }

}  // namespace

Puller::Puller(Stage& stage, io::Host& host, std::string address, std::string topic, std::string channel)
    : Actor(stage, host, std::move(address)), topic_(std::move(topic)), channel_(std::move(channel)) {
  steps_.push_back({Deed::receive, {}});
}

void Puller::doubt() {
  doubted_ = true;
  asked_in_doubt_ = false;
  if (receive_) stage_.ledger.doubtful(*receive_);
  for (const auto& [receipt, job] : jobs_) stage_.ledger.doubtful(job.consumer);
}

// --- requests

void Puller::on_time(Now now) {
  for (; !requeued_.empty() && requeued_.front().judged_at <= now.mono; requeued_.pop_front()) {
    stage_.ledger.heard(requeued_.front().consumer, now);
    stage_.ledger.receive_ended(requeued_.front().consumer, now);
  }
  if (now.mono >= leave_at_) {
    leave_at_ = Instant::never();
    hang_up(now, 0);
  }
  if (may_ask() && now.mono >= steps_.front().at) ask(steps_.front(), now);
}

bool Puller::may_ask() const { return !asking_ && ready() && (stage_.pull || !steps_.front().waits()); }

Instant Puller::next_time() const {
  const Instant next = std::min(leave_at_, requeued_.empty() ? Instant::never() : requeued_.front().judged_at);
  return may_ask() ? std::min(next, steps_.front().at) : next;
}

std::string Puller::target(const Step& step) const {
  constexpr std::string_view kVerbs[] = {"receive", "waiting", "finish", "requeue", "requeue", "reject", "extend"};  // by Deed
  return fmt::format("/v1/{}?topic={}&channel={}", kVerbs[static_cast<int>(step.deed)], topic_,
                     step.channel.empty() ? channel_ : step.channel);
}

void Puller::ask(const Step& step, Now now) {
  asking_ = true;
  asked_at_ = now.mono;
  asked_in_doubt_ = doubted_;
  asked_after_crashes_ = stage_.broker_crashes;
  const std::string line = target(step) + (step.waits() ? begin_wait(step, now) : begin_receipts(step, now));
  const bool has_error = step.deed == Deed::requeue || step.deed == Deed::reject;
  link_->send(http_request(step.deed == Deed::watch ? "GET" : "POST", line, has_error ? "it has failed" : "",
                           {{"Connection", "keep-alive"}}));
}

std::string Puller::begin_wait(const Step& step, Now now) {
  constexpr std::int64_t kWaitsMs[] = {0, 5, 50, 1'000, 20'000};
  const Swarm& swarm = stage_.swarm;
  const std::int64_t wait_ms = stage_.calm ? 20'000 : kWaitsMs[random_.below(std::size(kWaitsMs))];
  if (chance(4 * swarm.hang_up)) leave_at_ = now.mono + up_to(200 * kMillisecond);
  if (step.deed == Deed::watch) return fmt::format("&wait={}", wait_ms);
  receive_ = stage_.ledger.receive_sent(topic_, channel_, swarm.timeout_ms * kMillisecond, now);
  if (doubted_) stage_.ledger.doubtful(*receive_);
  // The ledger needs the exact timestamp of a dead letter, and a batch has only milliseconds.
  const bool batches = swarm.pull_max > 0 && !topic_.ends_with(swarm.config().queue.dead_letter_suffix) && !chance(150);
  max_ = batches ? 1 + random_.below(static_cast<std::uint64_t>(swarm.pull_max)) : 0;
  return fmt::format("&wait={}&lease={}{}", wait_ms, swarm.timeout_ms, batches ? fmt::format("&max={}", max_) : "");
}

// The ledger is not told of stale receipts, so it also notices whatever they change.
std::string Puller::begin_receipts(const Step& step, Now now) {
  ledger::Ledger& ledger = stage_.ledger;
  const std::int64_t ns = step.ms * kMillisecond;
  for (const std::string& receipt : step.receipts) {
    if (step.stale.contains(receipt)) continue;
    const Job& job = jobs_.at(receipt);
    if (step.deed == Deed::finish) ledger.fin_sent(job.consumer, job.id, now);
    if (step.deed == Deed::requeue) ledger.req_sent(job.consumer, job.id, ns, now);
    if (step.deed == Deed::give_back) ledger.give_back_sent(job.consumer, job.id, ns, now);
    if (step.deed == Deed::reject) ledger.rejection_sent(job.consumer, job.id, 0, now);
    if (step.deed == Deed::extend) ledger.extension_sent(job.consumer, ns);
  }
  if (step.deed == Deed::finish && stage_.exposed) stage_.exposed(Stage::Moment::batch);
  std::string query = receipts_query(step.receipts, step.listed);
  if (step.ms > 0) query += fmt::format("&{}={}", step.deed == Deed::extend ? "lease" : "defer", step.ms);
  if (step.pauses_key) query += "&pause_key=true";
  return step.deed == Deed::give_back ? query + "&attempt=false" : query;
}

// --- responses

void Puller::on_bytes(Now now) {
  const std::optional<HttpReply> reply = parse_reply(link_->inbox, false);
  if (!reply) return;
  link_->inbox.clear();
  if (reply->header("connection") == "close") link_->close();
  if (asked_in_doubt_) doubted_ = false;
  on_reply(*reply, now);
}

void Puller::on_closed(Now now) { on_reply({}, now); }

void Puller::on_reply(const HttpReply& reply, Now now) {
  if (!std::exchange(asking_, false)) return;
  leave_at_ = Instant::never();
  Step step = std::move(steps_.front());
  steps_.pop_front();
  const int expected = step.deed == Deed::receive ? 204 : step.deed == Deed::watch || step.listed ? 200 : 410;
  if (reply.status != 200 && reply.status != expected && !is_passing(reply.status))
    stage_.complain(fmt::format("a worker got {} {}", reply.status, reply.body));
  if (step.deed == Deed::receive) {
    on_received(reply, now);
  } else if (step.deed != Deed::watch) {
    is_passing(reply.status) ? on_failure(std::move(step), reply.status, now) : on_results(step, reply, now);
  }
  if (!steps_.empty()) return;
  const Instant at = now.mono + (reply.status == 200 ? 0 : up_to(kRetryNs));
  if (chance(200)) steps_.push_back({Deed::watch, at});
  steps_.push_back({Deed::receive, at});
}

void Puller::on_received(const HttpReply& reply, Now now) {
  ledger::Ledger& ledger = stage_.ledger;
  const ledger::ConsumerRef receive = *std::exchange(receive_, std::nullopt);
  if (!reply.header("x-rustqueue-no-topic").empty()) stage_.fail("BP3: a receive has not created its Topic");
  if (reply.status != 200) return reply.status == 0 ? ledger.closed(receive, now) : ledger.receive_ended(receive, now);
  const PulledJobs pulled = read_jobs(reply, max_);
  if (!pulled.defect.empty()) return stage_.fail("BP1: " + pulled.defect);
  if (max_ > 0 && !pulled.is_batch && reply.body.size() <= PulledJobs::kBatchBytesMax)
    stage_.fail(fmt::format("BP1: a job of {} bytes comes in the raw form", reply.body.size()));
  received_after_crashes_ = asked_after_crashes_;
  batch_.clear();
  std::vector<ledger::ConsumerRef> consumers{receive};
  if (pulled.is_batch) consumers = ledger.split_batch(receive, pulled.jobs.size());
  for (std::size_t i = 0; i < pulled.jobs.size(); ++i) {
    const PulledJob& job = pulled.jobs[i];
    ledger.delivered(consumers[i], job.id, job.timestamp_ns, job.attempts, job.body, now);
    if (job.key != Canceller::key_of(job.body))
      return stage_.fail(fmt::format("BP1: the job {} has the key \"{}\", which it was not published with", job.id, job.key));
    if (!batch_.insert(job.receipt).second) return stage_.fail("BP1: a batch has the same receipt twice");
    jobs_.emplace(job.receipt, Job{job.id, consumers[i]});
  }
  plan_jobs(pulled.jobs, now);
}

// An answer is repeated until it has a result, also across a restart. An extension is not.
void Puller::on_failure(Step step, int status, Now now) {
  const bool gives_up = status == 409;
  for (const std::string& receipt : step.receipts) {
    if (step.stale.contains(receipt)) continue;
    Job& job = jobs_.at(receipt);
    (step.deed == Deed::extend ? job.extension_lost : job.answer_lost) = true;
    if (step.deed == Deed::extend) continue;
    stage_.ledger.command_failed(job.consumer, job.id);
    if (gives_up) stage_.ledger.closed(jobs_.extract(receipt).mapped().consumer, now);
  }
  if (gives_up || step.deed == Deed::extend || step.stale.size() == step.receipts.size()) return;
  step.at = now.mono + up_to(kRetryNs);
  steps_.push_front(std::move(step));
}

void Puller::on_results(const Step& step, const HttpReply& reply, Now now) {
  const std::vector<ReceiptResult> results = read_results(reply, step.listed);
  if (results.size() != step.receipts.size())
    return stage_.complain(fmt::format("{} receipts have the results {}", step.receipts.size(), reply.body));
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto stale = step.stale.find(step.receipts[i]);
    if (stale == step.stale.end()) {
      on_result(step, step.receipts[i], results[i], now);
    } else if (results[i].taken) {
      stage_.ledger.stale_receipt_taken(stale->second, now);
    }
  }
}

void Puller::on_result(const Step& step, const std::string& receipt, const ReceiptResult& result, Now now) {
  const Deed deed = step.deed;
  ledger::Ledger& ledger = stage_.ledger;
  const Job job = jobs_.at(receipt);
  const bool was_answered = result.reason == "answered";
  if (was_answered && !job.answer_lost) stage_.fail("BP2: a receipt that was never used is called answered");
  if (result.taken && asked_after_crashes_ != received_after_crashes_) ledger.stale_receipt_taken("the Broker has crashed", now);
  if (!result.taken && !job.answer_lost) ledger.receipt_refused(job.consumer, job.id, result.reason, now);
  if (deed == Deed::extend) {
    if (result.taken && !job.extension_lost) ledger.extension_confirmed(job.consumer, asked_at_ + result.lease_ms * kMillisecond);
    return;
  }
  if (result.taken && step.pauses_key) ledger.key_paused(job.consumer, job.id, asked_at_ + step.ms * kMillisecond, now);
  jobs_.erase(receipt);
  if (spent_.size() == kSpentReceiptsKept) spent_.erase(spent_.begin());
  spent_.push_back(receipt);
  result.taken || was_answered ? ledger.answer_confirmed(job.consumer, job.id, now)
                               : ledger.command_refused(job.consumer, job.id, deed == Deed::finish, now);
  if (!result.taken || (deed != Deed::requeue && deed != Deed::give_back)) return ledger.receive_ended(job.consumer, now);
  requeued_.push_back({job.consumer, now.mono + (stage_.swarm.req_ms * kMillisecond + stage_.swarm.transit_ns() + kMillisecond)});
}

}  // namespace rq::sim
