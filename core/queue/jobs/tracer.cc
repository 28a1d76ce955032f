#include "core/queue/jobs/tracer.h"

#include <algorithm>

#include "core/base/probe.h"
#include "core/queue/jobs/peeks.h"

namespace rq::queue {
namespace {

bool is_copy_of_another(const RedrivenCopies& redriven, const std::string& channel, Position position) {
  if (!redriven.positions().contains(position)) return false;
  const auto run =
      std::ranges::partition_point(redriven.runs(), [&](const auto& each) { return each.positions.last < position; });
  return run == redriven.runs().end() || run->positions.first > position || run->channel != channel;
}

// How a message has ended that the Channel had, and has finished.
JobState end_of(const Tracer::Place& place, const MessageMeta& message) {
  const Topic& topic = place.backlog.topic();
  const ChannelLane* lane = place.backlog.lane();
  const Position position = message.position;
  const bool untracked = message.id < place.first_tracked_id;
  if (lane != nullptr && lane->channel().discards().positions.contains(position)) return JobState::discarded;
  if (topic.cancelled.in_time(place.channel, position)) return JobState::finished;
  if (lane == nullptr)
    return untracked || position <= topic.manifest->routed_through ? JobState::finished_or_discarded : JobState::discarded;
  // A request can take several turns. If the message was collected meanwhile, the record of its discard went with it.
  const bool collected = topic.disk() != nullptr && position < topic.disk()->earliest_position();
  const bool doubtful = collected || position <= lane->channel().discards().doubtful_through ||
                        (untracked && lane->finished_at_start.contains(position));
  return doubtful ? JobState::finished_or_discarded : JobState::finished;
}

// The job's newest message is this copy, which is not unfinished.
JobState end_of_copy(const Tracer::Place& place, const Trace& trace) {
  if (const auto copy = std::ranges::find(trace.finished, trace.copy, &MessageMeta::id); copy != trace.finished.end())
    return end_of(place, *copy);
  return std::ranges::count(trace.copies, trace.copy, &MessageMeta::id) > 0 ? JobState::skipped : JobState::unknown;
}

// Adds a stored message to the trace if the Channel has had it, and returns its own state.
JobState note_message(const Tracer::Place& place, const MessageMeta& message, Trace& trace, Now now) {
  const Backlog& backlog = place.backlog;
  const Position position = message.position;
  const Channel* channel = backlog.lane() != nullptr ? &backlog.lane()->channel() : nullptr;
  const bool of_another = is_copy_of_another(backlog.topic().redriven, place.channel, position);
  const bool finished = channel != nullptr ? channel->is_finished(position) : position <= backlog.floor() || of_another;
  if (finished || (channel == nullptr && backlog.topic().cancelled.contains(place.channel, position))) {
    const Position start = channel != nullptr ? channel->barrier() : backlog.provisional() ? backlog.floor() : 0;
    if (of_another || position <= start) return JobState::skipped;
    trace.finished.push_back(message);
    return end_of(place, message);
  }
  const PeekedMessage row = describe_message(backlog, message, now);
  if (!trace.running || row.state == MessageState::in_flight) trace.running = row;
  trace.unfinished.push_back(message);
  return job_state(row.state);
}

// A copy that was redriven after the cancel has run, whatever became of the messages before it.
std::optional<bool> was_cancelled(const Tracer::Place& place, const Trace& trace, MessageId newest) {
  if (trace.finished.empty() || trace.finished.back().id < newest) return std::nullopt;
  const CancelledMessages& cancelled = place.backlog.topic().cancelled;
  const auto in_time = [&](const MessageMeta& message) { return cancelled.in_time(place.channel, message.position); };
  return cancelled.contains(place.channel, trace.finished.back().position) && std::ranges::any_of(trace.finished, in_time);
}

MessageId newest_copy_of(const std::vector<LetterOrigins::Origin>& letters) {
  return letters.empty() ? 0 : std::ranges::max(letters, {}, &LetterOrigins::Origin::redriven_id).redriven_id;
}

}  // namespace

std::string_view name_of(JobState state) {
  constexpr std::string_view kNames[] = {"dead_letter",        "in_flight",      "waiting",   "deferred",
                                         "finished_or_letter", "letter_removed", "discarded", "finished_or_discarded",
                                         "finished",           "skipped",        "unknown"};
  return kNames[static_cast<std::size_t>(state)];
}

JobState job_state(MessageState state) {
  if (state == MessageState::in_flight) return JobState::in_flight;
  return state == MessageState::waiting ? JobState::waiting : JobState::deferred;
}

const LetterOrigins::Origin* Trace::shown_letter() const {
  if (known.empty()) return nullptr;
  return letters.empty() ? &known.back() : &*std::ranges::find(known, letters.back(), &LetterOrigins::Origin::letter_id);
}

Tracer::Place Tracer::place_of(const Shared& shared, const TopicTable& topics, const Backlog& backlog,
                               const std::string& channel) {
  const MessageId tracked = shared.meta->first_tracked_id();
  if (channel.empty()) return {backlog, channel, nullptr, 0, tracked};
  const std::string target = dead_letter_target(backlog.topic().name(), channel, shared.options.dead_letters.suffix);
  return {backlog, channel, topics.live(target), letter_target_key(target), tracked};
}

std::optional<Trace> Tracer::trace(const Place& place, const Subject& subject, Now now) {
  const std::optional<LetterOrigins::Lineage> found = origins_.lineage_of(subject.id);
  if (!found) return std::nullopt;
  const LetterOrigins::Lineage& lineage = *found;
  Trace trace{.known = lineage.letters_in(place.key)};
  if (subject.stored != nullptr) trace.state = note_message(place, *subject.stored, trace, now);
  // A Channel also has the copies of other Channels if the record of whom they were for is lost.
  for (const MessageId id : lineage.copies)
    if (!note_copy(place, id, trace, now)) return std::nullopt;
  trace.copy = newest_copy_of(trace.known);
  for (auto letter = trace.known.begin(); letter != trace.known.end() && place.letters != nullptr; ++letter) {
    const std::optional<JobState> state = state_of_letter(*place.letters, letter->letter_id);
    if (!state) return std::nullopt;
    if (state == JobState::dead_letter) trace.letters.push_back(letter->letter_id);
  }
  const MessageId newest = trace.known.empty() ? subject.id : std::max(trace.copy, trace.known.back().letter_id);
  if (trace.running && trace.running->id != subject.id) trace.copy = trace.running->id;
  RQ_SOMETIMES(trace.letters.size() > 1, "trace: a job has several dead letters");
  RQ_SOMETIMES(trace.running && lineage.copies.size() > 1, "trace: an unfinished job was redriven twice");

  if (!trace.letters.empty()) {
    trace.state = JobState::dead_letter;
  } else if (trace.running) {
    trace.state = job_state(trace.running->state);
  } else if (!trace.known.empty()) {
    trace.state = newest == trace.copy ? end_of_copy(place, trace) : JobState::letter_removed;
  }
  const bool seems_over = trace.letters.empty() && !trace.running && trace.state != JobState::skipped;
  if (!seems_over || (trace.known.empty() && !subject.may_have_been_stored)) return trace;
  const std::optional<bool> unknown_letters = place.letters != nullptr ? has_unknown_letters_after(place, newest) : false;
  const std::optional<bool> unknown_copies = has_unknown_copies_after(place, newest);
  if (!unknown_letters || !unknown_copies) return std::nullopt;
  trace.cancelled = was_cancelled(place, trace, std::max(subject.id, trace.copy));
  if (trace.state != JobState::discarded && (*unknown_letters || (trace.cancelled != true && *unknown_copies))) {
    trace.state = JobState::finished_or_letter;
    if (trace.cancelled == false) trace.cancelled.reset();
  }
  return trace;
}

// False while a page is being read. A redrive saves the id of a copy first, and may not have come to append it.
bool Tracer::note_copy(const Place& place, MessageId id, Trace& trace, Now now) {
  Topic& topic = place.backlog.topic();
  const MessageId reserved = topic.publisher.reserved_id();
  if (reserved == 0 || id < reserved) {
    const MessageMeta* copy = at_or_before(topic, id);
    if (copy == nullptr) return false;
    const Position position = copy->position;
    if (copy->id == id && position <= topic.log()->deliverable()) {
      trace.copies.push_back(*copy);
      note_message(place, *copy, trace, now);
      return true;
    }
    const bool may_be_gone = position <= topic.manifest->holes_through || topic.log()->next_present(position + 1) > position + 1;
    if (copy->id != id && may_be_gone) return true;
  }
  for (LetterOrigins::Origin& letter : trace.known)
    if (letter.redriven_id == id) letter.redriven_id = 0;
  return true;
}

// A run names only its last copy, which stands for the others if their records were lost. Older releases kept only the latest.
std::optional<bool> Tracer::has_unknown_copies_after(const Place& place, MessageId id) {
  if (place.backlog.lane() == nullptr) return false;
  const Channel& channel = place.backlog.lane()->channel();
  const std::vector<storage::RedrivenRun>& runs = place.backlog.topic().redriven.runs();
  for (auto run = runs.rbegin(); run != runs.rend() && run->last_id > id && run->positions.last > channel.ack_floor(); ++run) {
    if (run->channel != place.channel || channel.next_unfinished(run->positions.first) > run->positions.last) continue;
    if (id < place.first_tracked_id) return true;
    if (const std::optional<bool> known = origins_.knows_copy(run->last_id); known != true)
      return known ? std::optional(true) : std::nullopt;
  }
  return false;
}

const MessageMeta* Tracer::at_or_before(Topic& topic, MessageId id) {
  Search& search = searches_.try_emplace({topic.id(), id}, Search{IdSearch(id)}).first->second;
  if (search.result) return &*search.result;
  const std::optional<Position> position = search.steps.advance(*topic.log());
  MessageMeta message;
  const Lookup lookup = !position ? Lookup::loading : *position == 0 ? Lookup::absent : topic.log()->find(*position, message);
  return lookup == Lookup::loading ? nullptr : &search.result.emplace(lookup == Lookup::found ? message : MessageMeta{});
}

std::optional<JobState> Tracer::state_of_letter(Topic& letters, MessageId id) {
  const MessageMeta* letter = at_or_before(letters, id);
  if (letter == nullptr) return std::nullopt;
  if (letter->position == 0 || letter->id != id) return JobState::unknown;
  const bool remains = letters.retention.next_backlog_run(letter->position).first == letter->position;
  return remains ? JobState::dead_letter : JobState::letter_removed;
}

// It compares two counts from the first stored letter on, because the origins outlive the letters that have been collected.
std::optional<bool> Tracer::has_unknown_letters_after(const Place& place, MessageId id) {
  const MessageMeta* before = at_or_before(*place.letters, id);
  if (before == nullptr) return std::nullopt;
  storage::MessageLog& log = *place.letters->log();
  const std::uint64_t stored = log.stored_after(before->position), not_durable = log.stored_after(log.durable_position());
  if (stored <= not_durable) return false;
  const std::optional<MessageId> first = before->position == 0 ? first_id_of(*place.letters, id + 1) : id + 1;
  if (!first) return std::nullopt;
  return origins_.count_from(*first, place.key).transform([&](std::uint64_t known) { return stored > known + not_durable; });
}

// It is kept, because a small cache never has the first pages of several Channels' letters in the same turn.
std::optional<MessageId> Tracer::first_id_of(Topic& letters, MessageId otherwise) {
  const std::pair key(letters.id(), letters.log()->next_present(1));
  if (const auto known = first_ids_.find(key); known != first_ids_.end()) return known->second;
  MessageMeta first;
  const Lookup lookup = letters.log()->find(key.second, first);
  if (lookup == Lookup::loading) return std::nullopt;
  return lookup == Lookup::found ? first_ids_[key] = first.id : otherwise;
}

}  // namespace rq::queue
