#include "sim/operator/channel_book.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::ops {

std::set<std::string> ChannelBook::brokers() const {
  std::set<std::string> names;
  for (const auto& [body, message] : messages_) names.insert(message.broker);
  return names;
}

void ChannelBook::published(const std::string& broker, const std::string& body) {
  Message& message = messages_[body] = {broker};
  for (const std::string& channel : channels_) message.places[channel] = Place::held;
}

void ChannelBook::restarted(const std::string& broker) {
  for (auto& [body, message] : messages_)
    if (message.broker == broker && message.copied) message.copy_may_show = true;
}

void ChannelBook::release(const std::string& broker, const std::string& channel) {
  for (auto& [body, message] : messages_)
    if (Place& place = message.places[channel]; message.broker == broker && place == Place::held) place = Place::either;
}

void ChannelBook::emptied(const std::string& broker, const std::string& channel) {
  for (auto& [body, message] : messages_)
    if (Place& place = message.places[channel]; message.broker == broker && place == Place::either) place = Place::gone;
}

void ChannelBook::moved(const std::string& channel, const std::string& body, bool ok) {
  const auto found = messages_.find(body);
  if (found == messages_.end()) return;  // its publish was not acknowledged
  Place& place = found->second.places[channel];
  place = ok && place != Place::unknown && !found->second.copy_may_show ? Place::letter : Place::unknown;
}

void ChannelBook::redriving(const std::string& channel) {
  for (auto& [body, message] : messages_)
    if (message.places[channel] == Place::letter || message.places[channel] == Place::unknown) message.copied = true;
}

void ChannelBook::redriven(const std::string& channel, bool ok) {
  for (auto& [body, message] : messages_)
    if (Place& place = message.places[channel]; place == Place::letter) place = ok ? Place::held : Place::unknown;
}

void ChannelBook::unpausing(const std::string& channel) {
  std::erase_if(pauses_, [&](const auto& pause) { return pause.second == channel; });
}

std::string ChannelBook::defect_of(const std::string& broker, const std::string& channel,
                                   const std::vector<std::string>& bodies) const {
  for (const auto& [body, message] : messages_) {
    const auto found = message.places.find(channel);
    const Place place = found == message.places.end() ? Place::either : found->second;
    if (message.broker != broker || place == Place::unknown) continue;
    const auto copies = std::ranges::count(bodies, body);
    if (place == Place::held && copies == 0) return fmt::format("JB1: {} has lost {}", channel, body);
    if (message.copy_may_show) continue;
    if (copies > 1) return fmt::format("JB3: {} has {} copies of {}", channel, copies, body);
    if (copies == 1 && (place == Place::gone || place == Place::letter))
      return fmt::format("{}: {} has returned to {}", message.copied ? "JB3" : "JB2", body, channel);
  }
  return {};
}

}  // namespace rq::sim::ops
