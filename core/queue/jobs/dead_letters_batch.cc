// Whose turn it is, and which of that Channel's dead messages move together.
#include <utility>

#include "core/base/probe.h"
#include "core/queue/jobs/dead_letters.h"

namespace rq::queue {
namespace {
// Letters that trickle in would keep the disk busy with fsyncs. So a Channel that had only a few gathers the next ones first,
// unless jobs wait for their keys, which the next ones may hold.
constexpr std::size_t kFewLetters = 64;
constexpr std::int64_t kGatherLettersNs = 50 * kMillisecond;
// On a full volume, a selection looks behind so many messages for a smaller one.
constexpr std::size_t kTooLargeMax = 64;
}  // namespace

bool DeadLetters::begin_batch(Now now) {
  if (turns_.empty() || now.mono < turns_.begin()->first) return false;
  const auto found = shared_.lanes.find(turns_.extract(turns_.begin()).value().second);
  if (found == shared_.lanes.end()) return true;
  ChannelLane& lane = *found->second;
  Topic& topic = lane.topic();
  const std::string& channel = lane.channel().name();
  const std::optional<Position> first = lane.channel().first_dead();
  if (!first) {
    lane.letters = {.revival_tail = lane.letters.revival_tail, .revived_below = lane.letters.revived_below};
    return true;
  }
  if (lane.removing || !topic.live() || topic.removes_prefix() ||
      shared_.access.check(topic.name(), channel, now.wall) != Code::ok) {
    turns_.emplace(now.mono + kRetryNs, lane.serial());
    return true;
  }
  RQ_CHECK(!topic.policy().ttl_discard);  // R49
  move_.topic = topic.id();
  move_.lane = lane.serial();
  move_.names.source_topic = topic.name();
  move_.names.source_channel = channel;
  move_.names.target_topic = dead_letter_target(topic.name(), channel, shared_.options.dead_letters.suffix);
  move_.select_from = *first;
  pin(*first);
  topic.retention.reads.add(*first);  // The selection may take several turns, and its offsets must stay valid.
  step_ = Step::selecting;
  return true;
}

bool DeadLetters::select(Now now) {
  if (ChannelLane* from = source(); from != nullptr && !fill_batch(*from, now)) return false;
  Topic& topic = topics_.at(move_.topic);
  topic.retention.reads.remove(move_.pin);
  topic.mark();  // A deletion or an eviction may wait for the hold.
  if (source() == nullptr) return end_move(now);
  source()->mark();  // It may have dropped messages that the log has lost.
  if (move_.messages.empty()) return move_.refusal == Code::ok ? end_move(now) : refuse(move_.refusal, now);
  reader_.start(topic, std::exchange(move_.messages, {}), UINT32_MAX);
  step_ = Step::reading;
  return true;
}

bool DeadLetters::fill_batch(ChannelLane& lane, Now now) {
  std::vector<MessageMeta>& batch = move_.messages;
  while (batch.size() < kLetterBatchMax && move_.too_large < kTooLargeMax) {
    MessageMeta message;
    const Lookup lookup = lane.channel().next_dead(*lane.topic().log(), move_.select_from, message);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::absent) {
      if (batch.size() < kFewLetters && lane.channel().key_counts().waiting == 0) move_.pause_ns = kGatherLettersNs;
      break;
    }
    const std::uint64_t bytes = move_.bytes + message.body_bytes;
    if (!batch.empty() && bytes > kBatchBytesMax) break;
    const std::optional<Code> by_size = refusal_of_size(lane, message, now);
    if (!by_size) return false;
    move_.select_from = message.position + 1;
    if (!batch.empty()) {
      if (*by_size != Code::ok) break;
    } else if (move_.refusal = *by_size; move_.refusal != Code::ok) {
      ++move_.too_large;
      continue;
    } else if (move_.refusal = refusal_of_target(move_.names.target_topic); move_.refusal != Code::ok) {
      break;
    }
    move_.bytes = bytes;
    batch.push_back(message);
    if (batch.size() >= 2 && io::buggify(shared_.host, "dead letters: a small batch")) break;
  }
  return true;
}

// While the bodies were read, somebody may have emptied the Channel, revived them or allowed more deliveries.
bool DeadLetters::take_bodies(Now now) {
  std::vector<Slice> bodies = reader_.take_bodies();
  ChannelLane* from = source();
  for (std::size_t i = 0; from != nullptr && i < bodies.size(); ++i) {
    const Channel::Standing standing = from->channel().standing(reader_.messages()[i].position);
    if (standing.dead == DeadLetterCause::none) continue;
    RQ_SOMETIMES(standing.dead == DeadLetterCause::attempts, "dead letters: attempts are used up");
    move_.messages.push_back(reader_.messages()[i]);
    move_.causes.push_back({standing.dead, standing.attempts});
    move_.bodies.push_back(std::move(bodies[i]));
  }
  if (move_.messages.empty()) return end_move(now);
  from->letters.copying_through = move_.messages.back().position;
  return move_.messages.size() == 1 ? store() : publish(now);
}

}  // namespace rq::queue
