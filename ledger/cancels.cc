// What a cancel means to the ledger: L18 and L22. Until its answer it counts like a FIN that may be refused.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "ledger/ledger.h"

namespace rq::ledger {

CancelRef Ledger::cancel_sent(MessageRef message, std::string_view channel, Now now) {
  const std::uint32_t topic = publishes_[messages_[message].publish].topic;
  if (!channel.empty()) channel_ref(topics_[topic].name, channel);
  CancelRecord& cancel = cancels_.emplace_back(CancelRecord{message, std::string(channel), now.mono});
  for (const ChannelRef ref : topics_[topic].channels) doubt_cancelled(cancel, ref);
  return messages_[message].cancels.emplace_back(static_cast<CancelRef>(cancels_.size() - 1));
}

bool Ledger::concerns(const CancelRecord& cancel, const Channel& channel) const {
  return publishes_[messages_[cancel.message].publish].topic == channel.topic &&
         (cancel.channel.empty() || cancel.channel == channel.name);
}

// Unlike what is known of a copy, this outlives rewinds and removals.
bool Ledger::may_be_cancelled(const Channel& channel, MessageRef message) const {
  return std::ranges::any_of(messages_[message].cancels,
                             [&](CancelRef ref) { return !cancels_[ref].refused && concerns(cancels_[ref], channel); });
}

// The Broker may have a Channel before the ledger hears of it, so this is also called for each new one.
void Ledger::doubt_cancelled(CancelRecord& cancel, ChannelRef ref) {
  Channel& channel = channels_[ref];
  if (!cancel.in_doubt || !concerns(cancel, channel)) return;
  Copy& copy = channel.copies[cancel.message];
  ++copy.fins_open;
  copy.settled_at = std::max(copy.settled_at, cancel.until == Instant::never() ? cancel.sent : cancel.until);
  ++channel.departures[cancel.message].cancels_sent;
  cancel.doubted.push_back(ref);
}

void Ledger::cancel_refused(CancelRef ref) {
  CancelRecord& cancel = cancels_[ref];
  cancel.in_doubt = false;
  cancel.refused = true;
  for (const ChannelRef each : std::exchange(cancel.doubted, {})) {
    Channel& channel = channels_[each];
    Copy& copy = channel.copies[cancel.message];
    // A removal may have made the ledger forget the copy, and an open FIN is then somebody else's.
    if (copy.fins_open > 0 && channel.trust_from <= cancel.sent) --copy.fins_open;
  }
}

void Ledger::cancel_lost(CancelRef ref, Now now) {
  CancelRecord& cancel = cancels_[ref];
  cancel.until = now.mono + settings_.zombie_ns;
  for (const ChannelRef each : cancel.doubted) {
    Copy& copy = channels_[each].copies[cancel.message];
    copy.settled_at = std::max(copy.settled_at, cancel.until);
  }
}

void Ledger::cancel_answered(CancelRef ref, const std::map<std::string, std::string>& states, bool known, Now now) {
  const MessageRef message = cancels_[ref].message;
  const Publish& publish = publishes_[messages_[message].publish];
  const Topic& topic = topics_[publish.topic];
  for (const auto& [name, state] : states) channel_ref(topic.name, name);
  cancel_refused(ref);
  CancelRecord& cancel = cancels_[ref];
  cancel.refused = !known;
  for (const ChannelRef each : topic.channels) {
    Channel& channel = channels_[each];
    const auto state = states.find(channel.name);
    const bool in_scope = cancel.channel.empty() || cancel.channel == channel.name;
    if (state != states.end() && !in_scope) find("L18", describe(channel, message) + " is outside the cancel's Channel", now);
    if (!in_scope) continue;
    const bool existed = channel.created && channel.created->mono < cancel.sent;
    const bool taken =
        state != states.end() && (state->second == "waiting" || state->second == "in_flight" || state->second == "deferred");
    const auto is_other = [&](CancelRef other) {
      return other != ref && !cancels_[other].refused && concerns(cancels_[other], channel);
    };
    if (state != states.end() && state->second == "finished" && !channel.departures[message].fin_sent &&
        std::ranges::none_of(messages_[message].cancels, is_other))
      find("L22", describe(channel, message) + " is called finished, and nobody has finished it", now);
    Copy& copy = channel.copies[message];
    // A letter may have lost its origin, and its message may then be gone without anybody having seen that.
    if (!known && existed && publish.answer == Answer::ok && owed(channel, publish) && untouched(channel, message) &&
        !copy.settled() && !may_be_cancelled(channel, message) && settings_.dead_letter_suffix.empty())
      find("L18", describe(channel, message) + " is owed, and a cancel calls it unknown", now);
    if (taken) {
      ++totals_.cancelled;
      cancel.taken = now;
      ++copy.fins_open;
      copy.settled_at = std::max(copy.settled_at, now.mono);
    }
    if (channel.ephemeral || channel.trust_from > cancel.sent || !known || (state == states.end() && !existed)) continue;
    if (!copy.cancelled) copy.cancelled = now;
    if (taken) finish(channel, message, kAttemptsMax, now);
  }
}

// A delivery that the Broker has handed over before the cancel may arrive after its answer.
void Ledger::check_cancelled(const Consumer& consumer, MessageRef message, Now now) {
  Channel& channel = channels_[consumer.channel];
  std::optional<Now> cancelled = channel.copies[message].cancelled;
  for (const CancelRef ref : messages_[message].cancels)
    if (!cancelled && concerns(cancels_[ref], channel)) cancelled = cancels_[ref].taken;
  if (!cancelled) return;
  if (consumer.opened.mono > cancelled->mono + settings_.transit_ns ||
      now.mono > std::max(cancelled->mono, consumer.cut_until) + settings_.transit_ns)
    find("L18",
         fmt::format("{} was cancelled at {} ms and is delivered", describe(channel, message), cancelled->mono.ns / kMillisecond),
         now);
}

}  // namespace rq::ledger
