// A dead letter that a limit refuses: the message waits in its Channel and is tried again, and other messages go on meanwhile.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/jobs/dead_letters.h"
#include "core/wire/topic_stats.h"

namespace rq::queue {
namespace {

struct Reason {
  std::string_view cause, text;  // for the statistics, and for the log
};

Reason reason_of(Code code) {
  switch (code) {
    case Code::topic_limit:
      return {wire::kRefusedAtTopicLimit, "the dead-letter Topic is over the limit of Topics"};
    case Code::topic_tombstoned:
      return {"topic_tombstoned", "the dead-letter Topic is tombstoned"};
    case Code::manifest_lost:
      return {"manifest_lost", "the dead-letter Topic has lost its manifest, and waits for salvage"};
    case Code::topic_full:
      return {wire::kRefusedAsFull, "the dead-letter Topic has reached its size limit"};
    case Code::topic_retiring:
      return {"topic_retiring", "the dead-letter Topic is being deleted"};
    case Code::management_unavailable:
      return {"management_unavailable", "the dead-letter Topic waits for a management operation or for its fences"};
    case Code::message_too_large:
      return {"message_too_large", "the message is too large for a dead letter"};
    case Code::storage:
      return {"storage", "the volume has no room for a copy"};
    default:
      return {"other", "the dead-letter Topic does not accept the message"};
  }
}

// A smaller message of the same Channel may still move.
bool depends_on_size(Code code) { return code == Code::message_too_large || code == Code::storage; }

}  // namespace

// The intent stays too, once it is stored, for the next attempt or the next start.
void DeadLetters::refuse(Code code, Now now) {
  RQ_SOMETIMES(true, "dead letters: the target is refused");
  const auto log = [&](std::int64_t retry_ns) {
    shared_.host.log.log(io::Level::warn, "dead_letter_refused",
                         "topic=" + move_.entry.source_topic + " channel=" + move_.entry.source_channel +
                             " target=" + move_.entry.target_topic + " reason=\"" + std::string(reason_of(code).text) +
                             "\" retry_ms=" + std::to_string(retry_ns / kMillisecond));
  };
  ChannelLane* from = source();
  const bool reserved = from != nullptr && move_.token != 0;  // not so in a replay
  if (!reserved) {
    ++shared_.metrics.dead_letter_refusals;
    log(0);
    return give_up();
  }
  ChannelLane::LetterBackoff& backoff = from->letter_backoff;
  if (now.mono >= backoff.until) {
    if (now.mono >= backoff.until + kBackoffNsMax) backoff.ns = 0;  // this is no retry of the last refusal
    backoff.ns = std::clamp(2 * backoff.ns, kBackoffNsMin, kBackoffNsMax);
    backoff.until = now.mono + backoff.ns;
    log(backoff.ns);
  }
  backoff.cause = reason_of(code).cause;
  backoff.target_refused = !depends_on_size(code);
  from->channel().postpone_spent(backoff.target_refused ? backoff.until : Instant{});
  // The slot of a move is the move's to free, also when the message was emptied meanwhile.
  from->channel().postpone(move_.message.id, move_.token, std::max(backoff.until, move_.due), now);
  if (backoff.target_refused) on_spent(*from, move_.message.position);
  from->note_changed();
  from->mark();
  ++shared_.metrics.dead_letter_refusals;
  give_up();
  if (!backoff.target_refused) return;
  if (const auto others = wanted_.extract(move_.lane))
    for (const Wanted& wanted : others.mapped()) postpone(*from, wanted, now);
}

// Of a message whose move has not begun. One that timed out or was emptied meanwhile has settled its slot on its own.
void DeadLetters::postpone(ChannelLane& lane, const Wanted& wanted, Now now) {
  if (!lane.channel().postpone(wanted.message.id, wanted.token, lane.letter_backoff.until, now)) return;
  ++shared_.metrics.dead_letter_refusals;
  on_spent(lane, wanted.message.position);
  lane.note_changed();
  free_slot(wanted);
}

}  // namespace rq::queue
