// Transfers of the messages that a request names by their ids. An original id names all dead letters of its job.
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
    std::vector<MessageId> all;
    task.source_ids.clear();
    for (const MessageId id : ids) {
      const bool own_id = move || task.request.strict;
      const auto named = own_id ? std::vector{id} : origins_.letter_ids(id, task.done.dead_letter_topic);
      if (!named) return false;
      task.source_ids.push_back(*named);
      all.insert(all.end(), named->begin(), named->end());
    }
    task.lookup.emplace(std::move(all));
    if (!move) from.topic().redriven.retry();
  }
  if (!task.lookup->advance(shared_, from.topic())) return false;
  RedrivenCopies& runs = from.topic().redriven;
  const bool needs_runs = from.lane() == nullptr && !from.provisional();
  // The first Channel of a dead-letter Topic has its image before it takes the letters, and would miss a further run.
  if (needs_runs && (!runs.settled() || from.topic().durable_lanes() > 0)) return false;

  std::vector<MessageMeta> chosen = task.lookup->found();
  std::erase_if(chosen, [&](const MessageMeta& message) { return !from.contains(message.position); });
  const auto is_chosen = [&](MessageId id) { return std::ranges::binary_search(chosen, id, {}, &MessageMeta::id); };
  for (std::size_t i = 0; i < ids.size(); ++i)
    if (std::ranges::none_of(task.source_ids[i], is_chosen)) note_missing(ids[i]);
  // An id that is missing may be that of a letter which an earlier request has chosen, and could not save.
  if (needs_runs && runs.failed() && !task.done.not_found.empty()) return end({Code::busy, kChoiceUnsaved});
  if (Outcome refused = move && !from.provisional() ? refusal(now) : Outcome{}; !refused.ok()) return end(std::move(refused));
  if (chosen.empty()) return end_without_any();
  if (task.request.blocking) {
    const Channel::Retried ended =
        from.lane() != nullptr ? from.lane()->channel().end_key_pause(ids.front()) : Channel::Retried::not_blocking;
    if (ended == Channel::Retried::not_known_yet) return end({Code::busy, "the Channel is still looking up its keys"});
    if (ended == Channel::Retried::not_blocking) return end({Code::message_not_found, "this job blocks no key"});
    from.lane()->mark();
  }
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

void Transfers::note_missing(MessageId id) {
  if (std::ranges::count(task_->refused.served, id) == 0) task_->done.not_found.push_back(id);
}

std::optional<std::vector<MessageId>> Transfers::with_copies(MessageId id) {
  std::optional<LetterOrigins::Lineage> lineage = origins_.lineage_of(id);
  if (!lineage) return std::nullopt;
  lineage->copies.insert(lineage->copies.begin(), id);
  return std::move(lineage->copies);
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
  if (!task.chosen) {
    task.done.not_found.clear();
    for (const MessageId id : task.request.ids) note_missing(id);
  }
  if (task.done.count + task.done.refused > 0) return end({});
  return end({Code::message_not_found, is(TransferRequest::Kind::move)
                                           ? "the Channel has no unfinished message with this id on this Broker"
                                           : "the Channel has no dead letter with this id on this Broker"});
}

}  // namespace rq::queue
