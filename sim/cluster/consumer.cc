#include "sim/cluster/consumer.h"

#include <algorithm>

#include "core/wire/producers.h"
#include "sim/kit/http_text.h"
#include "sim/kit/nsq_wire.h"

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kLookupNs = 5 * kSecond;
constexpr std::int64_t kSilenceNs = 70 * kSecond;  // two heartbeats and a little

// The addresses in a list of producers.
std::vector<std::string> addresses_in(std::string_view json) {
  const auto between = [&](std::string_view key, std::string_view end, std::size_t& at) {
    at = json.find(key, at);
    if (at == std::string_view::npos) return std::string_view();
    at += key.size();
    return json.substr(at, json.find_first_of(end, at) - at);
  };
  std::vector<std::string> found;
  for (std::size_t at = 0;;) {
    const std::string_view host = between(R"("broadcast_address":")", "\"", at);
    if (host.empty()) return found;
    found.push_back(std::string(host) + ":" + std::string(between(R"("tcp_port":)", ",}", at)));
  }
}

}  // namespace

Follower::Follower(Stage& stage, io::Host& host, std::string topic, std::string channel, const Credentials* credentials)
    : stage_(stage),
      host_(host),
      topic_(std::move(topic)),
      channel_(std::move(channel)),
      credentials_(*credentials),
      random_(host.random.split("follower")) {}

void Follower::expire(Now now) {
  if (question_ == nullptr && now.mono >= next_question_) {
    next_question_ = now.mono + stage_.lookup_ms * kMillisecond;
    const std::uint64_t discovery = asked_++ % static_cast<std::uint64_t>(stage_.plan.discoveries);
    question_ = std::make_unique<Link>(host_);
    question_->open((stage_.discovery.empty() ? discovery_name(discovery) : stage_.discovery) + ":4161", now.mono + kLookupNs);
    question_->send(http_request("GET", "/lookup?topic=" + topic_, "", {}));
  }
  if (question_ != nullptr && now.mono >= next_question_ + kLookupNs) question_->close();
  for (auto& [address, source] : sources_) {
    if (now.mono >= source.heard_at + kSilenceNs) source.link->close();
  }
}

void Follower::settle(Now now) {
  if (question_ != nullptr) read_lookup(now);
  for (auto at = sources_.begin(); at != sources_.end();) {
    Source& source = (at++)->second;
    Link& link = *source.link;
    if (source.login.is_outdated(credentials_)) link.close();
    if (link.connected() && !source.subscribed && source.login.run(link, now.mono)) {
      source.subscribed = true;
      link.send("SUB " + topic_ + " " + channel_ + "\nRDY 10\n");
    }
    if (source.subscribed && !link.inbox.empty()) read_messages(source, now);
    for (; !source.held.empty() && source.held.front().first <= now.mono; source.held.pop_front())
      link.send("FIN " + source.held.front().second + "\n");
    if (!link.ended()) {
      link.submit();
    } else if (link.idle()) {
      sources_.erase(std::prev(at));
    }
  }
}

void Follower::read_lookup(Now now) {
  const auto reply = parse_reply(question_->inbox, question_->ended());
  if (reply && !question_->ended()) {
    if (reply->status == 200) {
      for (const std::string& address : addresses_in(reply->body)) {
        if (sources_.contains(address)) continue;
        Source& source = sources_[address];
        source.link = std::make_unique<Link>(host_);
        source.link->open(address, now.mono + kLookupNs);
        source.link->send("  V2" + credentials_.identify());
        if (credentials_.any()) source.login = Login(credentials_);
        source.heard_at = now.mono;
      }
    } else if (reply->status != 503) {
      stage_.fail("CR2: discovery answers a lookup with " + std::to_string(reply->status));
    }
    question_->close();
  }
  if (question_->ended() && question_->idle()) {
    question_.reset();
  } else {
    question_->submit();
  }
}

void Follower::read_messages(Source& source, Now now) {
  source.heard_at = now.mono;
  bool broken = false;
  while (const auto frame = take_frame(source.link->inbox, now.mono, broken)) {
    if (frame->type == 0 && frame->payload == "_heartbeat_") source.link->send("NOP\n");
    const auto message = message_of(*frame);
    if (!message) continue;
    if (credentials_.void_by_now) stage_.fail("CS1: a message was delivered without a valid grant");
    const Instant acknowledged_at = stage_.account.delivered(channel_, message->body, message->id);
    const std::uint64_t node_id = std::stoull(message->id.substr(0, 4), nullptr, 16);
    const bool waits_for_a_move = stage_.moving_channel && topic_ == topic_name(0) && channel_ == channel_name(0) &&
                                  now.mono - acknowledged_at < 300 * kSecond;
    if (&credentials_ == &stage_.credentials && !waits_for_a_move)
      stage_.availability.on_first_delivery(node_id - 1, acknowledged_at, now.mono);
    if (stage_.hold_ns == 0) {
      source.link->send("FIN " + message->id + "\n");
      continue;
    }
    const auto hold = static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(stage_.hold_ns)));
    source.held.emplace_back(std::max(now.mono + hold, source.held.empty() ? Instant{} : source.held.back().first), message->id);
  }
  if (broken) stage_.fail("CR2: a frame of impossible size from a Broker");
}

Instant Follower::next_deadline() const {
  Instant next = question_ == nullptr ? next_question_ : next_question_ + kLookupNs;
  for (const auto& [address, source] : sources_) {
    if (source.link->ended()) continue;
    next = std::min(next, source.heard_at + kSilenceNs);
    if (!source.held.empty()) next = std::min(next, source.held.front().first);
  }
  return next;
}

}  // namespace rq::sim::cluster
