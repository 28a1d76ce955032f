#include "sim/operator/producer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "sim/kit/http_text.h"

namespace rq::sim::ops {
namespace {

constexpr std::int64_t kDialNs = 3 * kSecond;
constexpr std::int64_t kResponseNs = 40 * kSecond;  // longer than the proxy waits for a Broker
constexpr std::uint64_t kBurstPauseMs = 40;         // at most
constexpr std::size_t kPipeline = 4;

// These codes promise that nothing was stored.
bool is_refusal(std::string_view error) {
  constexpr std::string_view kCodes[] = {"E_PUB_RETRY", "E_THROTTLED", "E_DRAINING", "E_NO_BROKER"};
  return std::ranges::any_of(kCodes, [&](std::string_view code) { return error.substr(0, 32).find(code) != error.npos; });
}

}  // namespace

Producer::Producer(io::Host& host, Site& site, Role role)
    : host_(host), site_(site), role_(std::move(role)), draws_(host.random.split("producer")) {}

void Producer::burst(std::int64_t publishes) {
  burst_ = std::max(burst_, publishes);
  next_at_ = {};
}

void Producer::disconnect() {
  if (link_ == nullptr) return;
  hung_up_ = true;
  link_->close();
}

bool Producer::has_room() const {
  return link_->connected() && !link_->ended() && outstanding_.size() < (role_.http ? 1 : kPipeline);
}

void Producer::expire(Now now) {
  if (now.mono < give_up_at_) return;
  report("no response", now);
  disconnect();
}

void Producer::settle(Now now) {
  if (link_ != nullptr) role_.http ? read_reply(now) : read_frames(now);
  if (link_ != nullptr && link_->ended()) {
    if (!std::exchange(hung_up_, true)) report(PublishError::kConnectionEnded, now);
    while (!outstanding_.empty()) answered(ledger::Answer::ambiguous, now);
    if (!link_->idle()) return;
    if (!link_->connected()) {
      failed(now);
      pause(now);
    }
    link_.reset();
  }
  if (link_ == nullptr && active() && now.mono >= next_at_) {
    link_ = std::make_unique<Link>(host_);
    hung_up_ = false;
    link_->open(role_.host + (role_.http ? ":4151" : ":4150"), now.mono + kDialNs);
    if (!role_.http) link_->send("  V2");
  }
  if (link_ == nullptr) return;
  while (active() && now.mono >= next_at_ && has_room()) send(now);
  link_->submit();
}

void Producer::send(Now now) {
  const std::string& topic = role_.topics[draws_.below(role_.topics.size())];
  const std::uint64_t kind = draws_.below(8);
  const bool batch = kind < (burst_ > 0 ? 4 : 1), deferred = kind == 7 && role_.defer_ms > 0;
  const auto count = static_cast<std::uint32_t>(batch ? draws_.between(2, 24) : 1);
  const auto defer_ms = static_cast<std::int64_t>(deferred ? draws_.between(1, static_cast<std::uint64_t>(role_.defer_ms)) : 0);
  outstanding_.push_back(site_.ledger().sent(topic, count, defer_ms * kMillisecond, now));
  sent_at_.push_back(now.mono);
  if (address_.empty()) address_ = host_of(host_.net.local_address(link_->stream()));
  const std::vector<std::string> bodies = site_.ledger().bodies(outstanding_.back());
  if (role_.http) {
    const std::string target =
        fmt::format("/{}?topic={}{}", batch ? "mpub" : "pub", topic, deferred ? fmt::format("&defer={}", defer_ms) : "");
    link_->send(http_request("POST", target, fmt::format("{}", fmt::join(bodies, "\n")), {}));
  } else if (batch) {
    link_->send(mpub_command(topic, bodies));
  } else {
    link_->send(deferred ? dpub_command(topic, defer_ms, bodies[0]) : pub_command(topic, bodies[0]));
  }
  if (outstanding_.size() == 1) give_up_at_ = now.mono + kResponseNs;
  pause(now);
}

// In a burst, half of the publishes follow the previous one at once.
void Producer::pause(Now now) {
  if (burst_ > 0) --burst_;
  const std::uint64_t pause_ms = burst_ > 0 ? (draws_.chance(512) ? 0 : draws_.below(kBurstPauseMs))
                                            : 1 + draws_.below(2 * static_cast<std::uint64_t>(role_.pause_ms) + 1);
  next_at_ = now.mono + static_cast<std::int64_t>(pause_ms) * kMillisecond;
}

void Producer::read_frames(Now now) {
  bool broken = false;
  while (const auto frame = take_frame(link_->inbox, now.mono, broken)) {
    if (frame->type == 1) report(frame->payload, now);
    if (frame->type == 0 && frame->payload == "_heartbeat_") {
      link_->send("NOP\n");
    } else if (frame->type != 1) {
      if (frame->payload != "OK" || outstanding_.empty()) return site_.fail("JX3: a producer got the frame " + frame->payload);
      answered(ledger::Answer::ok, now);
    } else if (!outstanding_.empty() && is_refusal(frame->payload)) {
      answered(ledger::Answer::refused, now);
    } else {
      if (frame->is_error("E_BAD_")) site_.fail("JX3: a valid publish got " + frame->payload);
      link_->inbox.clear();
      return disconnect();
    }
  }
  if (broken) site_.fail("JX3: a producer got a frame of impossible size");
}

void Producer::read_reply(Now now) {
  const auto reply = outstanding_.empty() ? std::nullopt : parse_reply(link_->inbox, link_->ended());
  if (!reply) return;
  if (reply->status == 400) site_.fail("JX3: a valid publish got 400 " + reply->body);
  if (reply->status != 200) report(reply->body, now);
  const bool refused = reply->status == 429 || is_refusal(reply->body);
  answered(reply->status == 200 ? ledger::Answer::ok : refused ? ledger::Answer::refused : ledger::Answer::ambiguous, now);
  disconnect();
}

void Producer::answered(ledger::Answer answer, Now now) {
  site_.ledger().answered(outstanding_.front(), answer, now);
  outstanding_.pop_front();
  sent_at_.pop_front();
  give_up_at_ = outstanding_.empty() ? Instant::never() : now.mono + kResponseNs;
  if (answer != ledger::Answer::ok) return failed(now);
  acknowledged_at_ = now.mono;
  has_published_ = !role_.may_fail;
  if (const auto since = std::exchange(failing_since_, std::nullopt))
    site_.peak("publish outage (ms)", (now.mono - *since) / kMillisecond);
}

void Producer::failed(Now now) {
  ++errors_;
  if (!has_published_) return;
  site_.count("publish errors");
  if (!failing_since_) failing_since_ = now.mono;
}

void Producer::report(std::string_view error, Now now) {
  if (!role_.may_fail && role_.host == "q-proxy")
    site_.on_publish_error({address_, role_.http, error, sent_at_.empty() ? now.mono : sent_at_.front()});
}

Instant Producer::next_deadline() const {
  return std::min(give_up_at_, active() && (link_ == nullptr || has_room()) ? next_at_ : Instant::never());
}

}  // namespace rq::sim::ops
