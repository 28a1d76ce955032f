// What was emptied or deleted on purpose is owed to nobody.
#include <algorithm>

#include "ledger/ledger.h"

namespace rq::ledger {

RemovalRef Ledger::removal_sent(Removal what, std::string_view topic, std::string_view channel, Now now) {
  removals_.push_back({what, std::string(topic), std::string(channel), now});
  const auto removal = static_cast<RemovalRef>(removals_.size() - 1);
  if (what == Removal::delete_topic) {  // a new one is RELIABLE and not paused
    topics_[topic_ref(topic)].certain.reset();
    topics_[topic_ref(topic)].paused.reset();
    ++topics_[topic_ref(topic)].deletes_open;
  }
  for (ChannelRef ref : affected(removals_.back())) distrust(channels_[ref], what, Instant::never());
  if (what == Removal::delete_channel) topics_[topic_ref(topic)].deletions.push_back({removal, now.mono, Instant::never()});
  return removal;
}

std::vector<ChannelRef> Ledger::affected(const RemovalRecord& removal) {
  if (removal.what == Removal::delete_topic) return topics_[topic_ref(removal.topic)].channels;
  if (removal.what == Removal::empty_topic) return {};
  return {channel_ref(removal.topic, removal.channel)};
}

// What was final may come back with a new Channel of that name; attempts may start again. No statement before `until`.
void Ledger::distrust(Channel& channel, Removal what, Instant until) {
  for (auto& [ref, copy] : channel.copies) {
    if (what == Removal::empty_channel && copy.finished) continue;
    const std::uint32_t deliveries = copy.deliveries;
    copy = Copy();
    copy.deliveries = deliveries;
    copy.run = run_;
  }
  for (ConsumerRef open : channel.open) consumers_[open].doubtful = true;
  channel.hidden += kAttemptsMax;
  channel.trust_from = std::max(until, channel.rewind_until);
  channel.emptied.reset();
}

// A connection that has outlived a removal or a rewind is judged again, except for the messages that it got until now.
void Ledger::trust_again(Consumer& consumer, Now now) {
  if (!consumer.doubtful || consumer.cut_until != Instant{}) return;
  if (std::max(channels_[consumer.channel].trust_from, held_until_.value_or(Instant{})) >= now.mono + -settings_.transit_ns)
    return;
  consumer.doubtful = false;
  consumer.suspects.clear();
  for (auto& [id, held] : consumer.held) {
    held.answered_early = true;
    held.elsewhere = false;
  }
}

// How often the message may leave the Channel once more: a new Channel of that name or a rewind may bring it back, and a move by
// hand may cross its FIN or its automatic move.
std::size_t Ledger::further_lives(const Channel& channel, MessageRef message) const {
  const Record& record = messages_[message];
  const Instant sent = publishes_[record.publish].sent.mono;
  const auto departure = channel.departures.find(message);
  std::size_t lives = departure == channel.departures.end() ? 0 : departure->second.moves_sent;
  for (const RemovalRecord& removal : removals_)
    if (removal.what == Removal::delete_channel || removal.what == Removal::delete_topic)
      lives += removal.until > sent && removal.topic == topics_[channel.topic].name &&
               (removal.what == Removal::delete_topic || removal.channel == channel.name);
  for (const Channel::Rewound& rewind : channel.rewinds)
    lives += rewind.until > sent && (record.id.empty() || !settings_.wall_is_steady || record.timestamp_ns >= rewind.since_ns);
  return lives;
}

// No removal in its Topic, no rewind and no move by hand can have met the message.
bool Ledger::untouched(const Channel& channel, MessageRef message) const {
  const Instant sent = publishes_[messages_[message].publish].sent.mono;
  const auto meets = [&](const RemovalRecord& removal) {
    return removal.until > sent && removal.topic == topics_[channel.topic].name;
  };
  return channel.trust_from <= sent && further_lives(channel, message) == 0 && std::ranges::none_of(removals_, meets);
}

void Ledger::evicted(std::string_view body) {
  if (const auto known = by_body_.find(hash64(body)); known != by_body_.end())
    publishes_[messages_[known->second].publish].evicted = true;
}

void Ledger::removal_ended(RemovalRef ref, bool succeeded, Now now, bool over) {
  const RemovalRecord removal = removals_[ref];
  // Given up, it may still be on its way.
  const Instant until = removals_[ref].until = now.mono + (succeeded || over ? 1 : settings_.zombie_ns);
  Topic& topic = topics_[topic_ref(removal.topic)];
  if (succeeded) ++totals_.removals;
  for (Topic::Deletion& deletion : topic.deletions)
    if (deletion.removal == ref) deletion.until = until;
  for (ChannelRef each : affected(removal)) {
    Channel& channel = channels_[each];
    distrust(channel, removal.what, until);
    channel.removed = until;
    if (removal.what == Removal::empty_channel) {
      if (succeeded && removal.sent.mono >= channel.rewind_until) {
        channel.emptied = now;
        channel.emptied_sent = removal.sent.mono;
      }
      continue;
    }
    channel.created.reset();
    channel.first = false;
  }
  if (removal.what != Removal::delete_topic && removal.what != Removal::empty_topic) return;
  if (removal.what == Removal::delete_topic) {
    --topic.deletes_open;
    topic.deletable_until = std::max(topic.deletable_until, until);
    if (!succeeded) topic.pause_doubtful = true;
  }
  topic.removed = until;
  topic.had_durable = true;  // which Channel is the first one now cannot be known
}

}  // namespace rq::ledger
