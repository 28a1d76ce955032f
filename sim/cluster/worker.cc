#include "sim/cluster/worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::sim::cluster {
namespace {
constexpr std::int64_t kLeaseNs = 10 * kSecond, kResponseNs = 60 * kSecond, kReconnectNs = 500 * kMillisecond;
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

void PullWorker::ask(Now now) {
  if (link_ == nullptr) {
    proxy_ = random_.below(static_cast<std::uint64_t>(stage_.plan.proxies));
    link_ = std::make_unique<Link>(host_);
    link_->open(proxy_name(proxy_) + ":4151", now.mono + 3 * kSecond);
  }
  constexpr std::string_view kVerbs[] = {"receive", "extend", "finish", "requeue", "finish"};  // by Deed
  std::string target = fmt::format("/v1/{}?topic={}&channel={}", kVerbs[static_cast<int>(deed_)], role_.topic, role_.channel);
  target += deed_ == Deed::receive ? fmt::format("&lease={}", kLeaseNs / kMillisecond) : "&receipt=" + receipt_;
  if (deed_ == Deed::receive && chance(300)) target += fmt::format("&wait={}", up_to(4'000));
  if (deed_ == Deed::requeue) target += fmt::format("&defer={}", up_to(2'000));
  const Credentials& credentials = role_.intruder != nullptr ? *role_.intruder : stage_.credentials;
  token_ = credentials.token;
  asked_when_void_ = credentials.void_by_now;
  link_->send(http_request("POST", target, "", {{"Authorization", "Bearer " + token_}, {"Connection", "keep-alive"}}));
  asking_ = true;
  asked_at_ = now.mono;
  at_ = now.mono + (deed_ == Deed::receive && chance(60) ? up_to(2 * kSecond) : kResponseNs);
}

void PullWorker::on_reply(const HttpReply& reply, Now now) {
  asking_ = false;
  at_ = now.mono;
  link_->inbox.clear();
  if (reply.status == 0 || reply.header("connection") == "close" || chance(150)) link_->close();
  if (is_refused_intruder(reply)) {
    deed_ = Deed::receive;
    at_ = now.mono + up_to(4 * kSecond);
    return;
  }
  const bool token_was_rotated = reply.status == 401 && token_ != stage_.credentials.token;
  if (reply.status == 0 || reply.status == 503 || token_was_rotated) {
    at_ = now.mono + up_to(kReconnectNs);
    return;
  }
  if (reply.status == 401 || reply.status == 403)
    return stage_.fail(fmt::format("PU5: a worker with a valid token got {} {}", reply.status, reply.body));
  if (reply.status != (deed_ == Deed::receive ? 204 : 410) && (reply.status != 200 || deed_ == Deed::repeat))
    return stage_.fail(fmt::format("CR2: a worker got {} {}", reply.status, reply.body));
  if (deed_ == Deed::receive) {
    if (role_.record != nullptr && role_.intruder == nullptr) role_.record->waited(proxy_, asked_at_, now.mono);
    if (reply.status == 200) on_message(reply, now);
    return;
  }
  if (deed_ == Deed::extend && reply.status == 200) return work(now);
  const bool is_finished = deed_ == Deed::finish && reply.status == 200;
  if (is_finished && role_.record != nullptr) role_.record->finished(id_);
  finished_ += is_finished ? 1 : 0;
  deed_ = is_finished && chance(100) ? Deed::repeat : Deed::receive;
}

// A watch that began before a revocation may still end a receive with 204. A token that was never valid has no such excuse.
bool PullWorker::is_refused_intruder(const HttpReply& reply) {
  if (role_.intruder == nullptr) return false;
  const bool is_served = reply.status == 200 || (reply.status == 204 && role_.intruder == &stage_.stranger);
  if (is_served && asked_when_void_) stage_.fail(fmt::format("PU5: a worker without a valid token got {}", reply.status));
  return reply.status == 401 || reply.status == 403;
}

void PullWorker::on_message(const HttpReply& reply, Now now) {
  id_ = reply.header("x-rustqueue-message-id");
  receipt_ = reply.header("x-rustqueue-receipt");
  if (role_.record != nullptr)
    role_.record->received(role_.channel, id_, reply.body, reply.header("x-rustqueue-attempts") == "1", asked_at_);
  done_at_ = now.mono + up_to(role_.job_ns);
  work(now);
}

void PullWorker::work(Now now) {
  at_ = std::min(done_at_, now.mono + kLeaseNs / 2);
  deed_ = at_ < done_at_ ? Deed::extend : chance(50) ? Deed::requeue : Deed::finish;
}

}  // namespace rq::sim::cluster
