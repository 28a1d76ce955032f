// L14: what a paused Topic may not do.
#include <fmt/format.h>

#include "ledger/ledger.h"

namespace rq::ledger {

void Ledger::pause_sent(std::string_view topic) { topics_[topic_ref(topic)].paused.reset(); }

void Ledger::pause_ended(std::string_view name, std::optional<bool> paused, bool answered, Now now) {
  Topic& topic = topics_[topic_ref(name)];
  if (!answered) topic.pause_doubtful = true;
  if (paused.value_or(false) && !topic.pause_doubtful && !topic.may_be_deleted(now.mono)) topic.paused = now;
}

// What was published after the pause certainly waits; what was on its way then has arrived soon after.
void Ledger::check_pause(const Consumer& consumer, MessageRef message, Now now) {
  const Channel& channel = channels_[consumer.channel];
  const std::optional<Now>& paused = topics_[channel.topic].paused;
  if (!paused) return;
  const bool fresh = publishes_[messages_[message].publish].sent.mono > paused->mono;
  const bool late = !consumer.doubtful && now.mono > paused->mono + settings_.transit_ns;
  if (fresh || late)
    find("L14",
         fmt::format("{} is delivered although its Topic is paused since {} ms", describe(channel, message),
                     paused->mono.ns / kMillisecond),
         now);
}

}  // namespace rq::ledger
