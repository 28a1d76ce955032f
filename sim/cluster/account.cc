#include "sim/cluster/account.h"

#include <fmt/format.h>

#include "core/base/check.h"
#include "sim/cluster/names.h"

namespace rq::sim::cluster {

void Account::add_home(const std::string& topic, std::uint64_t broker) {
  homes_[topic].insert(broker);
  for (auto& [body, message] : messages_)  // A proxy may still hold these.
    if (message.topic == topic && message.acknowledged_at == Instant::never()) message.homes.insert(broker);
}

void Account::sent(const std::string& topic, const std::string& body, bool delayed) {
  ++sends_;
  load_.sent(body);
  Message& message = messages_[body];
  message.delayed = delayed;
  message.topic = topic;
  ++message.possible;
  if (const auto homes = homes_.find(topic); homes != homes_.end())
    message.homes.insert(homes->second.begin(), homes->second.end());
}

void Account::refused(const std::string& body) {
  Message& message = messages_.at(body);
  RQ_CHECK(message.possible > 0);
  --message.possible;
  load_.answered(body);
  judge(body, message);
}

void Account::acknowledged(const std::string& body, Instant now) {
  ++acknowledgements_;
  load_.answered(body);
  messages_.at(body).acknowledged_at = now;
}

Instant Account::delivered(const std::string& channel, const std::string& body, std::string_view message_id) {
  ++deliveries_;
  const auto at = messages_.find(body);
  if (at == messages_.end()) {
    if (finding_.empty()) finding_ = fmt::format("A3: \"{:.60}\" was delivered and never sent", body);
    return Instant::never();
  }
  if (at->second.cancelled.contains(channel) && finding_.empty())
    finding_ = fmt::format("A4: \"{:.60}\" was cancelled in {}, and is delivered there", body, channel);
  if (const auto homes = homes_.find(at->second.topic); homes != homes_.end() && finding_.empty()) {
    const std::uint64_t broker = std::stoull(std::string(message_id.substr(0, 4)), nullptr, 16) - 1;
    if (!at->second.homes.contains(broker) && !homes->second.contains(broker))
      finding_ =
          fmt::format("A5: \"{:.60}\" is stored on {}, which is not the home of {}", body, broker_name(broker), homes->first);
  }
  at->second.ids.emplace(message_id);
  const bool first = at->second.channels.insert(channel).second;
  judge(body, at->second);
  return first && at->second.possible == 1 && !at->second.delayed ? at->second.acknowledged_at : Instant::never();
}

void Account::cancelled(const std::string& body, const std::string& channel, const std::set<std::string>& taken_from,
                        bool known) {
  Message& message = messages_.at(body);
  for (const std::string& each : channels_[message.topic])
    if (!known && (channel.empty() || channel == each) && message.is_owed_to(each) && finding_.empty())
      finding_ = fmt::format("A4: \"{:.60}\" is owed to {}, and a cancel calls it unknown", body, each);
  cancels_ += taken_from.size();
  message.cancelled.insert(taken_from.begin(), taken_from.end());
  message.excused.insert(taken_from.begin(), taken_from.end());
}

void Account::may_be_cancelled(const std::string& body, const std::string& channel) {
  messages_.at(body).excused.insert(channel);
}

void Account::judge(const std::string& body, const Message& message) {
  if (message.ids.size() <= message.possible || !finding_.empty()) return;
  finding_ = fmt::format("A2: \"{:.60}\" is stored {} times, and was sent {} times without a refusal", body, message.ids.size(),
                         message.possible);
}

std::string Account::missing() const {
  for (const auto& [body, message] : messages_) {
    if (message.acknowledged_at == Instant::never()) continue;
    const auto channels = channels_.find(message.topic);
    if (channels == channels_.end()) return fmt::format("\"{:.60}\" was acknowledged for the Topic {}", body, message.topic);
    for (const std::string& channel : channels->second) {
      if (message.is_owed_to(channel))
        return fmt::format("\"{:.60}\" was acknowledged and has not reached {}:{}", body, message.topic, channel);
    }
  }
  return {};
}

}  // namespace rq::sim::cluster
