// Whether a message may become a dead letter, by what its clients have seen and done: L12.
#include <fmt/format.h>

#include <algorithm>

#include "ledger/ledger.h"

namespace rq::ledger {

void Ledger::rejection_sent(ConsumerRef ref, std::string_view id, std::int64_t delay_ns, Now now) {
  req_sent(ref, id, delay_ns, now);
  if (const auto message = by_id_.find(std::string(id)); message != by_id_.end())
    channels_[consumers_[ref].channel].departures[message->second].rejected = true;
}

// L21. Even the FIN of an early attempt may arrive during a later one, so it is never final.
void Ledger::library_fin_sent(ConsumerRef ref, std::string_view id, bool handled, Now now) {
  req_sent(ref, id, 0, now);
  Copy* copy = copy_with_id(consumers_[ref], id);
  if (copy == nullptr) return;
  Departure& departure = channels_[consumers_[ref].channel].departures[by_id_.at(std::string(id))];
  departure.finished_by_library = departure.fin_sent = true;
  if (!handled) return;
  ++copy->fins_open;
  copy->settled_at = std::max(copy->settled_at, now.mono);
}

void Ledger::move_sent(MessageRef message, std::string_view channel) {
  const ChannelRef ref = channel_ref(topics_[publishes_[messages_[message].publish].topic].name, channel);
  ++channels_[ref].departures[message].moves_sent;
}

// Once all is quiet, an open connection has shown all its deliveries. One that has ended may have swallowed those behind its last
// frame, once for each lease.
std::uint64_t Ledger::deliveries_at_most(const Channel& channel, MessageRef message, Instant until) const {
  const auto copy = channel.copies.find(message);
  std::uint64_t most = copy == channel.copies.end() ? 0 : copy->second.deliveries - copy->second.given_back;
  const Instant sent = publishes_[messages_[message].publish].sent.mono;
  for (const Consumer& consumer : consumers_) {
    if (&channels_[consumer.channel] != &channel || consumer.saw_all || (consumer.open && consumer.run == run_)) continue;
    const Instant shown = consumer.cut_until == Instant{} ? consumer.heard_at + -settings_.transit_ns : Instant{};
    const Instant from = std::max({sent, consumer.opened.mono, shown});
    Instant to = consumer.run == run_ ? until : std::min(until, run_ends_[consumer.run].at.mono);
    if (!consumer.open) to = std::min(to, consumer.closed_at + settings_.zombie_ns);
    // Each TTL may have cut a lease short.
    if (from <= to)
      most += 1 + static_cast<std::uint64_t>((to - from) / consumer.lease_ns) + topics_[channel.topic].policies.size();
  }
  return most;
}

bool Ledger::has_cause(const Channel& channel, MessageRef message, Now at) const {
  const auto departure = channel.departures.find(message);
  if (departure != channel.departures.end() && (departure->second.rejected || departure->second.moves_sent > 0)) return true;
  constexpr std::uint64_t kFirstDiscard = 6;
  if (departure != channel.departures.end() && departure->second.finished_by_library &&
      deliveries_at_most(channel, message, at.mono) >= kFirstDiscard)
    return true;
  const Publish& publish = publishes_[messages_[message].publish];
  const std::int64_t age_ns = at.mono - publish.sent.mono + (jumps_ns_ - publish.jumps_ns) - publish.defer_ns;
  if (settings_.age_max_ns > 0 && age_ns + settings_.delay_slack_ns >= settings_.age_max_ns) return true;
  const std::uint16_t attempts_max = channel.attempts_max.value_or(settings_.attempts_max);
  return attempts_max > 0 && deliveries_at_most(channel, message, at.mono) + 1 >= attempts_max;
}

// A letter may overtake the last delivery of its message, so only the end can tell.
void Ledger::audit_causes(const Channel& channel, Now now) {
  for (const auto& [message, departure] : channel.departures)
    for (const Letter& letter : departure.letters) {
      Now at = letter.seen;
      if (settings_.wall_is_steady) at = {at.mono + (letter.stored.ns - at.wall.ns), letter.stored};
      if (channel.ephemeral || has_cause(channel, message, at)) continue;
      find("L12",
           fmt::format("a dead letter has no cause: {} moved at {} ms, after at most {} deliveries", describe(channel, message),
                       at.mono.ns / kMillisecond, deliveries_at_most(channel, message, at.mono)),
           now);
    }
}

bool Ledger::only_letters_are_missing(std::uint64_t window, Now now) const {
  bool any = false;
  for (const Channel& channel : channels_) {
    std::uint64_t stored = 0, dead = 0, others = 0;
    for (MessageRef ref = 0; ref < messages_.size() && !channel.ephemeral; ++ref) {
      const Publish& publish = publishes_[messages_[ref].publish];
      if (publish.topic != channel.topic || publish.answer == Answer::refused || messages_[ref].letter_of) continue;
      ++stored;
      const Copy copy = channel.copies.contains(ref) ? channel.copies.at(ref) : Copy{};
      if (!copy.finished && has_cause(channel, ref, now)) {
        ++dead;
      } else if (publish.answer == Answer::ok && owed(channel, publish) && !copy.settled() && !may_be_cancelled(channel, ref)) {
        ++others;
      }
    }
    if (others > 0 && (dead == 0 || stored <= window)) return false;
    any = any || dead > 0;
  }
  return any;
}

}  // namespace rq::ledger
