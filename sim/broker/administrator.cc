#include "sim/broker/administrator.h"

#include <algorithm>
#include <boost/json.hpp>

#include "sim/broker/declared_topics.h"
#include "sim/kit/http_text.h"

namespace rq::sim {
namespace {
constexpr std::int64_t kCalmGap = 200 * kMillisecond;
constexpr std::uint64_t kPausedMs = 6'000;
constexpr std::string_view kMovePath = "/v1/dead-letters/move";

bool deletes(ledger::Removal what) { return what == ledger::Removal::delete_channel || what == ledger::Removal::delete_topic; }

struct Pause {
  std::string topic, channel;
  bool paused = false;
};
std::optional<Pause> pause_of(std::string_view target) {
  const std::size_t path = target.find("pause?topic=");
  if (path == std::string_view::npos) return std::nullopt;
  const std::string_view names = target.substr(path + 12);
  const std::size_t end = names.find("&channel=");
  return Pause{std::string(names.substr(0, end)), end == std::string_view::npos ? "" : std::string(names.substr(end + 9)),
               target[path - 1] == '/'};
}
}  // namespace

Administrator::Administrator(Stage& stage, io::Host& host, std::string address)
    : Actor(stage, host, std::move(address)),
      ambush_draws_(host.random.split("ambush")),
      rewind_draws_(host.random.split("rewind")),
      move_draws_(host.random.split("move")) {}

void Administrator::on_time(Now now) {
  if (!target_.empty() || now.mono < next_) return;
  if (stage_.calm) return choose_calm();
  if (stage_.swarm.admin_gap_ms == 0) return;
  choose(now);
}

Instant Administrator::next_time() const {
  const bool idle = stage_.swarm.admin_gap_ms == 0 && !stage_.calm;
  return !target_.empty() || idle ? Instant::never() : next_;
}

void Administrator::choose(Now now) {
  const std::uint64_t mean_us = static_cast<std::uint64_t>(stage_.swarm.admin_gap_ms) * 1'000;
  next_ = now.mono + static_cast<std::int64_t>(random_.below(2 * mean_us + 1)) * kMicrosecond;
  what_.reset();
  if (run_seen_ != stage_.broker_ends) {
    method_ = "GET";
    target_ = "/stats?format=json";
    return;
  }
  topic_ = "topic" + std::to_string(random_.below(static_cast<std::uint64_t>(stage_.swarm.topics)));
  channel_ = "channel" + std::to_string(random_.below(static_cast<std::uint64_t>(stage_.swarm.channels)));
  const std::string of_topic = "?topic=" + topic_, of_channel = of_topic + "&channel=" + channel_;
  method_ = "POST";
  if (choose_move()) return;
  if (rewind_draws_.chance(static_cast<std::uint32_t>(stage_.swarm.rewinds))) return choose_rewind(now);
  if (random_.chance(static_cast<std::uint32_t>(stage_.swarm.removals))) return choose_removal();
  const bool unpause = !paused_.empty() && random_.chance(700);
  if (unpause) {
    target_ = *paused_.begin();
    return;
  }
  const bool pause = stage_.exposed && ambush_draws_.chance(300);
  switch (pause ? 0 : random_.below(6)) {
    case 0:
      target_ = "/topic/pause" + of_topic;
      paused_.insert("/topic/unpause" + of_topic);
      return;
    case 1:
    case 2:
      target_ = "/channel/pause" + of_channel;
      paused_.insert("/channel/unpause" + of_channel);
      return;
    case 3:
      method_ = "GET";
      target_ = "/stats?format=json";
      return;
    case 4:
      method_ = "GET";
      target_ = "/metrics";
      return;
    default:
      method_ = "GET";
      target_ = "/stats";
      return;
  }
}

bool Administrator::choose_move() {
  if (!stage_.swarm.has_letters() || !move_draws_.chance(static_cast<std::uint32_t>(stage_.swarm.moves))) return false;
  const auto message = stage_.ledger.recent_message(move_draws_.below(8));
  if (!message || message->id.empty() || message->topic == kEphemeralTopic) return false;
  stage_.ledger.move_sent(message->ref, channel_);
  target_ = std::string(kMovePath) + "?topic=" + message->topic + "&channel=" + channel_ + "&id=" + message->id;
  return true;
}

void Administrator::choose_removal() {
  using ledger::Removal;
  const std::uint64_t which = random_.below(8);
  what_ = which == 0   ? Removal::delete_topic
          : which == 1 ? Removal::empty_topic
          : which < 4  ? Removal::delete_channel
                       : Removal::empty_channel;
  target_ = std::string(which < 2 ? "/topic/" : "/channel/") + (deletes(*what_) ? "delete" : "empty") + "?topic=" + topic_;
  if (which >= 2) target_ += "&channel=" + channel_;
  // The ledger is not told of what must be refused, so any effect of it is a finding.
  must_refuse_ = (what_ == Removal::delete_channel && stage_.swarm.declared != 0) ||
                 (what_ == Removal::delete_topic && stage_.swarm.declared == 1);
  if (must_refuse_) what_.reset();
}

void Administrator::choose_rewind(Now now) {
  constexpr std::uint64_t kBackMs = 8'000;
  rewind_ms_ = rewind_draws_.chance(200) ? 0 : now.wall.ms() - static_cast<std::int64_t>(rewind_draws_.below(kBackMs));
  target_ = "/v1/channels/rewind?topic=" + topic_ + "&channel=" + channel_ + "&since_ms=" + std::to_string(*rewind_ms_);
}

void Administrator::choose_calm() {
  what_.reset();
  method_ = paused_.empty() ? "GET" : "POST";
  target_ = paused_.empty() ? "/stats?format=json" : *paused_.begin();
}

void Administrator::on_connected(Now now) {
  run_asked_ = stage_.broker_ends;
  if (rewind_ms_ && !std::exchange(rewind_sent_, true))
    stage_.ledger.rewind_sent(topic_, channel_, *rewind_ms_ * kMillisecond, now);
  if (what_ && !removal_) {
    removal_ = stage_.ledger.removal_sent(*what_, topic_, channel_, now);
    if (deletes(*what_)) watch_.removal_sent(topic_, removed_channel());
  }
  if (const auto pause = pause_of(target_)) {
    watch_.pause_sent(pause->topic, pause->channel);
    if (pause->channel.empty()) stage_.ledger.pause_sent(pause->topic);
  }
  link_->send(http_request(method_, target_, "", {}));
}

void Administrator::on_bytes(Now now) {
  const std::optional<HttpReply> reply = parse_reply(link_->inbox, false);
  if (!reply) return;
  link_->inbox.clear();
  link_->close();
  finished(reply->status, reply->body, now);
}

void Administrator::on_closed(Now now) {
  if (!target_.empty()) finished(0, "", now);
}

void Administrator::finished(int status, const std::string& body, Now now) {
  stage_.world.note(target_ + " " + std::to_string(status));
  const bool over = status == 404 || status == 409 || run_asked_ != stage_.broker_ends;  // A request ends with its Broker.
  if (removal_) stage_.ledger.removal_ended(*removal_, status == 200, now, over);
  if (removal_ && deletes(*what_)) watch_.removal_ended(topic_, removed_channel(), status == 200 || status == 404);
  removal_.reset();
  if (std::exchange(rewind_sent_, false))
    stage_.ledger.rewind_ended(
        topic_, channel_, status == 200 ? std::optional(owed_by_rewind(stage_, *rewind_ms_, body)) : std::nullopt, now, over);
  rewind_ms_.reset();
  const bool must_refuse = std::exchange(must_refuse_, false);
  if (must_refuse && status == 200) stage_.complain(target_ + " deleted a declared name");
  if (const auto pause = pause_of(target_)) {
    const std::optional<bool> paused = status == 200 ? std::optional(pause->paused) : std::nullopt;
    watch_.pause_ended(pause->topic, pause->channel, paused, status != 0);
    if (pause->channel.empty()) stage_.ledger.pause_ended(pause->topic, paused, status != 0, now);
    if (pause->channel.empty() && paused.value_or(false)) outlast(now);
  }
  // 404: the Topic or Channel is gone, with its pause. 503 and 429: not now.
  if (status == 200 || status == 404) paused_.erase(target_);
  const bool overfills = status == 409 && stage_.swarm.drop_oldest != 0 && body.find("E_WOULD_OVERFLOW") != body.npos;
  const bool has_ttl = status == 409 && stage_.swarm.policy_gap_ms > 0 && target_.starts_with(kMovePath);
  if (status != 0 && status != 200 && status != 404 && status != 503 && status != 429 && !(must_refuse && status == 409) &&
      !overfills && !has_ttl)
    stage_.complain(target_ + " answered " + std::to_string(status) + " " + body);
  if (status == 200 && target_ == "/stats?format=json") read_stats(body, now);
  target_.clear();
  if (stage_.calm) next_ = now.mono + kCalmGap;
}

// The Topic stays paused while the Broker ends and comes back.
void Administrator::outlast(Now now) {
  if (!stage_.exposed) return;
  stage_.exposed(Stage::Moment::pause);
  next_ = std::max(next_, now.mono + static_cast<std::int64_t>(ambush_draws_.below(kPausedMs)) * kMillisecond);
}

std::string Administrator::removed_channel() const {
  return *what_ == ledger::Removal::delete_channel ? channel_ : std::string();
}

void Administrator::read_stats(const std::string& body, Now now) {
  run_seen_ = run_asked_;
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(body, error);
  if (error || !document.is_object() || !document.as_object().contains("topics"))
    return stage_.complain("/stats is not a document with topics");
  if (const std::string wrong = watch_.look(document); !wrong.empty()) stage_.complain("/stats: " + wrong);
  check_max_running(stage_, document);
  if (stage_.calm) read_backlog(document, now);
}

void Administrator::read_backlog(const boost::json::value& document, Now now) {
  Backlog backlog;
  backlog.at = now.mono;
  // A pause whose answer was lost may have come late: what shows as paused is unpaused again.
  const auto text_of_key = [](const boost::json::value& value, const char* key) {
    return std::string(value.at(key).as_string());
  };
  for (const boost::json::value& topic : document.at("topics").as_array()) {
    const std::string topic_name = text_of_key(topic, "topic_name");
    backlog.names.insert(topic_name);
    for (const boost::json::value& channel : topic.at("channels").as_array())
      backlog.names.insert(topic_name + " " + text_of_key(channel, "channel_name"));
    if (topic_name.starts_with("managed")) continue;  // the control plane's
    const std::string of_topic = "?topic=" + topic_name;
    if (topic.at("paused").as_bool()) paused_.insert("/topic/unpause" + of_topic);
    for (const boost::json::value& channel : topic.at("channels").as_array()) {
      const std::string name = text_of_key(channel, "channel_name");
      if (name.ends_with("#ephemeral")) continue;
      if (channel.at("paused").as_bool()) paused_.insert("/channel/unpause" + of_topic + "&channel=" + name);
      for (const char* key : {"depth", "in_flight_count", "deferred_count"})
        backlog.durable += channel.at(key).to_number<std::uint64_t>();
      for (const boost::json::value& client : channel.at("clients").as_array())
        backlog.pulling += text_of_key(client, "client_id").starts_with("http-") ? 1 : 0;
    }
  }
  backlog_ = std::move(backlog);
}

}  // namespace rq::sim
