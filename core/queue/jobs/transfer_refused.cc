// The dead messages whose move is refused are still in their Channel. A redrive revives them there, and a purge may finish them
// there. Neither makes a copy. They come before the letters, whose removal would make room for their move.
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/queue/jobs/transfers.h"

namespace rq::queue {

// Null if the pass has nothing to do. A request that will be turned down as mistaken must change nothing.
ChannelLane* Transfers::refusing_lane(Now now) {
  const TransferRequest& request = task_->request;
  RefusedPass& pass = task_->refused;
  const std::expected<Backlog, Outcome> channel = Backlog::find(shared_, topics_, request.topic, request.channel, now);
  ChannelLane* lane = channel ? channel->lane() : nullptr;
  if (lane == nullptr) return nullptr;
  if (pass.lane != 0) return lane->serial() == pass.lane ? lane : nullptr;
  const std::expected<Backlog, Outcome> letters = source(now);
  const Code code = letters ? Code::ok : letters.error().code;
  if (code == Code::via_required || code == Code::channel_not_found) return nullptr;
  if (is(TransferRequest::Kind::purge) && code != Code::topic_not_found && (!letters || !ambiguity().ok())) return nullptr;
  pass.lane = lane->serial();
  pass.end = lane->letters.refused.empty() ? 0 : lane->channel().untouched_from();
  if (is(TransferRequest::Kind::redrive) && request.tail == lane->letters.revival_tail) pass.from = lane->letters.revived_below;
  return lane;
}

bool Transfers::take_refused(Now now) {
  RefusedPass& pass = task_->refused;
  ChannelLane* lane = refusing_lane(now);
  if (lane == nullptr || pass.end == 0) {
    pass.over = true;
    return true;
  }
  if (!(by_id() ? take_chosen_refused(*lane, now) : take_refused_slice(*lane, now))) return false;
  if (std::exchange(pass.unsynced, 0) == 0) return true;
  ++task_->awaited;
  lane->commit(std::nullopt, {.reply = static_cast<Requester*>(this)}, now);
  return true;
}

bool Transfers::take_refused_slice(ChannelLane& lane, Now now) {
  Task& task = *task_;
  RefusedPass& pass = task.refused;
  const bool revives = is(TransferRequest::Kind::redrive);
  pass.from = std::max(pass.from, lane.letters.copying_through + 1);  // Those are becoming letters after all.
  for (; pass.unsynced < kBatchMessagesMax; ++pass.unsynced, ++task.done.refused) {
    MessageMeta message;
    const Lookup lookup = lane.channel().next_dead(*lane.topic().log(), pass.from, message);
    if (lookup == Lookup::loading) return false;
    const bool wanted = lookup == Lookup::found && message.position < pass.end && message.id <= task.done.tail;
    pass.over = !wanted || (revives && task.done.refused == task.request.limit);
    if (pass.over) {
      pass.left = wanted ? lane.channel().dead_count() : 0;
      break;
    }
    pass.from = message.position + 1;
    take_in_place(lane, message, now);
  }
  return true;
}

bool Transfers::take_chosen_refused(ChannelLane& lane, Now now) {
  Task& task = *task_;
  RefusedPass& pass = task.refused;
  std::vector<std::vector<MessageId>> jobs;
  for (const MessageId id : task.request.ids) {
    std::optional<std::vector<MessageId>> messages = with_copies(id);
    if (!messages) return false;
    jobs.push_back(std::move(*messages));
  }
  if (!pass.lookup) {
    std::vector<MessageId> all;
    for (const std::vector<MessageId>& job : jobs) std::ranges::copy(job, std::back_inserter(all));
    pass.lookup.emplace(std::move(all));
  }
  if (!pass.lookup->advance(shared_, lane.topic())) return false;
  for (const std::vector<MessageId>& job : jobs) {
    for (const MessageId id : job) {
      const MessageMeta* message = pass.lookup->find(id);
      if (message == nullptr || message->position <= lane.letters.copying_through ||
          lane.channel().is_finished(message->position) ||
          lane.channel().standing(message->position).dead == DeadLetterCause::none)
        continue;
      take_in_place(lane, *message, now);
      pass.served.push_back(job.front());
      ++pass.unsynced;
      ++task.done.refused;
    }
  }
  return pass.over = true;
}

void Transfers::take_in_place(ChannelLane& lane, const MessageMeta& message, Now now) {
  std::optional<storage::WalCommand> command;
  if (is(TransferRequest::Kind::redrive)) {
    command = lane.channel().revive(message, now);
    ++shared_.metrics.revived_messages;
  } else {
    lane.channel().finish_position(message.position, message.id, command);
    lane.channel().note_discard(message.position, command);
  }
  lane.commit(command, {}, now);
  lane.mark();
}

// Under disk pressure the next redrive has the same tail, so the place is forgotten when this one is complete or has failed.
void Transfers::remember_revival() {
  const auto lane = shared_.lanes.find(task_->refused.lane);
  if (lane == shared_.lanes.end() || !is(TransferRequest::Kind::redrive) || by_id()) return;
  const TransferDone& done = task_->done;
  lane->second->letters.revival_tail = done.tail;
  lane->second->letters.revived_below = done.outcome.ok() && done.remaining > 0 ? task_->refused.from : 0;
}

}  // namespace rq::queue
