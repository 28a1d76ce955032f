#include "sim/cluster/producer.h"

#include <algorithm>
#include <utility>

#include "sim/cluster/steady_producer.h"
#include "sim/cluster/wiretap.h"
#include "sim/kit/http_text.h"
#include "sim/kit/nsq_wire.h"
#include "sim/kit/unasked.h"

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kConnectNs = 3 * kSecond;
constexpr std::int64_t kAnswerNs = 70 * kSecond;  // longer than the proxy waits for a Broker

}  // namespace

Publisher::Publisher(Stage& stage, io::Host& host, std::uint32_t number, std::uint16_t port)
    : random_(host.random.split("publisher")), stage_(stage), host_(host), number_(number), port_(port) {}

bool Publisher::more() const {
  return stage_.publish && (published_ < stage_.plan.publishes || stage_.aftermath_at != Instant::never());
}

void Publisher::expire(Now now) {
  if (outstanding_ && now.mono >= give_up_at_) link_->close();
  if (body_.empty() && more() && now.mono >= next_at_) {
    topic_ = topic_name(random_.below(static_cast<std::uint64_t>(stage_.plan.topics)));
    body_ = "p" + std::to_string(number_) + "-" + std::to_string(++published_);
    body_.append(std::exchange(stage_.large_bytes, 0), '.');
  }
  if (body_.empty() || link_ != nullptr || now.mono < next_at_) return;
  proxy_ = random_.below(static_cast<std::uint64_t>(stage_.plan.proxies));
  link_ = std::make_unique<Link>(host_);
  greeted_ = false;
  const std::string address = (stage_.proxy.empty() ? proxy_name(proxy_) : stage_.proxy) + ":" + std::to_string(port_);
  uses_https() ? link_->open_tls(address, now.mono + kConnectNs) : link_->open(address, now.mono + kConnectNs);
}

void Publisher::settle(Now now) {
  if (link_ == nullptr) return;
  if (link_->connected() && !link_->ended()) {
    if (!greeted_) greet();
    greeted_ = true;
    if (login_.run(*link_, now.mono) && !outstanding_ && !body_.empty() && now.mono >= next_at_) {
      outstanding_ = true;
      sent_at_ = now.mono;
      error_.clear();
      give_up_at_ = now.mono + kAnswerNs;
      stage_.account.sent(topic_, body_);
      send(topic_, body_);
    }
  }
  if (const Fate fate = login_.done() ? judge(link_->ended(), now) : Fate::unknown; outstanding_ && fate != Fate::unknown)
    settle_fate(fate, now);
  if (link_->ended() && link_->idle()) {
    link_.reset();
    login_ = {};
    if (!body_.empty())
      next_at_ = std::max(next_at_, now.mono + static_cast<std::int64_t>(10 + random_.below(500)) * kMillisecond);
    return;
  }
  link_->submit();
}

void Publisher::settle_fate(Fate fate, Now now) {
  outstanding_ = false;
  give_up_at_ = Instant::never();
  if (fate != Fate::stored && error_.empty()) error_ = "a close";
  stage_.availability.on_result(
      {"producer-" + std::to_string(number_), proxy_, sent_at_, error_, fate == Fate::not_stored, topic_, keeps_connection()},
      now.mono);
  ++(fate == Fate::stored ? tally.stored : tally.failed);
  if (fate == Fate::stored) {
    stage_.account.acknowledged(body_, now.mono);
    if (now.mono - stored_at_ > kBlockedNs) tally.waits_ns.push_back(now.mono - stored_at_);
    stored_at_ = now.mono;
  }
  if (fate == Fate::not_stored) stage_.account.refused(body_);
  if (fate == Fate::stored || !again(fate)) body_.clear();
  const bool done = published_ >= stage_.plan.publishes && body_.empty();
  const auto gap_ms = static_cast<std::uint64_t>(done ? Stage::kAftermathGapMs : stage_.plan.gap_ms);
  const std::uint64_t pause_ms = stage_.plan.bystanders > 0 ? gap_ms : 1 + random_.below(2 * gap_ms);  // Rates are compared.
  next_at_ = now.mono + static_cast<std::int64_t>(pause_ms) * kMillisecond;
  if (done) next_at_ = std::max(next_at_, stage_.aftermath_at);
  // An error that leaves doubt is the last frame of its connection.
  if (fate == Fate::in_doubt || !keeps_connection() || login_.is_outdated(stage_.credentials)) link_->close();
}

Instant Publisher::next_deadline() const {
  Instant next = give_up_at_;
  if (!outstanding_ && (more() || !body_.empty()) && (link_ == nullptr || (link_->connected() && login_.done())))
    next = std::min(next, next_at_);
  return next;
}

// --- NSQ

// The proxy treats an IDENTIFY of this length as it treats TLS. Heartbeats come within its 10 s, and must not pass for progress.
// The Broker itself gives up after two intervals, which is too late for a producer.
void NsqPublisher::greet() {
  link_->send("  V2");
  if (stage_.credentials.any()) {
    link_->send(stage_.credentials.identify());
    login_ = Login(stage_.credentials);
  }
  identifying_ = style_ == Style::tunnelled;
  if (identifying_) link_->send(identify_command(R"({"heartbeat_interval":9000)" + std::string(17'000, ' ') + "}"));
}

void NsqPublisher::send(const std::string& topic, const std::string& body) { link_->send(pub_command(topic, body)); }

Publisher::Fate NsqPublisher::judge(bool closed, Now now) {
  bool broken = false;
  while (const auto frame = take_frame(link_->inbox, now.mono, broken)) {
    if (frame->type == 0 && frame->payload == "_heartbeat_") {
      link_->send("NOP\n");
    } else if (!outstanding() && !identifying_) {
      stage_.fail(unasked_failure(*frame));
    } else if (frame->type == 0) {
      if (!std::exchange(identifying_, false)) return Fate::stored;
    } else {
      error_ = frame->payload;
      return proves_not_stored(frame->payload) ? Fate::not_stored : Fate::in_doubt;
    }
  }
  return closed ? Fate::in_doubt : Fate::unknown;
}

// --- HTTP

void HttpPublisher::send(const std::string& topic, const std::string& body) {
  link_->send(http_request("POST", "/pub?topic=" + topic, body,
                           Wiretap::marked({{"Authorization", "Bearer " + stage_.credentials.token}}, uses_https())));
}

Publisher::Fate HttpPublisher::judge(bool closed, Now) {
  const auto reply = parse_reply(link_->inbox, closed);
  if (!reply) return closed ? Fate::in_doubt : Fate::unknown;
  if (reply->status == 200) return Fate::stored;
  error_ = reply->body;
  // The proxy's 503 says that no Broker had it; a Broker's own says that it was stored or not.
  const bool certain =
      reply->status == 429 || reply->body.starts_with("E_NO_BROKER") || reply->body.find("E_DRAINING") != std::string::npos;
  return certain ? Fate::not_stored : Fate::in_doubt;
}

}  // namespace rq::sim::cluster
