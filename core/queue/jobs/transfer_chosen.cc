// Transfers of the messages that a request names by their ids. A letter may be named by its own id or by its first one.
#include <fmt/format.h>

#include <algorithm>

#include "core/queue/jobs/transfers.h"

namespace rq::queue {

// False while it waits. Otherwise it has chosen the messages, or has ended the transfer.
bool Transfers::choose(const Backlog& from, Now now) {
  Task& task = *task_;
  const std::vector<MessageId>& ids = task.request.ids;
  const bool move = is(TransferRequest::Kind::move);
  if (!task.lookup) {
    const LetterOrigins::Newest letters = origins_.newest_of(move ? std::vector<MessageId>() : ids);
    for (const MessageId id : ids) {
      const auto letter = letters.find({id, LetterOrigins::key_of(task.done.dead_letter_topic)});
      task.source_ids.push_back(letter == letters.end() ? id : letter->second.letter_id);
    }
    task.lookup.emplace(task.source_ids);
    if (!move) from.topic().redriven.retry();
  }
  if (!task.lookup->advance(shared_, from.topic())) return false;
  RedrivenCopies& runs = from.topic().redriven;
  const bool needs_runs = from.lane() == nullptr && !from.provisional();
  // The first Channel of a dead-letter Topic has its image before it takes the letters, and would miss a further run.
  if (needs_runs && (!runs.settled() || from.topic().durable_lanes() > 0)) return false;

  std::vector<MessageMeta> chosen = task.lookup->found();
  std::erase_if(chosen, [&](const MessageMeta& message) { return !from.contains(message.position); });
  for (std::size_t i = 0; i < ids.size(); ++i)
    if (!std::ranges::binary_search(chosen, task.source_ids[i], {}, &MessageMeta::id)) task.done.not_found.push_back(ids[i]);
  // An id that is missing may be that of a letter which an earlier request has chosen, and could not save.
  if (needs_runs && runs.failed() && !task.done.not_found.empty()) return end({Code::busy, kChoiceUnsaved});
  if (Outcome refused = move && !from.provisional() ? refusal(now) : Outcome{}; !refused.ok()) return end(std::move(refused));
  if (chosen.empty()) return end_without_any();
  if (needs_runs && !runs.has_room_for(chosen))
    return end({Code::too_many_gaps, fmt::format("{} remembers at most {} gaps between its letters; redrive or purge older "
                                                 "letters first",
                                                 from.topic().name(), storage::kChosenRunsMax)});
  if (!move && from.lane() != nullptr && !from.topic().delays.admit_gaps(from.lane()->gaps_opened_by(chosen), now))
    return end({Code::busy, DelayLimit::kNoRoomForGaps});
  task.last = chosen.back().position;
  task.done.remaining = move ? 0 : chosen.size();
  task.chosen = std::move(chosen);
  return true;
}

// The first position from `position` on that the transfer takes.
Position Transfers::next_in(const Backlog& from, Position position) const {
  if (!by_id()) return from.next(position);
  for (auto at = std::ranges::lower_bound(*task_->chosen, position, {}, &MessageMeta::position); at != task_->chosen->end(); ++at)
    if (from.contains(at->position)) return at->position;
  return task_->last + 1;
}

// Nothing is left to take. That is an error only for ids of which none has named anything.
bool Transfers::end_without_any() {
  Task& task = *task_;
  if (!by_id()) return end({});
  task.done.remaining = 0;
  if (!task.chosen) task.done.not_found = task.request.ids;
  if (task.done.count + task.done.refused > 0) return end({});
  return end({Code::message_not_found, is(TransferRequest::Kind::move)
                                           ? "the Channel has no unfinished message with this id on this Broker"
                                           : "the Channel has no dead letter with this id on this Broker"});
}

}  // namespace rq::queue
