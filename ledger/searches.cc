// What a search says of a message, against what its clients have done: L17.
#include <fmt/format.h>

#include "ledger/ledger.h"

namespace rq::ledger {

std::optional<Ledger::Sought> Ledger::recent_message(std::size_t back) const {
  if (back >= messages_.size()) return std::nullopt;
  const auto ref = static_cast<MessageRef>(messages_.size() - 1 - back);
  const Publish& publish = publishes_[messages_[ref].publish];
  if (publish.answer != Answer::ok) return std::nullopt;
  return Sought{ref, topics_[publish.topic].name, messages_[ref].id, messages_[ref].label};
}

std::size_t Ledger::searched(MessageRef message, const std::map<std::string, std::string>& states, Instant asked, Now now) {
  const Publish& publish = publishes_[messages_[message].publish];
  std::size_t judged = 0;
  for (const ChannelRef ref : topics_[publish.topic].channels) {
    const Channel& channel = channels_[ref];
    if (publish.answer != Answer::ok || !owed(channel, publish) || channel.created->mono >= asked) continue;
    if (!untouched(channel, message)) continue;
    ++judged;
    const std::string state = states.contains(channel.name) ? states.at(channel.name) : "not stored";
    const Copy copy = channel.copies.contains(message) ? channel.copies.at(message) : Copy{};
    const auto text = [&](std::string_view truth) {
      return fmt::format("{} is found as {}, but {}", describe(channel, message), state, truth);
    };
    const bool due = state == "waiting" || state == "in_flight", unfinished = due || state == "deferred";
    if (!unfinished && state != "dead_letter" && !copy.settled() && !may_be_cancelled(channel, message))
      find("L17", text("nobody has finished it"), now);
    if ((unfinished || state == "dead_letter") && copy.finished && copy.finished_at < asked)
      find("L17", text("it was finished"), now);
    if (due && now.mono - publish.sent.mono + (jumps_ns_ - publish.jumps_ns) + settings_.delay_slack_ns < publish.defer_ns)
      find("L17", text("its delay has not passed"), now);
    if (state == "deferred" && publish.defer_ns == 0 && copy.deliveries == 0) find("L17", text("nobody has delayed it"), now);
    for (const ConsumerRef open : channel.open) {
      Consumer& holder = consumers_[open];
      const auto held = holder.held.find(messages_[message].id);
      if (state != "in_flight" && held != holder.held.end() && held->second.at < asked && held->second.commands == 0 &&
          lease_certain(holder, held->second, now.mono))
        suspect(holder, "L17", text("a consumer holds it"), now);
    }
  }
  return judged;
}

}  // namespace rq::ledger
