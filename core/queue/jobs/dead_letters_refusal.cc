// A dead letter that a limit refuses: the message waits in its Channel and is tried again, and other messages go on meanwhile.
#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/probe.h"
#include "core/nsq/names.h"
#include "core/queue/jobs/dead_letters.h"
#include "core/storage/format/record.h"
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

constexpr std::int64_t kLogRefusalEveryNs = 60 * kSecond;

}  // namespace

// Of the batch, if `next` joined it. It is empty while an index is being read.
std::optional<Code> DeadLetters::refusal_of_size(ChannelLane& lane, const MessageMeta& next, Now now) {
  const std::uint64_t encoded = move_.bytes + next.body_bytes + storage::batch_frame_bytes(move_.messages.size() + 1);
  const std::uint64_t bytes = move_.messages.empty() ? next.body_bytes : encoded;
  if (bytes > dead_letter_body_max(shared_.options.feature_level)) return Code::message_too_large;
  // Beside the copies there are their records, and perhaps an intent.
  if (!shared_.copies.fits(bytes + std::max<std::uint64_t>(bytes, (move_.messages.size() + 1) * storage::kLetterRecordBytesMax)))
    return Code::storage;
  if (encoded <= shared_.copies.for_moves()) return Code::ok;
  if (!move_.freeing_through) move_.freeing_through = freeing_.through(lane, now);
  if (!move_.freeing_through) return std::nullopt;
  return next.position <= *move_.freeing_through ? Code::ok : Code::storage;
}

// Names may contain dots, and long ones are cut. So the source is a Topic whose Channel has this target, and the name is split
// only if there is none. Of several limits the smallest counts.
std::uint64_t DeadLetters::limit_of_source(const Topic& topic) const {
  const std::string& suffix = shared_.options.dead_letters.suffix;
  const std::string_view name = topic.name();
  if (!name.ends_with(suffix) || shared_.declarations.entries().empty()) return 0;
  const std::string_view stem = name.substr(0, name.size() - suffix.size());
  std::vector<std::string_view> sources, guesses;
  const auto consider = [&](const Topic& source) {
    const auto has_target = [&](const auto& lane) { return dead_letter_target(source.name(), lane.first, suffix) == name; };
    if (std::ranges::any_of(source.lanes(), has_target)) sources.emplace_back(source.name());
  };
  for (std::size_t dot = stem.find('.'); dot != std::string_view::npos; dot = stem.find('.', dot + 1))
    if (const Topic* source = topics_.find(guesses.emplace_back(stem.substr(0, dot)))) consider(*source);
  if (name.size() == nsq::kNameBytesMax && !guesses.empty())
    for (auto at = topics_.upper_bound(guesses.back()); at != topics_.end() && at->first.starts_with(guesses.back()); ++at)
      consider(*at->second);
  std::uint64_t limit = 0;
  for (const std::string_view source : sources.empty() ? guesses : sources)
    if (const declared::Entry* entry = shared_.entry_of(source); entry != nullptr && entry->max_backlog_bytes > 0)
      limit = limit == 0 ? entry->max_backlog_bytes : std::min(limit, entry->max_backlog_bytes);
  return limit;
}

// It creates the Topic if it may.
Code DeadLetters::refusal_of_target(const std::string& name) {
  Code why = Code::ok;
  Topic* target = topics_.target(name, why);
  return target != nullptr && target->limit.refuses_ahead() ? Code::topic_full : why;
}

bool DeadLetters::refuse(Code code, Now now) {
  RQ_SOMETIMES(true, "dead letters: the target is refused");
  ++shared_.metrics.dead_letter_refusals;
  move_.pause_ns = kRetryNs;
  const storage::OutboxEntry& names = move_.names;
  ChannelLane* from = source();
  const bool logs = from == nullptr || now.mono >= from->letters.log_at;
  if (logs)
    shared_.host.log.log(io::Level::warn, "dead_letter_refused",
                         "topic=" + names.source_topic + " channel=" + names.source_channel + " target=" + names.target_topic +
                             " reason=\"" + std::string(reason_of(code).text) +
                             "\" retry_ms=" + std::to_string(kRetryNs / kMillisecond));
  if (from != nullptr && !move_.replays) {
    if (logs) from->letters.log_at = now.mono + kLogRefusalEveryNs;
    from->letters.refused = reason_of(code).cause;
    from->mark();  // Its deliveries no longer wait for old messages to move.
  }
  if (move_.intent.empty() || (from != nullptr && !from->channel().is_finished(move_.messages.front().position)))
    return clear(now);
  kept_[move_.intent] = {names.source_topic, names.target_topic, move_.bytes};
  retry_kept_at_ = now.mono + kRetryNs;
  return end_move(now);
}

bool DeadLetters::retry_kept_intent(Now now) {
  if (now.mono < retry_kept_at_) return false;
  for (auto at = kept_.begin(); at != kept_.end(); ++at) {
    if (!shared_.copies.fits(at->second.bytes) || refusal_of_target(at->second.target_topic) != Code::ok) continue;
    files_.push_back(kept_.extract(at).key());
    return true;
  }
  retry_kept_at_ = kept_.empty() ? Instant::never() : now.mono + kRetryNs;
  return false;
}

}  // namespace rq::queue
