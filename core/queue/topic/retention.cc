#include "core/queue/topic/retention.h"

#include <algorithm>

#include "core/queue/topic/topic.h"
#include "core/queue/topic/withheld.h"

namespace rq::queue {
namespace {
constexpr Position kNothingHeld = ~Position{0};
}  // namespace

// --- the holders

Position Retention::held_from(Question question) const {
  Position lowest = std::min(unrouted(question), provisional(question));
  if (question != Question::backlog && topic_.declared.lacks_lost_channel()) lowest = std::min(lowest, lost_start() + 1);
  for (const auto& [name, lane] : topic_.lanes()) lowest = std::min(lowest, channel(question, *lane));
  if (question != Question::collection) return lowest;
  for (const auto& [name, lane] : topic_.lanes()) lowest = std::min(lowest, lane->channel().lowest_in_flight().value_or(lowest));
  return std::min({lowest, intents.lowest(), lowest_read()});
}

Position Retention::unrouted(Question question) const {
  const std::optional<Position> boundary = topic_.manifest->unrouted_from;
  return boundary && question == Question::compaction ? 0 : boundary.value_or(kNothingHeld);
}

Position Retention::channel(Question question, const ChannelLane& lane) const {
  if (lane.ephemeral()) return kNothingHeld;
  if (question == Question::backlog) return lane.channel().ack_floor() + 1;
  if (question == Question::compaction) return lane.channel().furthest() + 1;
  return lane.durable_floor() + 1;
}

Position Retention::provisional(Question question) const {
  if (topic_.provisional.empty()) return kNothingHeld;
  return view_floor(question == Question::backlog ? topic_.provisional.lowest_fitted_start()
                                                  : topic_.provisional.lowest_start()) +
         1;
}

Position Retention::lowest_read() const {
  return std::min({topic_.disk()->lowest_loading(), topic_.dispatcher.lowest_fetched(), reads.lowest()});
}

Position Retention::window_from(Now now) const {
  const Position given_up = std::max(topic_.limit.dropped_through(), window_given_up_);
  return std::max(topic_.disk()->first_not_older(shared_.window.for_collection(now)), given_up + 1);
}

Position Retention::lagging() const {
  Position lowest = kNothingHeld;
  for (const auto& [name, lane] : topic_.lanes())
    if (lane->ephemeral() && !lane->watches && lane->overflowed_at <= lane->channel().ack_floor())
      lowest = std::min(lowest, lane->channel().ack_floor() + 1);
  return std::max(lowest, window_given_up_ + 1);
}

bool Retention::may_lack_channels(Now now) const {
  return (shared_.keep_for_channels && !channels_confirmed) || shared_.window.awaits_answer(now);
}

Position Retention::kept_from(Now now) const { return std::min(window_from(now), topic_.history.first(now)); }

Position Retention::needed_from(Now now) const {
  return std::min({held_from(Question::drain), window_from(now), topic_.log()->next_position()});
}

// --- the bounds

Position Retention::gone_through(Question question) const {
  Position gone = topic_.manifest->expired_through;
  if (question == Question::collection || question == Question::compaction) return gone;
  gone = std::max(gone, topic_.manifest->holes_through);
  if (question != Question::rewind) gone = std::max(gone, topic_.limit.dropped_through());
  if (question == Question::channel_start) return std::max(gone, topic_.manifest->handed_over_through);
  return std::max(gone, topic_.disk()->earliest_position() - 1);
}

// --- the answers

Position Retention::removable_below(Question question, Spare spare, Now now) const {
  if (spare == Spare::later) return held_from(question);
  Position kept = spare == Spare::everything ? kept_from(now) : window_from(now);
  if (shared_.options.bootstrap_window_yields) {
    if (question == Question::collection) kept = std::min(kept, lagging());
    if (spare == Spare::nothing && !may_lack_channels(now)) kept = topic_.log()->next_position();
  }
  return std::min(held_from(question), std::max(kept, gone_through(question) + 1));
}

bool Retention::has_intent_in(const storage::SegmentInfo& segment) const {
  return intents.lowest(segment.first_position) <= segment.last_position;
}

bool Retention::may_replace(const storage::SegmentInfo& segment) const {
  const storage::SegmentInfo* scrubbed = topic_.disk()->leased();
  return lowest_read() > segment.last_position && !has_intent_in(segment) &&
         (scrubbed == nullptr || scrubbed->base != segment.base);
}

Position Retention::backlog_from() const { return std::min(held_from(Question::backlog), topic_.log()->next_position()); }

storage::Range Retention::next_backlog_run(Position from) const {
  storage::Range run{kNothingHeld, kNothingHeld};
  const auto add_stateless = [&](std::string_view channel, Position start) {
    const Withheld withheld(topic_, channel);
    const Position first = withheld.next_clear(std::max(start, from));
    if (first <= run.first)
      run = {first, std::max(withheld.next_set(first).value_or(kNothingHeld) - 1, first == run.first ? run.last : 0)};
  };
  if (topic_.manifest->unrouted_from) add_stateless({}, unrouted(Question::backlog));
  for (const auto& [name, entry] : topic_.provisional.entries())
    if (entry.fitted) add_stateless(name, view_floor(entry.start) + 1);
  for (const auto& [name, lane] : topic_.lanes()) {
    if (lane->ephemeral()) continue;
    const Position first = lane->channel().next_unfinished(from);
    if (first <= run.first) run = {first, std::max(lane->channel().next_finished(first) - 1, first == run.first ? run.last : 0)};
  }
  return run;
}

Position Retention::channel_start(bool ephemeral, Now now) const {
  const Position routed = topic_.manifest->unrouted_from.value_or(topic_.log()->next_position()) - 1;
  if (topic_.memory.in_use()) return topic_.memory.opening() ? 0 : routed;
  Position start = ephemeral ? topic_.log()->written() : routed;
  if (!ephemeral && !topic_.manifest->unrouted_from)
    start = topic_.disk()->first_not_older(shared_.window.for_new_channel(now)) - 1;
  return std::max(start, gone_through(Question::channel_start));
}

Position Retention::lost_start() const {
  return std::max(topic_.manifest->expired_through, topic_.disk()->earliest_position() - 1);
}

Position Retention::view_floor(Position start) const { return std::max(start, gone_through(Question::view_start)); }

}  // namespace rq::queue
