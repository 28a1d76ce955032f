#include "sim/operator/consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "sim/kit/http_text.h"

namespace rq::sim::ops {
namespace {

constexpr std::int64_t kConnectNs = 3 * kSecond;
constexpr std::int64_t kSilenceNs = 70 * kSecond;  // two heartbeats and a little
constexpr std::uint64_t kRequeueMs = 5'000;        // at most

}  // namespace

Consumer::Consumer(io::Host& host, Site& site, Role role)
    : host_(host), site_(site), role_(std::move(role)), draws_(host.random.split("consumer")) {}

void Consumer::attend(bool present) {
  present_ = present;
  if (present) return;
  if (lookup_ != nullptr) lookup_->close();
  for (auto& [host, source] : sources_) source.link->close();
}

void Consumer::on_hang(Instant until) {
  hung_until_ = until;
  for (const auto& [host, source] : sources_)
    if (source.subscription) site_.ledger().of(source.broker).doubtful(source.subscription->ref, until);
}

void Consumer::expire(Now now) {
  for (auto& [host, source] : sources_)
    if (now.mono >= source.heard_at + kSilenceNs) source.link->close();
  if (!present_ || now.mono < lookup_at_) return;
  lookup_at_ = now.mono + site_.plan().lookup_ms * kMillisecond;
  if (lookup_ != nullptr) return lookup_->close();
  lookup_ = std::make_unique<Link>(host_);
  lookup_->open(role_.lookup, lookup_at_);
  lookup_->send(http_request("GET", "/lookup?topic=" + role_.topic, "", {}));
}

void Consumer::settle(Now now) {
  if (lookup_ != nullptr) read_lookup(now);
  for (auto at = sources_.begin(); at != sources_.end();) {
    Source& source = at->second;
    Link& link = *source.link;
    bool broken = false;
    while (const auto frame = take_frame(link.inbox, now.mono, broken)) on_frame(source, *frame, now);
    if (broken) site_.fail("JX3: a consumer got a frame of impossible size");
    while (!link.ended() && !source.replies.empty() && source.replies.begin()->first <= now.mono) {
      const auto due = source.replies.extract(source.replies.begin());
      reply(source, due.mapped().first, due.mapped().second, now);
    }
    link.submit();
    if (link.ended() && source.subscription) site_.ledger().closed(*std::exchange(source.subscription, std::nullopt), now);
    at = link.ended() && link.idle() ? sources_.erase(at) : std::next(at);
  }
}

void Consumer::read_lookup(Now now) {
  if (const auto reply = parse_reply(lookup_->inbox, lookup_->ended())) {
    lookup_->inbox.clear();
    lookup_->close();
    if (reply->status != 200 && reply->status != 503)
      site_.fail(fmt::format("JX3: discovery answers a lookup with {}", reply->status));
    boost::system::error_code cut;
    const kube::Json answer = reply->status == 200 && present_ ? boost::json::parse(reply->body, cut) : kube::Json();
    for (const kube::Json& owner : kube::list_at(answer, {"producers"}))
      connect(std::string(kube::text_at(owner, {"broadcast_address"})), kube::number_at(owner, {"tcp_port"}).value_or(0), now);
  }
  lookup_->submit();
  if (lookup_->ended() && lookup_->idle()) lookup_.reset();
}

// A Broker's host name begins with the name of its Pod.
void Consumer::connect(const std::string& host, std::int64_t port, Now now) {
  if (sources_.contains(host)) return;
  Link& link =
      *sources_.emplace(host, Source{host.substr(0, host.find('.')), std::make_unique<Link>(host_), now.mono}).first->second.link;
  link.open(fmt::format("{}:{}", host, port), now.mono + kConnectNs);
  link.send("  V2" + identify_command(fmt::format(R"({{"client_id":"consumer","user_agent":"worker","msg_timeout":{}}})",
                                                  site_.plan().lease_ms)));
}

void Consumer::on_frame(Source& source, const Frame& frame, Now now) {
  ledger::Ledger& ledger = site_.ledger().of(source.broker);
  source.heard_at = now.mono;
  if (source.subscription) ledger.heard(source.subscription->ref, now);
  if (frame.type == 0 && frame.payload == "_heartbeat_") return source.link->send("NOP\n");
  if (source.subscription && frame.type == 2) return on_message(source, message_of(frame).value(), now);
  if (source.subscription && frame.type == 1) return on_error(*source.subscription, frame, now);
  if (frame.type == 1 || source.link->ended()) return source.link->close();  // the next lookup leads to another attempt
  if (source.subscription || frame.payload != "OK") return site_.fail("JX3: a consumer got the frame " + frame.payload);
  if (!std::exchange(source.identified, true)) {
    ledger.subscribe_sent(role_.topic, role_.channel, now);
    return source.link->send(fmt::format("SUB {} {}\n", role_.topic, role_.channel));
  }
  source.subscription =
      site_.ledger().subscribed(source.broker, role_.topic, role_.channel, site_.plan().lease_ms * kMillisecond, now);
  // The answer may have waited in the socket since an earlier run of the Broker.
  if (hung_until_ && now.mono <= *hung_until_ + kSecond) ledger.doubtful(source.subscription->ref, *hung_until_);
  ledger.ready(source.subscription->ref, role_.rdy);
  source.link->send(fmt::format("RDY {}\n", role_.rdy));
}

void Consumer::on_message(Source& source, Message message, Now now) {
  const auto waited_ns = site_.ledger().delivered(*source.subscription, message, now);
  if (role_.measures && waited_ns) site_.peak("delivery gap (ms)", *waited_ns / kMillisecond);
  if (role_.picky && message.body.size() % 3 == 0) return reply(source, Reply::requeue, message, now);
  const std::uint64_t whim = site_.calm ? 1'024 : draws_.below(1'024);
  const bool ignores = whim < role_.fickle / 4, requeues = whim >= 256 && whim < 256 + role_.fickle,
             touches = whim >= 512 && whim < 512 + role_.fickle;
  if (ignores) return;
  // Answers leave on a grid of 100 ms, as from a client that works in batches.
  const std::uint64_t steps = site_.calm ? 0 : draws_.below(static_cast<std::uint64_t>(role_.hold_ms / 100) + 1);
  const Instant at = now.mono + static_cast<std::int64_t>(steps) * 100 * kMillisecond;
  if (touches) source.replies.emplace(at, std::pair(Reply::touch, message));
  source.replies.emplace(at + (touches ? 300 * kMillisecond : 0),
                         std::pair(requeues ? Reply::requeue : Reply::finish, std::move(message)));
}

void Consumer::reply(Source& source, Reply what, const Message& message, Now now) {
  if (what == Reply::touch) return source.link->send("TOUCH " + message.id + "\n");
  if (what == Reply::finish) {
    site_.ledger().finished(*source.subscription, message, now);
    return source.link->send("FIN " + message.id + "\n");
  }
  const auto delay_ms = static_cast<std::int64_t>(draws_.below(kRequeueMs));
  site_.ledger().of(source.broker).req_sent(source.subscription->ref, message.id, delay_ms * kMillisecond, now);
  source.link->send(fmt::format("REQ {} {}\n", message.id, delay_ms));
}

// "E_FIN_FAILED FIN <id> failed <reason>". After a storage fault the command may be durable all the same.
void Consumer::on_error(const ClusterLedger::Subscription& subscription, const Frame& frame, Now now) {
  const bool fin = frame.is_error("E_FIN_FAILED");
  if ((!fin && !frame.is_error("E_REQ_FAILED")) || frame.payload.size() < 33) return;
  ledger::Ledger& ledger = site_.ledger().of(subscription.broker);
  const std::string id = frame.payload.substr(17, 16);
  const bool definite = frame.payload.ends_with("ID not in flight") || frame.payload.ends_with("client does not own message");
  definite ? ledger.command_refused(subscription.ref, id, fin, now) : ledger.command_failed(subscription.ref, id);
}

Instant Consumer::next_deadline() const {
  Instant next = present_ ? lookup_at_ : Instant::never();
  for (const auto& [host, source] : sources_) {
    if (source.link->ended()) continue;
    next = std::min(next, source.heard_at + kSilenceNs);
    if (!source.replies.empty()) next = std::min(next, source.replies.begin()->first);
  }
  return next;
}

}  // namespace rq::sim::ops
