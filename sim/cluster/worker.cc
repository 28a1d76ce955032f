#include "sim/cluster/worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/cluster/wiretap.h"

namespace rq::sim::cluster {
namespace {
constexpr std::int64_t kLeaseNs = 10 * kSecond, kResponseNs = 60 * kSecond, kReconnectNs = 500 * kMillisecond;
constexpr std::int64_t kLongJobNs = 25 * kSecond;
}  // namespace

PullWorker::PullWorker(Stage& stage, io::Host& host, Role role)
    : stage_(stage), host_(host), role_(std::move(role)), random_(host.random.split("worker")) {}

void PullWorker::expire(Now now) {
  if (asking_ && now.mono >= at_) link_->close();
}

void PullWorker::settle(Now now) {
  if (asking_) {
    const std::optional<HttpReply> reply = parse_reply(link_->inbox, false);
    if (reply || link_->ended()) on_reply(reply.value_or(HttpReply{}), now);
  }
  if (link_ != nullptr && link_->ended() && link_->idle()) link_.reset();
  if (!asking_ && now.mono >= at_ && (link_ == nullptr || !link_->ended())) ask(now);
  if (link_ != nullptr) link_->submit();
}

Instant PullWorker::next_deadline() const { return link_ != nullptr && link_->ended() ? Instant::never() : at_; }

// --- requests

void PullWorker::ask(Now now) {
  if (link_ == nullptr) {
    proxy_ = random_.below(static_cast<std::uint64_t>(stage_.plan.proxies));
    link_ = std::make_unique<Link>(host_);
    const Instant deadline = now.mono + 3 * kSecond;
    role_.https ? link_->open_tls(proxy_name(proxy_) + ":4152", deadline) : link_->open(proxy_name(proxy_) + ":4151", deadline);
  }
  constexpr std::string_view kVerbs[] = {"receive", "extend", "finish", "requeue", "requeue", "finish"};  // by Deed
  const std::string query = deed_ == Deed::receive ? begin_receive() : begin_receipts();
  const std::string target =
      fmt::format("/v1/{}?topic={}&channel={}{}", kVerbs[static_cast<int>(deed_)], role_.topic, role_.channel, query);
  const Credentials& credentials = role_.intruder != nullptr ? *role_.intruder : stage_.credentials;
  token_ = credentials.token;
  asked_when_void_ = credentials.void_by_now;
  link_->send(http_request("POST", target, "",
                           Wiretap::marked({{"Authorization", "Bearer " + token_}, {"Connection", "keep-alive"}}, role_.https)));
  asking_ = true;
  asked_at_ = now.mono;
  at_ = now.mono + (deed_ == Deed::receive && chance(60) ? up_to(2 * kSecond) : kResponseNs);
}

std::string PullWorker::begin_receive() {
  std::string query = fmt::format("&lease={}", kLeaseNs / kMillisecond);
  if (chance(300)) {
    query += fmt::format("&wait={}", up_to(4'000));
  } else if (uses_batches() && chance(400)) {
    query += fmt::format("&wait={}", chance(512) ? 0 : up_to(50));
  } else {
    query += "&wait=20000";
  }
  max_ = uses_batches() && !chance(150) ? static_cast<std::size_t>(1 + up_to(role_.max - 1)) : 0;
  return max_ > 0 ? fmt::format("{}&max={}", query, max_) : query;
}

// An extension covers the whole batch, and an answer any part of it.
std::string PullWorker::begin_receipts() {
  if (deed_ != Deed::repeat) asked_jobs_ = deed_ != Deed::extend && chance(300) ? 1 + random_.below(jobs_.size()) : jobs_.size();
  listed_ = asked_jobs_ > 1 || (uses_batches() && chance(512));
  std::vector<std::string> receipts;
  for (std::size_t i = 0; i < asked_jobs_; ++i) receipts.push_back(jobs_[i].receipt);
  std::string query = receipts_query(receipts, listed_);
  if (deed_ == Deed::requeue) query += fmt::format("&defer={}", up_to(2'000));
  if (deed_ == Deed::give_back && uses_batches()) query += "&attempt=false";
  if (deed_ == Deed::extend && uses_batches() && chance(512)) query += fmt::format("&lease={}", 2 * kLeaseNs / kMillisecond);
  return query;
}

// --- responses

void PullWorker::on_reply(const HttpReply& reply, Now now) {
  asking_ = false;
  at_ = now.mono;
  link_->inbox.clear();
  if (reply.status == 0 || reply.header("connection") == "close" || chance(150)) link_->close();
  if (deed_ == Deed::receive && role_.record != nullptr && reply.status != 200 && reply.status != 204) role_.record->gave_up();
  if (is_refused_intruder(reply)) {
    jobs_.clear();
    deed_ = Deed::receive;
    at_ = now.mono + up_to(4 * kSecond);
  } else if (reply.status == 0 || reply.status == 503 || (reply.status == 401 && token_ != stage_.credentials.token)) {
    on_failure(reply.status, now);
  } else if (reply.status == 401 || reply.status == 403) {
    stage_.fail(fmt::format("PU5: a worker with a valid token got {} {}", reply.status, reply.body));
  } else if (reply.status != 200 && reply.status != (deed_ == Deed::receive ? 204 : listed_ ? 200 : 410)) {
    stage_.fail(fmt::format("CR2: a worker got {} {}", reply.status, reply.body));
  } else {
    deed_ == Deed::receive ? on_received(reply, now) : on_results(reply, now);
  }
}

// A watch that began before a revocation may still end a receive with 204. A token that was never valid has no such excuse.
bool PullWorker::is_refused_intruder(const HttpReply& reply) {
  if (role_.intruder == nullptr) return false;
  const bool is_served = reply.status == 200 || (reply.status == 204 && role_.intruder == &stage_.stranger);
  if (is_served && asked_when_void_) stage_.fail(fmt::format("PU5: a worker without a valid token got {}", reply.status));
  return reply.status == 401 || reply.status == 403;
}

// The request is repeated for as long as it takes, also through a restart of its Broker.
void PullWorker::on_failure(int status, Now now) {
  at_ = now.mono + up_to(kReconnectNs);
  if (deed_ == Deed::receive) {
    if (status == 503 && role_.record != nullptr) role_.record->turned_down(proxy_, asked_at_);
  } else if (deed_ != Deed::extend) {
    for (std::size_t i = 0; i < asked_jobs_; ++i) jobs_[i].may_be_over = true;
  }
}

void PullWorker::on_received(const HttpReply& reply, Now now) {
  if (role_.record != nullptr && role_.intruder == nullptr) role_.record->waited(proxy_, asked_at_, reply.status == 204);
  if (reply.status == 204) {
    if (uses_batches() && now.mono - asked_at_ < kReconnectNs) at_ = now.mono + up_to(kReconnectNs);
    return;
  }
  const PulledJobs pulled = read_jobs(reply, max_);
  if (!pulled.defect.empty()) return stage_.fail("PU9: " + pulled.defect);
  leases_ = {.broker = broker_of_id(pulled.jobs.front().id), .received_at = asked_at_};
  if (max_ > 0 && !pulled.is_batch && reply.body.size() <= PulledJobs::kBatchBytesMax)
    stage_.fail(fmt::format("PU9: a job of {} bytes comes in the raw form", reply.body.size()));
  renew_leases(kLeaseNs / kMillisecond, now);
  for (const PulledJob& job : pulled.jobs) {
    if (role_.record != nullptr) role_.record->received(role_.channel, job.id, job.body, job.attempts == 1, asked_at_);
    jobs_.push_back({job.id, job.receipt, stage_.account.is_delayed(job.body)});
  }
  const bool is_long = role_.record != nullptr && chance(static_cast<std::uint32_t>(stage_.plan.long_jobs));
  done_at_ = now.mono + up_to(is_long ? kLongJobNs : role_.job_ns);
  work(now);
  if (is_long && deed_ == Deed::extend) at_ = now.mono;  // After a long wait, only that shows when the leases end.
}

void PullWorker::on_results(const HttpReply& reply, Now now) {
  const std::vector<ReceiptResult> results = read_results(reply, listed_);
  if (results.size() != asked_jobs_)
    return stage_.fail(fmt::format("CR2: {} receipts have the results {}", asked_jobs_, reply.body));
  for (std::size_t i = 0; i < asked_jobs_; ++i) judge_result(jobs_[i], results[i], now);
  const bool all_taken = std::ranges::all_of(results, &ReceiptResult::taken);
  if (deed_ == Deed::extend && all_taken) {
    renew_leases(std::min(kLeaseNs / kMillisecond, std::ranges::min(results, {}, &ReceiptResult::lease_ms).lease_ms), now);
    return work(now);
  }
  if (deed_ == Deed::finish && all_taken && chance(100)) {
    deed_ = Deed::repeat;
    return;
  }
  jobs_.erase(jobs_.begin(), jobs_.begin() + static_cast<std::ptrdiff_t>(asked_jobs_));
  if (jobs_.empty()) deed_ = Deed::receive;
  if (deed_ == Deed::repeat) deed_ = Deed::finish;
}

void PullWorker::judge_result(const Job& job, const ReceiptResult& result, Now now) {
  if (deed_ == Deed::repeat) {
    if (result.taken) stage_.fail("CR2: a worker has finished a job twice with one receipt");
    return;
  }
  // The proxy repeats a request whose connection breaks, so also the first answer can be told that it was given already.
  const bool has_effect = result.taken || (deed_ != Deed::extend && result.reason == "answered");
  if (deed_ == Deed::finish && has_effect) {
    ++finished_;
    if (role_.record != nullptr) role_.record->finished(job.id);
  }
  const BrokerPast& past = stage_.pasts[leases_.broker];
  const Instant ends_at = leases_.ends_at + (past.away_ns(now.mono) - leases_.away_ns);
  if (has_effect || job.may_be_over || past.crashed_at >= leases_.received_at || now.mono >= ends_at) return;
  stage_.fail(fmt::format("PU8: the lease of {} has {} ms left, and gets 410 ({})", job.id, (ends_at - now.mono) / kMillisecond,
                          result.reason));
}

void PullWorker::renew_leases(std::int64_t lease_ms, Now now) {
  leases_.ends_at = asked_at_ + lease_ms * kMillisecond;
  leases_.away_ns = stage_.pasts[leases_.broker].away_ns(now.mono);
}

void PullWorker::work(Now now) {
  at_ = std::min(done_at_, now.mono + kLeaseNs / 2);
  if (at_ < done_at_) {
    deed_ = Deed::extend;
  } else if (uses_batches() && chance(50)) {
    deed_ = Deed::give_back;
  } else {
    deed_ = chance(50) ? Deed::requeue : Deed::finish;
  }
}

}  // namespace rq::sim::cluster
