#include "sim/broker/canceller.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/base/probe.h"

namespace rq::sim {
namespace {
constexpr std::size_t kRemindersKept = 12, kRecentMessages = 12, kIdsMax = 4;
constexpr std::uint64_t kDelayMsMax = 8'000;
constexpr std::int64_t kKeyedGapMs = 60;
constexpr std::string_view kKeyedBody = "keyed-";  // One letter follows, which is the key.
}  // namespace

std::string Canceller::key_of(const std::string& body) {
  return body.starts_with(kKeyedBody) ? body.substr(kKeyedBody.size(), 1) : "";
}

void Canceller::on_time(Now now) {
  if (stage_.calm && !sent_) target_.clear();
  if (!idle() || stage_.calm || now.mono < next_) return;
  const auto gap_ms =
      static_cast<std::uint64_t>(keyed_ ? std::max(kKeyedGapMs, stage_.swarm.safety_ms / 300) : stage_.swarm.cancel_gap_ms);
  next_ = now.mono + static_cast<std::int64_t>(random_.below(2'000 * gap_ms + 1)) * kMicrosecond;
  body_.clear();
  named_.clear();
  if (keyed_ && random_.chance(10)) return choose_retry();
  random_.chance(!keyed_                                                       ? 400
                 : stage_.swarm.ordered != 0 && stage_.swarm.cancel_gap_ms > 0 ? 900
                                                                               : 990)
      ? choose_reminder()
      : choose_cancel();
}

void Canceller::choose_retry() {
  if (reminders_.empty()) return;
  const Named& job = reminders_[random_.below(reminders_.size())];
  const bool lists = random_.chance(512);
  if (!lists) stage_.ledger.retry_sent(job.message, "channel0");
  target_ = fmt::format("/v1/blocked-keys{}topic={}&channel=channel0", lists ? "?" : "/retry?id=" + job.id + "&", job.topic);
}

void Canceller::choose_reminder() {
  topic_ = fmt::format("topic{}", random_.below(static_cast<std::uint64_t>(stage_.swarm.topics)));
  body_ = keyed_ ? fmt::format("{}{}-", kKeyedBody, "aaabbcde"[random_.below(8)]) : "reminder-";
  body_ += std::to_string(++bodies_);
  defer_ms_ = random_.chance(keyed_ ? 900 : 128) ? 0 : static_cast<std::int64_t>(random_.below(kDelayMsMax));
  target_ = fmt::format("/pub?topic={}&defer={}&ids=true", topic_, defer_ms_);
  if (keyed_) target_ += "&key=" + key_of(body_);
}

void Canceller::choose_cancel() {
  for (std::uint64_t left = 1 + random_.below(kIdsMax); left > 0; --left) {
    std::optional<Named> next;
    if (!reminders_.empty() && random_.chance(512)) {
      next = reminders_[reminders_.size() - 1 - random_.below(random_.chance(512) ? 1 : reminders_.size())];
    } else if (const auto seen = stage_.ledger.recent_message(random_.below(kRecentMessages)); seen && !seen->id.empty()) {
      next = {seen->ref, seen->topic, seen->id};
    }
    if (!next || (!named_.empty() && next->topic != named_.front().topic) || std::ranges::count(named_, next->id, &Named::id) > 0)
      continue;
    named_.push_back(std::move(*next));
  }
  if (named_.empty()) return;
  topic_ = named_.front().topic;
  const bool in_one = topic_ != kEphemeralTopic && random_.chance(300);
  channel_ = in_one ? fmt::format("channel{}", random_.below(static_cast<std::uint64_t>(stage_.swarm.channels))) : "";
  target_ = "/topic/cancel?id=";
  for (const Named& each : named_) target_.append(&each == named_.data() ? "" : ",").append(each.id);
  target_ += "&topic=" + topic_.substr(0, topic_.find('#')) + (topic_ == kEphemeralTopic ? "%23ephemeral" : "");
  if (in_one) target_ += "&channel=" + channel_;
}

void Canceller::on_connected(Now now) {
  if (idle()) return link_->close();
  sent_ = true;
  if (!body_.empty())
    publish_ = stage_.ledger.publish_sent(topic_, std::span(&body_, 1), defer_ms_ * kMillisecond, now, key_of(body_));
  for (Named& each : named_) each.cancel = stage_.ledger.cancel_sent(each.message, channel_, now);
  link_->send(http_request(target_.starts_with("/v1/blocked-keys?") ? "GET" : "POST", target_, body_, {}));
  if (stage_.exposed && !named_.empty()) stage_.exposed(Stage::Moment::batch);
}

void Canceller::on_bytes(Now now) {
  const std::optional<HttpReply> reply = parse_reply(link_->inbox, false);
  if (!reply) return;
  link_->inbox.clear();
  link_->close();
  on_reply(*reply, now);
}

void Canceller::on_closed(Now now) { on_reply({}, now); }

void Canceller::on_reply(const HttpReply& reply, Now now) {
  if (!std::exchange(sent_, false)) return;
  stage_.world.note(fmt::format("{} {} {}", std::exchange(target_, {}), reply.status, reply.body));
  if (!body_.empty()) return on_published(reply, now);
  if (!named_.empty()) return on_cancelled(reply, now);
  if (reply.status == 400 || reply.status == 500) stage_.complain("a request for blocked keys is answered with " + reply.body);
}

void Canceller::on_published(const HttpReply& reply, Now now) {
  using ledger::Answer;
  const auto says = [&](std::string_view code) { return reply.body.find(code) != std::string::npos; };
  const bool refused = reply.status == 429 || says("E_DRAINING") || says("E_FEATURE_LEVEL");
  stage_.ledger.publish_answered(publish_, reply.status == 200 ? Answer::ok : refused ? Answer::refused : Answer::ambiguous, now);
  if (reply.status != 200) return;
  if (reminders_.size() == kRemindersKept) reminders_.erase(reminders_.begin());
  reminders_.push_back(
      {stage_.ledger.first_message(publish_), topic_, std::string(boost::json::parse(reply.body).at("first_id").as_string())});
  if (random_.chance(256)) next_ = now.mono;  // In a relaxed mode, the message is not durable yet.
}

void Canceller::on_cancelled(const HttpReply& reply, Now now) {
  const auto says = [&](std::string_view code) { return reply.body.find(code) != std::string::npos; };
  ledger::Ledger& ledger = stage_.ledger;
  if (reply.status != 200 && reply.status != 404) {
    const bool refused = reply.status == 429 || says("E_UNROUTED") || says("E_DRAINING") || says("E_MANAGEMENT_UNAVAILABLE");
    if (!refused && reply.status != 0 && reply.status != 503 && reply.status != 408)
      stage_.complain(fmt::format("a cancel is answered with {} {}", reply.status, reply.body));
    for (const Named& each : named_) refused ? ledger.cancel_refused(each.cancel) : ledger.cancel_lost(each.cancel, now);
    return;
  }
  const boost::json::value document = boost::json::parse(reply.body);
  const boost::json::value* results = document.as_object().if_contains("results");
  for (std::size_t i = 0; i < named_.size(); ++i) {
    std::map<std::string, std::string> states;
    const bool known = results != nullptr && results->at(i).at("result") != "unknown";
    if (known) {
      if (results->at(i).at("id") != named_[i].id.c_str()) stage_.complain("a cancel's results are in another order");
      for (const boost::json::value& fate : results->at(i).at("channels").as_array())
        states[std::string(fate.at("channel").as_string())] = std::string(fate.at("state").as_string());
    }
    RQ_SOMETIMES(std::ranges::count(states, "in_flight", [](const auto& each) { return each.second; }) > 0,
                 "cancel: the message is in flight");
    ledger.cancel_answered(named_[i].cancel, states, known, now);
  }
  if (stage_.exposed && results != nullptr) stage_.world.at(0, [&stage = stage_] { stage.exposed(Stage::Moment::confirmation); });
}

}  // namespace rq::sim
