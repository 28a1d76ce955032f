#include "sim/broker/puller.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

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
  if (consumer_) stage_.ledger.doubtful(*consumer_);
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

bool Puller::may_ask() const {
  return !asking_ && ready() && (stage_.pull || (steps_.front().deed != Deed::receive && steps_.front().deed != Deed::watch));
}

Instant Puller::next_time() const {
  const Instant next = std::min(leave_at_, requeued_.empty() ? Instant::never() : requeued_.front().judged_at);
  return may_ask() ? std::min(next, steps_.front().at) : next;
}

std::string Puller::target(std::string_view verb, std::string_view receipt, std::string_view channel) const {
  return fmt::format("/v1/{}?topic={}&channel={}{}{}", verb, topic_, channel.empty() ? channel_ : channel,
                     receipt.empty() ? "" : "&receipt=", receipt);
}

void Puller::ask(const Step& step, Now now) {
  asking_ = true;
  asked_in_doubt_ = doubted_;
  asked_after_ends_ = stage_.broker_ends;
  const bool waits = step.deed == Deed::receive || step.deed == Deed::watch;
  const std::string line = step.deed == Deed::misuse ? step.target
                           : waits                   ? begin_wait(step.deed, now)
                                                     : begin_answer(step.deed, now);
  const bool has_error = step.deed == Deed::requeue || step.deed == Deed::reject;
  link_->send(http_request(step.deed == Deed::watch ? "GET" : "POST", line, has_error ? "it has failed" : "",
                           {{"Connection", "keep-alive"}}));
}

std::string Puller::begin_wait(Deed deed, Now now) {
  constexpr std::int64_t kWaitsMs[] = {0, 50, 1'000, 20'000};
  const std::int64_t wait_ms = stage_.calm ? 20'000 : kWaitsMs[random_.below(std::size(kWaitsMs))];
  if (chance(4 * stage_.swarm.hang_up)) leave_at_ = now.mono + up_to(200 * kMillisecond);
  if (deed == Deed::watch) return fmt::format("{}&wait={}", target("waiting", {}), wait_ms);
  consumer_ = stage_.ledger.receive_sent(topic_, channel_, stage_.swarm.timeout_ms * kMillisecond, now);
  if (doubted_) stage_.ledger.doubtful(*consumer_);
  return fmt::format("{}&wait={}&lease={}", target("receive", {}), wait_ms, stage_.swarm.timeout_ms);
}

std::string Puller::begin_answer(Deed deed, Now now) {
  ledger::Ledger& ledger = stage_.ledger;
  if (deed == Deed::extend) return target("extend", job_->receipt);
  if (deed == Deed::finish) {
    ledger.fin_sent(*consumer_, job_->id, now);
    if (stage_.exposed) stage_.exposed(Stage::Moment::batch);
    return target("finish", job_->receipt);
  }
  deed == Deed::reject ? ledger.rejection_sent(*consumer_, job_->id, job_->defer_ns, now)
                       : ledger.req_sent(*consumer_, job_->id, job_->defer_ns, now);
  if (deed == Deed::reject) return target("reject", job_->receipt);
  return fmt::format("{}&defer={}", target("requeue", job_->receipt), job_->defer_ns / kMillisecond);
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
  const Step step = std::move(steps_.front());
  steps_.pop_front();
  const int expected = step.deed == Deed::receive ? 204 : step.deed == Deed::watch ? 200 : 410;
  if (reply.status != 200 && reply.status != expected && !is_passing(reply.status))
    stage_.complain(fmt::format("a worker got {} {}", reply.status, reply.body));
  if (step.deed == Deed::receive) {
    on_received(reply, now);
  } else if (step.deed == Deed::misuse) {
    if (reply.status == 200) stage_.ledger.stale_receipt_taken(step.stale, now);
  } else if (step.deed != Deed::watch) {
    on_answered(step.deed, reply, now);
  }
  if (!steps_.empty()) return;
  const Instant at = now.mono + (reply.status == 200 ? 0 : up_to(kRetryNs));
  if (chance(200)) steps_.push_back({Deed::watch, at});
  steps_.push_back({Deed::receive, at});
}

void Puller::on_received(const HttpReply& reply, Now now) {
  if (reply.status != 200) {
    const ledger::ConsumerRef consumer = *std::exchange(consumer_, std::nullopt);
    return reply.status == 0 ? stage_.ledger.closed(consumer, now) : stage_.ledger.receive_ended(consumer, now);
  }
  job_ = {reply.header("x-rustqueue-message-id"), reply.header("x-rustqueue-receipt"), asked_after_ends_};
  const auto attempts = static_cast<std::uint16_t>(std::stoul(reply.header("x-rustqueue-attempts")));
  stage_.ledger.delivered(*consumer_, job_->id, std::stoll(reply.header("x-rustqueue-timestamp")), attempts, reply.body, now);
  plan_job(attempts, now);
}

void Puller::plan_job(std::uint16_t attempts, Now now) {
  const Swarm& swarm = stage_.swarm;
  if (chance(swarm.ignore)) return stage_.ledger.receive_ended(*std::exchange(consumer_, std::nullopt), now);
  const std::int64_t lease_ns = swarm.timeout_ms * kMillisecond;
  std::int64_t work_ns = stage_.calm ? 0 : up_to(2 * swarm.think_ms * kMillisecond);
  if (chance(swarm.late)) work_ns = attempts > 1 ? lease_ns / 10 + up_to(lease_ns / 4) : lease_ns + up_to(lease_ns / 8);
  if (chance(150)) plan_misuse(now.mono);
  if (chance(swarm.touch)) steps_.push_back({Deed::extend, now.mono + up_to(work_ns)});
  Deed deed = chance(swarm.req) ? Deed::requeue : Deed::finish;
  if (deed == Deed::requeue && swarm.has_letters() && chance(swarm.rejects)) deed = Deed::reject;
  if (deed == Deed::requeue) job_->defer_ns = up_to(swarm.req_ms) * kMillisecond;
  steps_.push_back({deed, now.mono + work_ns});
}

// The ledger is not told, so it also notices whatever such a request changes.
void Puller::plan_misuse(Instant at) {
  constexpr std::string_view kVerbs[] = {"finish", "requeue", "reject", "extend"};
  constexpr std::size_t kLastDigitOfId = 15, kLastDigitOfStart = 32;
  const std::string_view verb = kVerbs[random_.below(std::size(kVerbs))];
  std::string forged = job_->receipt;
  char& digit = forged[random_.chance(512) ? kLastDigitOfId : kLastDigitOfStart];
  digit = digit == '0' ? '1' : '0';
  if (!spent_.empty() && random_.chance(400)) {
    steps_.push_back({Deed::misuse, at, target(verb, spent_[random_.below(spent_.size())]), "it is spent"});
  } else if (random_.chance(512)) {
    steps_.push_back({Deed::misuse, at, target(verb, forged), "it is forged"});
  } else {
    steps_.push_back({Deed::misuse, at, target(verb, job_->receipt, "elsewhere"), "it belongs to another Channel"});
  }
}

void Puller::on_answered(Deed deed, const HttpReply& reply, Now now) {
  ledger::Ledger& ledger = stage_.ledger;
  if (reply.status == 200 && asked_after_ends_ != job_->broker_ends) ledger.stale_receipt_taken("the Broker has restarted", now);
  if (deed == Deed::extend) return;
  if (is_passing(reply.status)) {
    ledger.command_failed(*consumer_, job_->id);
    if (reply.status != 409) return steps_.push_back({deed, now.mono + up_to(kRetryNs)});
    return ledger.closed(*std::exchange(consumer_, std::nullopt), now);
  }
  const ledger::ConsumerRef consumer = *std::exchange(consumer_, std::nullopt);
  if (spent_.size() == kSpentReceiptsKept) spent_.erase(spent_.begin());
  spent_.push_back(job_->receipt);
  reply.status == 200 ? ledger.answer_confirmed(consumer, job_->id, now)
                      : ledger.command_refused(consumer, job_->id, deed == Deed::finish, now);
  if (reply.status != 200 || deed != Deed::requeue) return ledger.receive_ended(consumer, now);
  requeued_.push_back({consumer, now.mono + (stage_.swarm.req_ms * kMillisecond + stage_.swarm.transit_ns() + kMillisecond)});
}

}  // namespace rq::sim
