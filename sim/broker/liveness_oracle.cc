#include "sim/broker/liveness_oracle.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::liveness {

Oracle::ConsumerId Oracle::subscribed(const std::string& topic, const std::string& channel, std::uint64_t rdy, bool reads,
                                      Instant now) {
  std::size_t index = 0;
  while (index < channels_.size() && (channels_[index].topic != topic || channels_[index].name != channel)) ++index;
  if (index == channels_.size()) channels_.push_back({topic, channel, {}, {}, {}, 0});
  channels_[index].connections.push_back(connections_.size());
  connections_.push_back({.rdy = rdy, .reads = reads, .channel = index, .idle_since = reads ? now : Instant::never()});
  return connections_.size() - 1;
}

void Oracle::left(ConsumerId consumer, Instant now) {
  connections_[consumer].left = now;
  connections_[consumer].idle_since = Instant::never();
}

void Oracle::received(const Delivery& delivery, Instant now) {
  Connection& connection = connections_[delivery.consumer];
  connection.idle_since = ++connection.held < connection.rdy ? now : Instant::never();
  Channel& channel = channels_[connection.channel];
  Unfinished& message = channel.unfinished[delivery.serial];  // a FIN may have been lost with its connection
  set_due(channel, delivery.serial, Instant::never());
  --channel.deliveries_left;
  if (channel.longest_due == delivery.serial) channel.longest_due.reset();
  message.seen = now;
  message.attempts = delivery.attempts;
}

// The consumer has room again. Null if the message has been delivered anew meanwhile.
Oracle::Unfinished* Oracle::release(const Delivery& delivery, Instant now) {
  Connection& connection = connections_[delivery.consumer];
  if (--connection.held < connection.rdy) connection.idle_since = std::min(connection.idle_since, now);
  auto& unfinished = channels_[connection.channel].unfinished;
  const auto found = unfinished.find(delivery.serial);
  return found != unfinished.end() && found->second.attempts == delivery.attempts ? &found->second : nullptr;
}

void Oracle::finished(const Delivery& delivery, Instant now) {
  if (release(delivery, now) != nullptr) channels_[connections_[delivery.consumer].channel].unfinished.erase(delivery.serial);
}

void Oracle::returned(const Delivery& delivery, Instant due, Instant now) {
  if (release(delivery, now) != nullptr) set_due(channels_[connections_[delivery.consumer].channel], delivery.serial, due);
}

void Oracle::sent(const std::string& topic, Serial serial, Instant now) {
  for (Channel& channel : channels_) {
    if (channel.topic != topic) continue;
    channel.unfinished[serial].seen = now;
    channel.deliveries_left += 2;
  }
}

// The delivery may have overtaken the answer to the publish.
void Oracle::acknowledged(const std::string& topic, Serial serial, Instant due) {
  for (Channel& channel : channels_) {
    if (channel.topic != topic) continue;
    const auto found = channel.unfinished.find(serial);
    if (found != channel.unfinished.end() && found->second.attempts == 0) set_due(channel, serial, due);
  }
}

void Oracle::set_due(Channel& channel, Serial serial, Instant due) {
  channel.by_due.erase({std::exchange(channel.unfinished[serial].due, due), serial});
  if (due != Instant::never()) channel.by_due.emplace(due, serial);
}

bool Oracle::may_be_dead(const Channel& channel, const Unfinished& message) const {
  std::uint32_t attempts = message.attempts;
  for (const ConsumerId id : channel.connections) {
    const Connection& connection = connections_[id];
    if (connection.left == Instant::never() ? !connection.reads : connection.left + bound_ns_ >= message.seen) ++attempts;
  }
  return attempts + 1 >= max_attempts_;
}

std::uint64_t Oracle::held_unread(const Channel& channel, Instant now) const {
  std::uint64_t count = 0;
  for (const ConsumerId id : channel.connections) {
    const Connection& connection = connections_[id];
    if (!connection.reads && (connection.left == Instant::never() || connection.left + bound_ns_ >= now)) count += connection.rdy;
  }
  return count;
}

std::optional<Oracle::Serial> Oracle::due_by(Channel& channel, Instant time, std::uint64_t skip) {
  for (auto at = channel.by_due.begin(); at != channel.by_due.end() && at->first <= time;) {
    const Serial serial = (at++)->second;
    if (may_be_dead(channel, channel.unfinished[serial])) {
      set_due(channel, serial, Instant::never());
    } else if (skip-- == 0) {
      return serial;
    }
  }
  return std::nullopt;
}

// Each connection adds its RDY, since so many deliveries may be on their way, or be repeated when it leaves.
bool Oracle::starves(Channel& channel, Instant now) {
  const std::optional<Serial> longest = held_unread(channel, now) > 0 ? std::nullopt : due_by(channel, {now.ns - bound_ns_}, 0);
  if (std::exchange(channel.longest_due, longest) != longest) channel.deliveries_left = 2 * std::ssize(channel.unfinished);
  std::int64_t left = channel.deliveries_left;
  for (const ConsumerId id : channel.connections) left += 2 * static_cast<std::int64_t>(connections_[id].rdy);
  return longest && left < 0;
}

std::optional<std::string> Oracle::finding(Instant now) {
  for (Channel& channel : channels_)
    if (starves(channel, now))
      return fmt::format("BL3: {}/{}: message {} starves while others are delivered again and again", channel.topic, channel.name,
                         channel.longest_due.value());
  const Instant since{now.ns - bound_ns_};
  for (const Connection& connection : connections_) {
    if (connection.idle_since > since) continue;
    Channel& channel = channels_[connection.channel];
    const std::uint64_t unread = held_unread(channel, now);
    if (const std::optional<Serial> serial = due_by(channel, since, unread))
      return fmt::format("BL1: {}/{}: message {} has been due for {} ms, and a consumer has been ready for {} ms", channel.topic,
                         channel.name, *serial, (now - channel.unfinished[*serial].due) / kMillisecond,
                         (now - connection.idle_since) / kMillisecond);
  }
  return std::nullopt;
}

bool Oracle::expects_before(Instant time) {
  return std::ranges::any_of(connections_, [](const Connection& connection) { return connection.held > 0; }) ||
         std::ranges::any_of(channels_, [&](Channel& channel) { return due_by(channel, time, 0).has_value(); });
}

}  // namespace rq::sim::liveness
