#include "sim/operator/cluster_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq::sim::ops {
namespace {

using ledger::Answer;

// A body begins with "<<PUBLISH.INDEX>>".
constexpr std::size_t kMarkBytesMax = 24;
struct Mark {
  std::uint64_t publish, index;
};

std::optional<Mark> mark_at(std::string_view text) {
  text = text.substr(0, kMarkBytesMax);
  const std::size_t dot = text.find('.'), end = text.find(">>");
  if (!text.starts_with("<<") || end == text.npos || dot > end) return std::nullopt;
  const auto publish = parse_decimal(text.substr(2, dot - 2)), index = parse_decimal(text.substr(dot + 1, end - dot - 1));
  return publish && index ? std::optional(Mark{*publish, *index}) : std::nullopt;
}

}  // namespace

ClusterLedger::Broker& ClusterLedger::broker_named(const std::string& name) {
  if (const auto found = brokers_.find(name); found != brokers_.end()) return found->second;
  Broker& broker = brokers_.emplace(name, Broker{name, ledger::Ledger(settings_)}).first->second;
  for (const auto& [topic, known] : topics_) {
    if (known.drop_bytes > 0) broker.ledger.declare_drop_oldest(topic, known.drop_bytes);
    for (const auto& [channel, max_deliveries] : known.declared) {
      broker.ledger.declare_channel(topic, channel, max_deliveries);
      broker.channels[topic].try_emplace(bit_of(topic, channel));
    }
  }
  return broker;
}

void ClusterLedger::declare_channel(const std::string& topic, const std::string& channel,
                                    std::optional<std::uint16_t> max_deliveries) {
  RQ_CHECK(brokers_.empty());
  topics_[topic].declared.emplace(channel, max_deliveries);
}

void ClusterLedger::declare_drop_oldest(const std::string& topic, std::uint64_t limit_bytes) {
  RQ_CHECK(brokers_.empty());
  topics_[topic].drop_bytes = limit_bytes;
  exempt(topic, Instant::never());
}

ClusterLedger::ChannelSet ClusterLedger::bit_of(const std::string& topic, const std::string& channel) {
  std::vector<std::string>& channels = topics_[topic].channels;
  const auto index = static_cast<std::size_t>(std::ranges::find(channels, channel) - channels.begin());
  if (index == channels.size()) channels.push_back(channel);
  RQ_CHECK(index < 32);
  return ChannelSet{1} << index;
}

// The Channel of the publish's own Topic for which a delivery counts. Dead letters are in TOPIC.CHANNEL.DLQ.
ClusterLedger::ChannelSet ClusterLedger::source_bit(const Subscription& subscription, const Publish& publish) {
  if (subscription.topic == publish.topic) return bit_of(publish.topic, subscription.channel);
  const std::string rest = subscription.topic.substr(publish.topic.size() + 1);
  return bit_of(publish.topic, rest.substr(0, rest.rfind('.')));
}

void ClusterLedger::find(std::string what) {
  if (finding_.empty()) finding_ = std::move(what);
}

// ---- Brokers

// The ledger learns of a stop when the next run begins, since no delivery lies between the two.
void ClusterLedger::on_start(const std::string& name, ProgramProcess& process, Now now) {
  Broker& broker = broker_named(name);
  const ProgramProcess* before = std::exchange(broker.process, &process);
  if (before == nullptr) return;
  RQ_CHECK(!before->running());
  broker.ledger.broker_stopped(before->ended && before->ended->status == 0 ? ledger::Stop::clean : ledger::Stop::crash, now);
}

// A mark may begin in the previous append.
void ClusterLedger::on_append(const std::string& name, std::string_view file, std::size_t from) {
  for (std::size_t at = from - std::min(from, kMarkBytesMax); (at = file.find("<<", at)) != file.npos; ++at)
    if (const auto mark = mark_at(file.substr(at)); mark && mark->index == 0 && mark->publish < publishes_.size())
      written(broker_named(name), static_cast<PublishId>(mark->publish));
}

void ClusterLedger::written(Broker& broker, PublishId id) {
  Publish& publish = publishes_[id];
  if (std::ranges::find(publish.copies, &broker, &Copy::broker) != publish.copies.end()) return;
  const ledger::PublishRef ref = broker.ledger.publish_sent(publish.topic, bodies(id), publish.defer_ns, publish.sent);
  publish.copies.push_back({&broker, ref});
  if (publish.answer == Answer::waiting) return;
  broker.ledger.publish_answered(ref, publish.answer == Answer::ok ? Answer::ambiguous : publish.answer, publish.ended);
}

void ClusterLedger::on_freeze(const std::string& name, Instant until) {
  Broker& broker = broker_named(name);
  broker.frozen_until = std::max(broker.frozen_until, until);
  for (const ledger::ConsumerRef ref : broker.open) broker.ledger.doubtful(ref, until);
}

void ClusterLedger::write_off(const std::string& name) { broker_named(name).lost = true; }

void ClusterLedger::keep_channels_of(const std::vector<std::string>& brokers) {
  for (auto& [name, topic] : topics_) {
    topic.created.clear();
    for (const std::string& broker : brokers)
      for (const auto& [bit, since] : broker_named(broker).channels[name]) {
        Instant& first = topic.created.try_emplace(bit, since).first->second;
        first = std::min(first, since);
      }
  }
}

// ---- producers

ClusterLedger::PublishId ClusterLedger::sent(const std::string& topic, std::uint32_t count, std::int64_t defer_ns, Now now) {
  topics_.try_emplace(topic);
  publishes_.push_back({topic, static_cast<std::uint32_t>(messages_.size()), count, defer_ns, now});
  messages_.resize(messages_.size() + count);
  return static_cast<PublishId>(publishes_.size() - 1);
}

std::vector<std::string> ClusterLedger::bodies(PublishId id) const {
  std::vector<std::string> out;
  for (std::uint32_t i = 0; i < publishes_[id].count; ++i) {
    const std::uint64_t draw = mix64(publishes_[id].first + i);
    out.push_back(fmt::format("<<{}.{}>>", id, i).append(draw % 128 == 0 ? 5'000 : draw % 64, 'x'));
  }
  return out;
}

void ClusterLedger::answered(PublishId id, Answer answer, Now now) {
  Publish& publish = publishes_[id];
  publish.answer = answer;
  publish.ended = now;
  for (const Copy& copy : publish.copies) {
    const bool superseded = answer == Answer::ok && &copy != &publish.copies.back();
    copy.broker->ledger.publish_answered(copy.ref, superseded ? Answer::ambiguous : answer, now);
  }
  if (answer == Answer::refused && publish.deliverer != nullptr)
    find(fmt::format("JC2: publish {} was refused, and {} has delivered it", id, publish.deliverer->name));
  if (answer != Answer::ok) return;
  if (publish.copies.empty()) return find(fmt::format("JC1: publish {} was acknowledged, and no Broker has written it", id));
  acknowledged_ += publish.count;
  ++publish.copies.back().broker->acknowledged;
}

// ---- consumers

ClusterLedger::Subscription ClusterLedger::subscribed(const std::string& name, const std::string& topic,
                                                      const std::string& channel, std::int64_t lease_ns, Now now) {
  Broker& broker = broker_named(name);
  const ledger::ConsumerRef ref = broker.ledger.subscribed(topic, channel, lease_ns, now);
  broker.open.insert(ref);
  if (now.mono <= broker.frozen_until) broker.ledger.doubtful(ref, broker.frozen_until);
  const ChannelSet bit = bit_of(topic, channel);
  broker.channels[topic].try_emplace(bit, now.mono);
  topics_[topic].created.try_emplace(bit, now.mono);
  return {name, topic, channel, ref};
}

std::optional<std::int64_t> ClusterLedger::delivered(const Subscription& to, const Message& message, Now now) {
  Broker& broker = broker_named(to.broker);
  ++deliveries_;
  broker.ledger.delivered(to.ref, message.id, message.timestamp_ns, message.attempts, message.body, now);
  if (!broker.ledger.findings().empty()) return std::nullopt;  // otherwise the body is one of ours
  const Mark mark = mark_at(message.body).value();
  Publish& publish = publishes_[mark.publish];
  if (const Broker* other = std::exchange(publish.deliverer, &broker); other != nullptr && other != &broker)
    find(fmt::format("JC2: publish {} was sent once, and both {} and {} deliver it", mark.publish, other->name, broker.name));
  ChannelSet& delivered = messages_[publish.first + mark.index].delivered;
  const ChannelSet bit = source_bit(to, publish);
  if ((std::exchange(delivered, delivered | bit) & bit) != 0 || publish.answer != Answer::ok) return std::nullopt;
  return now.mono - (publish.ended.mono + publish.defer_ns);
}

void ClusterLedger::finished(const Subscription& by, const Message& message, Now now) {
  of(by.broker).fin_sent(by.ref, message.id, now);
  if (const auto mark = mark_at(message.body); mark && of(by.broker).findings().empty())
    messages_[publishes_[mark->publish].first + mark->index].finished |= source_bit(by, publishes_[mark->publish]);
}

void ClusterLedger::closed(const Subscription& subscription, Now now) {
  Broker& broker = broker_named(subscription.broker);
  broker.open.erase(subscription.ref);
  broker.ledger.closed(subscription.ref, now);
}

bool ClusterLedger::has_had(const std::string& broker, const std::string& topic, Instant since) {
  return std::ranges::any_of(broker_named(broker).channels[topic], [&](const auto& channel) { return channel.second <= since; });
}

// ---- verdicts

std::uint64_t ClusterLedger::unfinished(const Broker* only, bool anywhere, std::string* first, const Excused& excused) const {
  std::uint64_t count = 0;
  for (const Publish& publish : publishes_) {
    if (publish.answer != Answer::ok || publish.copies.empty()) continue;
    const Broker& broker = *publish.copies.back().broker;
    const Topic& topic = topics_.at(publish.topic);
    if (broker.lost || (only != nullptr && &broker != only) || publish.sent.mono < topic.exempt_until) continue;
    if (excused && excused(broker.name, publish.sent.mono)) continue;
    ChannelSet wanted = 0;
    if (const auto own = broker.channels.find(publish.topic); anywhere || own != broker.channels.end())
      for (const auto& [bit, since] : anywhere ? topic.created : own->second) wanted |= since < publish.sent.mono ? bit : 0;
    for (std::uint32_t i = 0; i < publish.count; ++i) {
      const ChannelSet finished = messages_[publish.first + i].finished, lacking = wanted & ~finished;
      if ((finished != 0 && lacking == 0) || ++count > 1 || first == nullptr) continue;
      *first = fmt::format(
          "{} acknowledged <<{}.{}>> of {} at {} ms, and {} has finished it", broker.name, &publish - publishes_.data(), i,
          publish.topic, publish.ended.mono.ns / kMillisecond,
          lacking == 0 ? "no Channel" : "no consumer of " + topic.channels[static_cast<std::size_t>(std::countr_zero(lacking))]);
    }
  }
  return count;
}

std::string ClusterLedger::stranded(const std::string& broker) const {
  std::string first;
  if (const auto found = brokers_.find(broker); found != brokers_.end()) unfinished(&found->second, false, &first);
  return first;
}

std::string ClusterLedger::missed(const Excused& excused) const {
  std::string first;
  unfinished(nullptr, true, &first, excused);
  return first;
}

// A Channel that came to a Broker after the message may have begun behind it. One that has never come there is late itself.
std::map<std::string, std::string> ClusterLedger::overdue(const std::string& topic, const std::string& channel, Instant before) {
  std::map<std::string, std::string> out;
  const ChannelSet bit = bit_of(topic, channel);
  for (const Publish& publish : publishes_) {
    if (publish.answer != Answer::ok || publish.copies.empty() || publish.topic != topic) continue;
    const auto arrived = [bit](const Progress& message) { return (message.delivered & bit) != 0; };
    if (publish.ended.mono + publish.defer_ns >= before ||
        std::ranges::all_of(std::span(messages_).subspan(publish.first, publish.count), arrived))
      continue;
    Broker& broker = *publish.copies.back().broker;
    const Creations& created = broker.channels[topic];
    if (out.contains(broker.name) || publish.sent.mono < topics_[topic].exempt_until ||
        (created.contains(bit) && created.at(bit) >= publish.sent.mono))
      continue;
    out[broker.name] = fmt::format("publish {} of {} ms", &publish - publishes_.data(), publish.ended.mono.ns / kMillisecond);
  }
  return out;
}

std::uint64_t ClusterLedger::owed(const std::set<std::string>& running) const {
  std::uint64_t count = unfinished(nullptr, false, nullptr);
  for (const auto& [name, broker] : brokers_) count += running.contains(name) && !broker.lost ? broker.ledger.missing() : 0;
  return count;
}

// A removed Broker is held to JC3 only: a Channel that a consumer created on it in its last moments gets no time to catch up.
void ClusterLedger::audit(const std::set<std::string>& running, Now now) {
  for (auto& [name, broker] : brokers_) {
    if (const std::string what = stranded(name); !what.empty()) find("JC3: " + what);
    if (running.contains(name) && !broker.lost) broker.ledger.audit(now);
  }
}

std::string ClusterLedger::finding() const {
  for (const auto& [name, broker] : brokers_)
    for (const ledger::Finding& first : broker.ledger.findings())
      return fmt::format("{} on {}: {}", first.rule, name, first.text);
  return finding_;
}

}  // namespace rq::sim::ops
