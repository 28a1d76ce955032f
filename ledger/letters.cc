// Dead letters: copies of messages under a new id in a Topic of their own.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "ledger/ledger.h"

namespace rq::ledger {

// The message was in its Channel after this letter was stored, so the run that stored the letter must have crashed, no later than
// `before`. The letters of a batch share their timestamp. Once the clock was stepped, that no longer names the run.
void Ledger::charge_to_crash(Channel& from, MessageRef source, Letter& letter, Instant before, std::string_view what, Now now) {
  const auto object = [&](std::string_view why) {
    find("L12", fmt::format("{}: {} {}", why, describe(from, source), what), now);
  };
  const bool steady = settings_.wall_is_steady;
  const auto end_of = [&](WallTime stored) {
    return std::ranges::find_if(run_ends_,
                                [&](const RunEnd& end) { return end.at.wall.ns >= stored.ns && (steady || end.crash); });
  };
  const auto end = end_of(letter.stored);
  if (end == run_ends_.end() || !end->crash || end->at.mono > before) return object("no crash explains this");
  if (std::exchange(letter.repeated, true)) return;
  ++totals_.repeated_letters;
  from.repeated_letters.push_back(letter.stored);
  std::size_t charged = 0;
  for (const WallTime other : from.repeated_letters) {
    if (steady && end_of(other) != end) continue;
    if (steady && other.ns != letter.stored.ns) return object("a crash has repeated two batches");
    ++charged;
  }
  if (charged > settings_.letter_batch * (steady ? 1 : totals_.runs - totals_.clean_stops))
    object("a crash has repeated more than a batch");
}

// The message was in its Channel at `before` or later, so none of the letters that were seen by then has taken it away.
void Ledger::charge_letters(Channel& from, MessageRef source, Instant before, std::string_view what, Now now) {
  const auto departure = from.departures.find(source);
  if (departure == from.departures.end() || further_lives(from, source) > 0) return;
  for (Letter& letter : departure->second.letters)
    if (letter.seen.mono < before) charge_to_crash(from, source, letter, now.mono, what, now);
}

// Letters may be read late and in any order, even after a consumer has finished their message.
void Ledger::add_letter(Channel& from, MessageRef source, WallTime stored, Now now) {
  std::vector<Letter>& letters = from.departures[source].letters;
  letters.push_back({stored, now});
  std::ranges::stable_sort(letters, {}, [](const Letter& each) { return each.stored.ns; });
  if (from.ephemeral) return;
  const std::size_t lives = further_lives(from, source);
  // Unlike a FIN, a cancel cannot cross a move by hand.
  if (const std::optional<Now>& cancelled = from.copies[source].cancelled;
      cancelled && settings_.wall_is_steady && stored > cancelled->wall && lives == from.departures[source].moves_sent &&
      totals_.runs == totals_.clean_stops)
    find("L18", describe(from, source) + " was cancelled, and has become a dead letter afterwards", now);
  if (letters.size() > 1 + lives + totals_.runs - totals_.clean_stops)
    return find("L12", describe(from, source) + " has more dead letters than crashes explain", now);
  if (lives > 0) return;
  for (Letter& earlier : std::span(letters).first(letters.size() - 1))
    charge_to_crash(from, source, earlier, now.mono, "has a second dead letter", now);
  if (const Copy& copy = from.copies[source]; copy.finished)
    charge_to_crash(from, source, letters.back(), copy.finished_at, "was finished and is a dead letter", now);
}

// Returns the record of this letter, which belongs to a Channel of the Topic on which its message was published.
MessageRef Ledger::letter(const Channel& channel, MessageRef source, std::string_view id, std::int64_t timestamp_ns, Now now) {
  ++totals_.letters;
  const auto known = by_id_.find(std::string(id));
  const Topic& topic = topics_[publishes_[messages_[source].publish].topic];
  const auto from = std::ranges::find(topic.channels, topics_[channel.topic].name, [&](ChannelRef ref) {
    return topic.name + "." + channels_[ref].name + settings_.dead_letter_suffix;
  });
  if (from == topic.channels.end()) {
    find("L1", describe(channel, source) + " was published on " + topic.name, now);
  } else {
    if (known == by_id_.end()) add_letter(channels_[*from], source, WallTime{timestamp_ns}, now);
    Copy& copy = channels_[*from].copies[source];
    copy.moved = true;
    copy.settled_at = std::max(copy.settled_at, now.mono);
  }
  if (known != by_id_.end()) {
    if (messages_[known->second].letter_of != source)
      find("L2", "the id of " + describe(channel, known->second) + " is also that of a dead letter", now);
    return known->second;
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
