// What the topics file and the dead-letter rules allow a Channel.
#include <utility>

#include "core/queue/topic/channel_lane.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void ChannelLane::declare(const declared::Channel* listed) {
  max_deliveries = listed != nullptr ? listed->max_deliveries : std::nullopt;
  const KeyLimits key_limits = listed != nullptr && shared_.has_keys()
                                   ? KeyLimits{listed->max_running_per_key, listed->rate_per_key.interval_ns()}
                                   : KeyLimits{};
  if (key_limits != channel_.key_limits()) mark();
  channel_.limit_keys(key_limits);
  limit_deliveries();
  const bool limited = listed != nullptr && (listed->rate.runs > 0 || listed->max_running > 0);
  if (limited && !start_limit) start_limit = std::make_unique<StartLimit>();
  if (start_limit && !consumers.empty()) mark();  // A higher limit, or none, may let waiting messages start.
  limited ? start_limit->set(listed->rate, listed->max_running) : start_limit.reset();
}

std::uint64_t ChannelLane::log_start(const Reservation& reservation, Now now) {
  if (reservation.message.key_hash == 0) return 0;
  std::optional<storage::WalCommand> command;
  const std::uint64_t start = channel_.log_start(reservation, command);
  if (command) commit(command, {}, now);
  return start > kept_.starts ? start : 0;
}

// An HTTP worker is told when its lease ends, which is never later than the TTL. A longer pause would let the key's next jobs
// expire.
void ChannelLane::cap_lease_at_ttl(MessageId id, std::int64_t timestamp_ns, Now now) {
  const Consumer* holder = channel_.key_limits().keeps_order() ? shared_.consumers.find(channel_.holder(id)) : nullptr;
  const auto ttl_ns = static_cast<std::int64_t>(topic_.policy().ttl_seconds) * kSecond;
  channel_.cap_lease(id, topic_.expiry.lease_limit(timestamp_ns, now),
                     holder != nullptr && holder->is_lease() ? ttl_ns : INT64_MAX);
}

bool ChannelLane::has_started_keys() const {
  if (!channel_.key_limits().keeps_order()) return false;
  const storage::ChannelImage image = channel_.image();
  return !image.attempts.empty() || !image.requeued_until_ms.empty();
}

// A dead letter would let its key's next job go ahead, so only a limit that somebody has chosen makes one. Attempts never reach
// this number, but unlike no limit it still lets a worker reject a job.
std::optional<std::uint64_t> ChannelLane::max_deliveries_with_key() const {
  constexpr std::uint64_t kUnreachable = 65'536;
  const bool waits_for_fix = channel_.key_limits().keeps_order() && !shared_.options.dead_letters.attempts_were_chosen;
  return !max_deliveries && waits_for_fix ? kUnreachable : max_deliveries;
}

std::optional<std::uint64_t> ChannelLane::max_deliveries_of(const MessageMeta& message) const {
  return message.key_hash != 0 ? max_deliveries_with_key() : max_deliveries;
}

// A Topic with a TTL has no dead letters (R49).
void ChannelLane::limit_deliveries() {
  const std::uint64_t dead_before = channel_.dead_count();
  const EngineOptions& options = shared_.options;
  const bool has_letters = !topic_.policy().ttl_discard && !topic_.name().ends_with(options.dead_letters.suffix);
  const bool keeps_discards =
      options.keeps_discards == KeepsDiscards::always || (options.keeps_discards == KeepsDiscards::if_declared && max_deliveries);
  const auto allowed = [&](std::optional<std::uint64_t> declared) {
    return has_letters ? deliveries_allowed(options.dead_letters, topic_.name(), declared) : UINT64_MAX;
  };
  channel_.allow_deliveries({allowed(max_deliveries), allowed(max_deliveries_with_key()), has_letters && keeps_discards});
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
