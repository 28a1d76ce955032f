// What the topics file and the dead-letter rules allow a Channel.
#include <utility>

#include "core/queue/topic/channel_lane.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void ChannelLane::declare(const declared::Channel* listed) {
  max_deliveries = listed != nullptr ? listed->max_deliveries : std::nullopt;
  limit_deliveries();
  const bool limited = listed != nullptr && (listed->rate.runs > 0 || listed->max_running > 0);
  if (limited && !start_limit) start_limit = std::make_unique<StartLimit>();
  if (start_limit && !consumers.empty()) mark();  // A higher limit, or none, may let waiting messages start.
  limited ? start_limit->set(listed->rate, listed->max_running) : start_limit.reset();
  const std::uint64_t key_slots = listed != nullptr && shared_.has_keys() ? listed->max_running_per_key : 0;
  if (std::exchange(key_slots_, key_slots) == key_slots) return;
  channel_.limit_keys(key_slots);
  mark();
}

// A job can also go without a command, as when its segment is lost. Nothing is left to wait for once no command is pending.
void ChannelLane::free_key_slots() {
  channel_.free_slots(pending_.empty() && !shared_.fault ? channel_.keyed_finishes() : kept_.keyed_finishes);
}

// A Topic with a TTL has no dead letters (R49).
void ChannelLane::limit_deliveries() {
  const std::uint64_t dead_before = channel_.dead_count();
  const EngineOptions& options = shared_.options;
  const bool has_letters = !topic_.policy().ttl_discard && !topic_.name().ends_with(options.dead_letters.suffix);
  const bool keeps_discards =
      options.keeps_discards == KeepsDiscards::always || (options.keeps_discards == KeepsDiscards::if_declared && max_deliveries);
  channel_.allow_deliveries(has_letters ? deliveries_allowed(options.dead_letters, topic_.name(), max_deliveries) : UINT64_MAX,
                            has_letters && keeps_discards);
  if (dead_before + channel_.dead_count() > 0) mark();
}

bool ChannelLane::takes_for_discard(const Consumer& consumer, MessageId id) const {
  return consumer.library.may_discard() && consumer.library.is_discard(channel_.attempts_in_flight(id)) &&
         channel_.holder(id) == consumer.id && channel_.keeps_discards();
}

void ChannelLane::note_handled(Consumer& consumer, MessageId id) const {
  if (consumer.library.may_discard() && channel_.holder(id) == consumer.id)
    consumer.library.note_handled(channel_.attempts_in_flight(id));
}

}  // namespace rq::queue
