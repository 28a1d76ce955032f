// Dead letters: copies of messages under a new id in a Topic of their own.
#include <algorithm>

#include "ledger/ledger.h"

namespace rq::ledger {

// Nothing was ever removed from the Channel on purpose, nor was a removal begun: a message has one life in it.
bool Ledger::untouched(const Channel& channel) const {
  return channel.removed == Instant{} && channel.trust_from == Instant{} && topics_[channel.topic].removed == Instant{};
}

// The letter belongs to a Channel of the Topic on which the message was published, and left it unfinished. A crash between the
// letter and the end of its move leaves the message in its Channel too. A consumer may then finish it before anybody reads the
// letter, so the letter's timestamp decides which came first.
void Ledger::check_letter(const Channel& channel, MessageRef source, WallTime stored, Now now) {
  ++totals_.letters;
  const std::string& name = topics_[channel.topic].name;
  const Topic& topic = topics_[publishes_[messages_[source].publish].topic];
  for (const ChannelRef ref : topic.channels) {
    Channel& from = channels_[ref];
    if (topic.name + "." + from.name + settings_.dead_letter_suffix != name) continue;
    Copy& copy = from.copies[source];
    if (copy.finished && stored.ns > copy.crash_before_finish.ns && untouched(from))
      find("L12", describe(from, source) + " was finished and is a dead letter", now);
    if (!copy.moved) {
      copy.moved_at = now.mono;
      copy.letter_stored = stored;
      ++totals_.moved;
    }
    copy.moved = true;
    copy.settled_at = now.mono;
    return;
  }
  find("L1", describe(channel, source) + " was published on " + topic.name, now);
}

// The record of this letter; each crash in the middle of its move may give a message one more.
MessageRef Ledger::letter(const Channel& channel, MessageRef source, std::string_view id, std::int64_t timestamp_ns, Now now) {
  const auto known = by_id_.find(std::string(id));
  if (known != by_id_.end()) {
    if (messages_[known->second].letter_of != source)
      find("L2", "the id of " + describe(channel, known->second) + " is also that of a dead letter", now);
    return known->second;
  }
  for (const ChannelRef ref : topics_[publishes_[messages_[source].publish].topic].channels) {
    const Channel& from = channels_[ref];
    if (topics_[from.topic].name + "." + from.name + settings_.dead_letter_suffix != topics_[channel.topic].name) continue;
    std::vector<WallTime>& stored = channels_[ref].copies[source].letters;
    stored.push_back(WallTime{timestamp_ns});
    const auto after_crash = std::ranges::count_if(stored, [this](WallTime each) { return each.ns > last_crash_.ns; });
    if ((after_crash > 1 || stored.size() > 1 + totals_.runs - totals_.clean_stops) && !from.ephemeral && untouched(from))
      find("L12", describe(from, source) + " has a second dead letter that no crash explains", now);
  }
  Publish publish;
  publish.topic = channel.topic;
  publish.first = static_cast<MessageRef>(messages_.size());
  publish.count = 1;
  publish.sent = {now.mono, WallTime{timestamp_ns}};
  publish.jumps_ns = jumps_ns_;
  publish.answer = Answer::ambiguous;
  Record record = messages_[source];
  record.publish = static_cast<PublishRef>(publishes_.size());
  record.id.clear();
  record.letter_of = source;
  publishes_.push_back(publish);
  messages_.push_back(std::move(record));
  return publish.first;
}

}  // namespace rq::ledger
