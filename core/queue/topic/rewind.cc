#include "core/queue/topic/rewind.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"
#include "core/queue/topic/withheld.h"

namespace rq::queue {
namespace {

// Cancelled messages stay finished, and so do the copies of redriven letters that were meant for other Channels.
storage::PositionSet still_finished_behind(const Topic& topic, const Channel& channel, Position after) {
  storage::PositionSet finished;
  topic.cancelled.add_positions(channel.name(), after, finished);
  RQ_SOMETIMES(!finished.empty(), "cancel: a rewind leaves a message out");
  topic.redriven.of_others(channel.name()).for_each_range([&](const storage::Range& copies) {
    for (Position first = channel.next_finished(std::max(copies.first, after + 1)); first <= copies.last;) {
      const Position end = std::min(channel.next_unfinished(first), copies.last + 1);
      finished.insert(storage::Range{first, end - 1});
      first = channel.next_finished(end);
    }
  });
  return finished;
}

// The expired prefix ends at the durable position, but the relaxed ack modes deliver beyond it. That tail is in memory.
void add_unsynced(storage::TopicLog& log, std::int64_t since_ns, storage::MessageLog::Prefix& older) {
  MessageMeta next;
  for (Position at = log.next_present(older.through + 1); at > log.durable_position() && at <= log.deliverable(); ++at) {
    if (log.find(at, next) != Lookup::found || next.timestamp_ns >= since_ns) return;
    older.through = at;
    ++older.count;
  }
}

}  // namespace

bool Rewind::locate(const Shared& shared, Topic& topic, Now now) {
  constexpr std::uint64_t kAnyCount = 1ull << 62;
  storage::TopicLog& log = *topic.disk();
  const Position lowest = topic.retention.rewind_floor();  // I1
  const std::int64_t since_ns = request.since_ms * kMillisecond;
  if (!after) {
    storage::MessageLog::Prefix older;
    if (!log.expired_prefix(lowest, since_ns - 1, kAnyCount, older)) return false;
    add_unsynced(log, since_ns, older);
    after = older.through;
    result.complete = older.count > 0 || lowest == 0;
  }
  if (*after < lowest) result.complete = false;
  after = std::max(*after, lowest);
  MessageMeta first;
  // With no message left, the history begins at the next timestamp, which does not follow a wall clock that went back.
  first.timestamp_ns = std::max(now.wall.ns, log.last_timestamp_ns());
  const Position position = log.next_present(*after + 1);
  if (position <= log.deliverable() && log.find(position, first) == Lookup::loading) return false;
  const bool as_asked = result.complete && request.since_ms > 0;
  result.reached_ms = static_cast<std::uint64_t>(std::max(request.since_ms, as_asked ? 0 : first.timestamp_ns / kMillisecond));
  result.long_delays = topic.delays.has_long_delays() && *after > 0;
  const DeadLetterSettings& letters = shared.options.dead_letters;
  result.beyond_retention = !topic.policy().ttl_discard &&
                            dead_letter_cause(letters, topic.name(), 0, first.timestamp_ns, now.wall) == DeadLetterCause::age;
  return true;
}

void Rewind::count(Topic& topic, std::string_view name, const ChannelLane* lane, Position start) {
  const storage::TopicLog& log = *topic.disk();
  const Position last = log.deliverable();
  const auto stored_behind = [&](Position position) {
    return position < last ? log.stored_after(position) - log.stored_after(last) : 0;
  };
  const Position from = after.value_or(0);
  if (lane == nullptr) {
    const Withheld withheld(topic, name);
    result.messages = result.finished = stored_behind(from) - std::min(stored_behind(from), withheld.count_between(from, last));
    result.depth = stored_behind(start) - std::min(stored_behind(start), withheld.count_between(start, last));
  } else {
    const Channel& channel = lane->channel();
    const std::uint64_t older = channel.unfinished_through(log, std::min(from, last));
    result.messages = stored_behind(from) - std::min(stored_behind(from), still_finished_behind(topic, channel, from).size());
    result.depth = older + result.messages;
    result.finished = result.depth - std::min(result.depth, channel.unfinished_through(log, last));
  }
  if (const declared::Entry* entry = topic.declared.entry()) {
    result.max_backlog_bytes = entry->max_backlog_bytes;
    result.drop_oldest = entry->overflow == declared::Overflow::drop_oldest;
  }
}

bool Rewind::weigh(Topic& topic) {
  if (weighed) return true;
  storage::TopicLog& log = *topic.disk();
  BacklogMeter* meter = topic.limit.meter();
  if (meter == nullptr) {
    result.backlog_bytes = log.segment_bytes_from(std::min(after.value_or(0) + 1, topic.retention.backlog_from()));
    result.overfills = false;
    return weighed = true;
  }
  if (!result.overfills) {
    const std::optional<std::uint64_t> bytes = meter->with_all_behind(after.value_or(0));
    if (!bytes) return false;
    result.backlog_bytes = *bytes;
    result.overfills = *bytes > topic.limit.bytes_for_returns();
    too_early = after.value_or(0);
    late_enough = result.overfills && meter->at_most() <= topic.limit.bytes_for_returns() ? log.written() : 0;
  }
  if (!meter->find_start(topic.limit.bytes_for_returns(), too_early, late_enough)) return false;
  MessageMeta excess;  // the newest message that does not fit
  const Lookup lookup = log.find(late_enough, excess);
  if (lookup == Lookup::found) result.fits_since_ms = excess.timestamp_ns / kMillisecond + 1;
  return weighed = lookup != Lookup::loading;
}

Outcome Rewind::refusal() const {
  std::string detail =
      fmt::format("a backlog of {} bytes would exceed three quarters of the limit of a Topic that drops its oldest messages; ",
                  result.backlog_bytes);
  detail += result.fits_since_ms ? fmt::format("the earliest time that fits is since_ms={}", *result.fits_since_ms)
                                 : "no time fits until its Channels catch up";
  return {Code::would_overflow, std::move(detail)};
}

Outcome Rewind::gap_refusal(const Topic& topic, const Channel& channel) const {
  if (!topic.cancelled.any_behind(channel.name(), after.value_or(0))) return {};
  const GapLoad load = channel.gap_load();
  const std::uint64_t ranges = load.ranges + still_finished_behind(topic, channel, after.value_or(0)).range_count();
  const std::uint64_t range_bytes = 2 * (fmt::formatted_size("{}", topic.log()->written()) + 1);
  if (ranges * range_bytes + (load.returned + load.in_flight) * storage::kCheckpointMessageBytes <= GapLimit::kCheckpointBytes)
    return {};
  return {Code::too_many_gaps, "the cancelled messages since then would leave the Channel too many gaps; choose a later time"};
}

void Rewind::set_image(Topic& topic, const Channel& channel) {
  const Position through = after.value_or(0);
  image = channel.image();
  storage::PositionSet finished = still_finished_behind(topic, channel, through);
  image.acknowledged.for_each_range([&](const storage::Range& range) {
    if (range.first <= through) finished.insert(storage::Range{range.first, std::min(range.last, through)});
  });
  image.ack_floor = finished.next_clear(std::min(image.ack_floor, through) + 1) - 1;
  finished.erase_through(image.ack_floor);
  image.acknowledged = std::move(finished);
  image.discards.keep_finished(image.ack_floor, image.acknowledged);
  image.attempts.erase(image.attempts.upper_bound(through), image.attempts.end());
  image.requeued_until_ms.erase(image.requeued_until_ms.upper_bound(through), image.requeued_until_ms.end());
  image.barrier = std::min(image.barrier, through);
  image.message_count_origin = std::min(image.message_count_origin, image.barrier);
}

}  // namespace rq::queue
