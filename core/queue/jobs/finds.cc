#include "core/queue/jobs/finds.h"

#include <algorithm>
#include <set>

#include "core/base/hex.h"
#include "core/queue/jobs/peeks.h"

namespace rq::queue {
namespace {

// The empty name stands for the messages that wait for a first Channel.
std::set<std::string> backlog_names(const Topic& topic) {
  std::set<std::string> names;
  for (const auto& [name, entry] : topic.provisional.entries()) names.insert(name);
  if (names.empty() && topic.manifest->unrouted_from) names.emplace();
  for (const auto& [name, lane] : topic.lanes())
    if (lane->exists()) names.insert(name);
  return names;
}

}  // namespace

void Finds::request(std::string topic, MessageId id, WaiterId waiter) {
  if (queue_.size() < kQueuedMax) return queue_.push_back({std::move(topic), id, waiter});
  shared_.events.found.push_back({.waiter = waiter, .outcome = {Code::busy, "too many searches wait"}});
}

void Finds::advance(Now now) {
  for (; !queue_.empty() && !shared_.fault; queue_.pop_front()) {
    FindDone done{.waiter = queue_.front().waiter};
    if (!answer(queue_.front(), done, now)) return;
    shared_.events.found.push_back(std::move(done));
    searches_.clear();
  }
}

void Finds::fail_all(const Outcome& outcome) {
  for (const Request& request : queue_) shared_.events.found.push_back({.waiter = request.waiter, .outcome = outcome});
  queue_.clear();
}

const MessageMeta* Finds::at_or_before(Topic& topic, MessageId id) {
  Search& search = searches_.try_emplace({topic.id(), id}, Search{IdSearch(id)}).first->second;
  if (search.result) return &*search.result;
  const std::optional<Position> position = search.steps.advance(*topic.log());
  MessageMeta message;
  const Lookup lookup = !position ? Lookup::loading : *position == 0 ? Lookup::absent : topic.log()->find(*position, message);
  return lookup == Lookup::loading ? nullptr : &search.result.emplace(lookup == Lookup::found ? message : MessageMeta{});
}

std::string Finds::letters_of(const Topic& topic, std::string_view channel) const {
  return channel.empty() ? "" : dead_letter_target(topic.name(), channel, shared_.options.dead_letters.suffix);
}

std::string_view Finds::status_without_message(MessageId id) const {
  const MessageId newest = shared_.meta->newest_id();
  if (id / storage::kSequenceEnd != newest / storage::kSequenceEnd) return "elsewhere";
  return id > newest ? "absent" : "gone";
}

bool Finds::answer(const Request& request, FindDone& done, Now now) {
  wire::Whereabouts& out = done.message;
  Topic* topic = topics_.live(request.topic);
  const std::set<std::string> names = topic != nullptr ? backlog_names(*topic) : std::set<std::string>{};
  MessageId id = request.id;
  if (const LetterOrigins::Origin* origin = origins_.of_letter(id))
    for (const std::string& name : names)
      if (LetterOrigins::key_of(letters_of(*topic, name)) == origin->target) id = origin->first_id;
  out.id = hex16(id);
  out.status = status_without_message(id);
  out.has_topic = topic != nullptr;
  if (topic == nullptr) return true;

  const MessageMeta* message = at_or_before(*topic, id);
  if (message == nullptr) return false;
  const Position position = message->position, expired = topic->manifest->expired_through;
  if (const std::int64_t ns = topic->log()->oldest_timestamp_after(expired); ns != INT64_MAX)
    out.stored_since_ms = ns / kMillisecond;
  const bool stored = message->id == id && position > expired && !topic->expiry.expired(message->timestamp_ns, now);
  if (stored) {
    out.status = "stored";
    out.published_at_ms = message->timestamp_ns / kMillisecond;
  } else if (out.status == "gone" && message->id != id && position > topic->manifest->holes_through &&
             topic->log()->next_present(position + 1) == position + 1) {
    out.status = "absent";  // No position is missing where it would be.
  }

  auto traces = origins_.traces_of(id);
  for (const std::string& name : names) {
    const tl::expected<Backlog, Outcome> backlog = Backlog::find(shared_, topics_, request.topic, name, now);
    if (!backlog && backlog.error().code == Code::channel_tombstoned) continue;
    if (!backlog) {
      done.outcome = backlog.error();
      return true;
    }
    wire::Fate fate{.channel = name, .state = out.status == "gone" ? "finished" : ""};
    const ConsumerId holder = stored ? describe_fate(*backlog, *message, fate, now) : ConsumerId::none;
    const std::string target = letters_of(*topic, name);
    Topic* letters = topics_.live(target);
    if (letters != nullptr) out.letter_topics.push_back(target);
    if ((!stored || fate.state == "finished") && !follow_letter(letters, id, traces[LetterOrigins::key_of(target)], fate))
      return false;
    if (fate.state.empty() || (!stored && fate.state == "finished")) continue;  // Nobody knows whether the Channel had it.
    out.channels.push_back(std::move(fate));
    done.holders.push_back(holder);
  }
  return true;
}

ConsumerId describe_fate(const Backlog& backlog, const MessageMeta& message, wire::Fate& fate, Now now) {
  const Position position = message.position;
  const RedrivenCopies& redriven = backlog.topic().redriven;
  const bool of_another = redriven.positions().contains(position) && redriven.of_others(fate.channel).contains(position);
  const Channel* channel = backlog.lane() != nullptr ? &backlog.lane()->channel() : nullptr;
  const bool finished = channel != nullptr ? channel->is_finished(position) : position <= backlog.floor() || of_another;
  if (finished) {
    const Position start = channel != nullptr ? channel->barrier() : backlog.provisional() ? backlog.floor() : 0;
    fate.state = of_another || position <= start ? "skipped" : "finished";
    return ConsumerId::none;
  }
  const PeekedMessage row = describe_message(backlog, message, now);
  fate.state = kMessageStates[static_cast<std::size_t>(row.state)];
  fate.attempts = row.attempts;
  fate.due_at_ms = row.due_at_ms;
  return row.holder;
}

// Without a trace, `id` may itself be that of a letter whose origin is unknown.
bool Finds::follow_letter(Topic* letters, MessageId id, LetterOrigins::Trace trace, wire::Fate& fate) {
  if (const LetterOrigins::Origin* origin = trace.letter) {
    id = origin->letter_id;
    fate.state = origin->redriven_id != 0 ? "redriven" : "letter_removed";
    fate.attempts = origin->deliveries;
    fate.cause = kLetterCauses[origin->cause];
    fate.letter_id = hex16(id);
    if (origin->redriven_id != 0) fate.redriven_id = hex16(origin->redriven_id);
  }
  if (letters == nullptr || !fate.redriven_id.empty()) return true;
  const MessageMeta* letter = at_or_before(*letters, id);
  if (letter == nullptr) return false;
  const storage::MessageLog& log = *letters->log();
  if (letter->position != 0 && letter->id == id) {
    fate.state =
        letters->retention.next_backlog_run(letter->position).first == letter->position ? "dead_letter" : "letter_removed";
    fate.letter_id = hex16(id);
  } else if (fate.state == "finished" &&
             log.stored_after(letter->position) > trace.newer_letters + log.stored_after(log.durable_position())) {
    fate.state = "finished_or_letter";
  }
  return true;
}

}  // namespace rq::queue
