#include "sim/cluster/canceller.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <utility>

namespace rq::sim::cluster {
namespace {
constexpr std::int64_t kCancelResponseNs = 70 * kSecond;  // longer than the proxy waits for a Broker
constexpr std::uint64_t kDelayMsMax = 25'000;
}  // namespace

Canceller::Canceller(Stage& stage, SimDisk& disk)
    : stage_(stage), caller_(stage.world, disk, "canceller"), random_(stage.world.random("canceller")) {
  go_on();
}

void Canceller::go_on() {
  const std::uint64_t pause_ms = 1 + random_.below(2 * static_cast<std::uint64_t>(stage_.plan.cancel_ms));
  stage_.world.at(static_cast<std::int64_t>(pause_ms) * kMillisecond, [this] {
    if (!named_.empty()) return cancel();
    if (stage_.world.now() >= stage_.aftermath_at) return;
    if (reminders_.empty() || random_.chance(700)) return publish();
    for (Reminder& each : std::exchange(reminders_, {}))
      if (named_.empty() || random_.chance(700)) named_.push_back(std::move(each));
    channel_ = random_.chance(300) ? channel_name(random_.below(static_cast<std::uint64_t>(stage_.plan.channels))) : "";
    cancel();
  });
}

void Canceller::ask(const std::string& target, const std::string& body, Caller::Then then) {
  asking_ = true;
  caller_.ask(proxy_name(random_.below(static_cast<std::uint64_t>(stage_.plan.proxies))) + ":4151",
              http_request("POST", target, body, {{"Authorization", "Bearer " + stage_.credentials.token}}), kCancelResponseNs,
              [this, target, then = std::move(then)](const HttpReply& reply) {
                stage_.world.note(fmt::format("{} {} {}", target, reply.status, reply.body));
                asking_ = false;
                then(reply);
                go_on();
              });
}

void Canceller::publish() {
  const auto delay_ms = static_cast<std::int64_t>(random_.below(kDelayMsMax));
  Reminder reminder{fmt::format("reminder-{}", ++bodies_), "", stage_.world.now() + (delay_ms - 2) * kMillisecond};
  stage_.account.sent(topic_name(0), reminder.body, true);
  ask(fmt::format("/pub?topic={}&defer={}&ids=true", topic_name(0), delay_ms), reminder.body,
      [this, reminder](const HttpReply& reply) mutable {
        if (reply.status != 200) return;
        stage_.account.acknowledged(reminder.body, stage_.world.now());
        reminder.id = boost::json::parse(reply.body).at("first_id").as_string();
        reminders_.push_back(std::move(reminder));
      });
}

void Canceller::cancel() {
  std::string target =
      fmt::format("/topic/cancel?topic={}{}{}&id=", topic_name(0), channel_.empty() ? "" : "&channel=", channel_);
  for (const Reminder& each : named_) target.append(&each == named_.data() ? "" : ",").append(each.id);
  ask(target, "", [this](const HttpReply& reply) { on_cancelled(reply); });
}

// A Broker that has no consumer yet lacks the Channel, and refuses the cancel.
void Canceller::on_cancelled(const HttpReply& reply) {
  const auto says = [&](std::string_view code) { return reply.body.find(code) != std::string::npos; };
  Account& account = stage_.account;
  if (!says("\"results\"")) {
    if (says("E_UNROUTED") || says("CHANNEL_NOT_FOUND")) return named_.clear();
    if (reply.status != 0 && reply.status != 429 && reply.status != 503)
      return stage_.fail(fmt::format("A4: a cancel is answered with {} {}", reply.status, reply.body));
    for (const Reminder& each : named_)
      if (reply.status == 0) account.may_be_cancelled(each.body, channel_);
    return;
  }
  const boost::json::value document = boost::json::parse(reply.body);
  std::size_t index = 0;
  for (Reminder& each : std::exchange(named_, {})) {
    const boost::json::value& row = document.at("results").at(index++);
    const bool unresolved = row.at("result") == "unresolved";
    if (row.at("id") != each.id.c_str() || (unresolved && reply.status != 503))
      return stage_.fail(fmt::format("A4: a cancel is answered with {} {}", reply.status, reply.body));
    if (row.at("result") == "refused") continue;
    if (unresolved) {
      account.may_be_cancelled(each.body, channel_);
      named_.push_back(std::move(each));
      continue;
    }
    // A message that was due may have been handed to a consumer before, and may arrive there at any time.
    std::set<std::string> taken_from;
    if (channel_.empty() && row.at("result") != "unknown") taken_from = account.channels_of(topic_name(0));
    for (const boost::json::value& fate : row.at("channels").as_array()) {
      const std::string channel(fate.at("channel").as_string());
      taken_from.erase(channel);
      if (fate.at("state") == "finished" || fate.at("state") == "discarded" || fate.at("state") == "skipped") continue;
      stage_.world.now() < each.due_from ? void(taken_from.insert(channel)) : account.may_be_cancelled(each.body, channel);
    }
    account.cancelled(each.body, channel_, taken_from, row.at("result") != "unknown");
  }
}

}  // namespace rq::sim::cluster
