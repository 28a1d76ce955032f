#include "core/queue/jobs/finds.h"

#include <algorithm>
#include <set>

#include "core/base/hex.h"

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

// The message itself comes first while it is unfinished, as after a rewind. A copy's state has a field of its own, because
// callers expect `redriven` for it.
wire::Fate found_fate(const std::string& channel, MessageId id, const Trace& trace) {
  const bool runs_itself = trace.running && trace.running->id == id;
  wire::Fate fate{.channel = channel, .state = std::string(name_of(runs_itself ? job_state(trace.running->state) : trace.state))};
  if (const LetterOrigins::Origin* letter = trace.shown_letter(); letter != nullptr && (!runs_itself || !trace.letters.empty())) {
    fate.attempts = letter->deliveries;
    fate.cause = kLetterCauses[letter->cause];
    fate.letter_id = hex16(letter->letter_id);
  }
  fate.cancelled = trace.cancelled;
  for (const MessageId letter : trace.letters) fate.letter_ids.push_back(hex16(letter));
  if (trace.running && (runs_itself || trace.letters.empty())) {
    fate.attempts = trace.running->attempts;
    fate.due_at_ms = trace.running->due_at_ms;
  }
  if (trace.copy == 0 || runs_itself) return fate;
  if (!trace.running && (trace.state == JobState::dead_letter || trace.state == JobState::letter_removed)) return fate;
  fate.redriven_id = hex16(trace.copy);
  fate.redriven_state = name_of(trace.running ? job_state(trace.running->state) : trace.state);
  if (trace.letters.empty()) fate.state = "redriven";
  return fate;
}

}  // namespace

void Finds::request(std::string topic, MessageId id, WaiterId waiter) {
  if (queue_.size() < kQueuedMax) return queue_.push_back({std::move(topic), id, waiter});
  shared_.events.found.push_back({.waiter = waiter, .outcome = {Code::busy, "too many searches wait"}});
}

void Finds::advance(Now now) {
  for (; !queue_.empty() && !shared_.fault; queue_.pop_front()) {
    FindDone done{.waiter = queue_.front().waiter};
    if (!tracer_) tracer_.emplace(log_);
    if (!answer(queue_.front(), done, now)) return;
    shared_.events.found.push_back(std::move(done));
    tracer_.reset();
  }
}

void Finds::fail_all(const Outcome& outcome) {
  for (const Request& request : queue_) shared_.events.found.push_back({.waiter = request.waiter, .outcome = outcome});
  queue_.clear();
}

std::string_view Finds::status_without_message(MessageId id) const {
  const MessageId newest = shared_.meta->newest_id();
  if (id / storage::kSequenceEnd != newest / storage::kSequenceEnd) return "elsewhere";
  return id > newest ? "absent" : "gone";
}

std::optional<std::string> Finds::topic_of(Request& request) {
  if (status_without_message(request.id) != "gone") return "";
  std::set<std::uint32_t> targets;
  const std::optional<LetterOrigins::Lineage> lineage = tracer_->origins().lineage_of(request.id);
  const std::optional<LetterRecord> as_letter = tracer_->origins().of_letter(request.id);
  if (!lineage || !as_letter) return std::nullopt;
  for (const LetterOrigins::Origin& letter : lineage->letters) targets.insert(letter.target);
  if (as_letter->letter_id != 0) targets = {as_letter->target};
  for (auto at = topics_.begin(); at != topics_.end() && !targets.empty(); ++at) {
    const auto is_target = [&](const std::string& channel) {
      return targets.contains(letter_target_key(dead_letter_target(at->first, channel, shared_.options.dead_letters.suffix)));
    };
    if (at->second->live() && std::ranges::any_of(backlog_names(*at->second), is_target)) return at->first;
  }
  for (auto at = topics_.lower_bound(request.next_topic); at != topics_.end(); ++at) {
    if (!at->second->live()) continue;
    request.next_topic = at->first;
    const MessageMeta* message = tracer_->at_or_before(*at->second, request.id);
    if (message == nullptr) return std::nullopt;
    if (message->position > 0 && message->id == request.id) return at->first;
  }
  return "";
}

bool Finds::answer(Request& request, FindDone& done, Now now) {
  if (!request.topic.empty()) return answer_in(request.topic, request.id, done, now);
  const std::optional<std::string> topic = topic_of(request);
  if (!topic || !answer_in(*topic, request.id, done, now)) return false;
  done.message.topic = *topic;
  done.message.has_topic = true;
  return true;
}

bool Finds::answer_in(const std::string& topic_name, MessageId id, FindDone& done, Now now) {
  wire::Whereabouts& out = done.message;
  Topic* topic = topics_.live(topic_name);
  const std::set<std::string> names = topic != nullptr ? backlog_names(*topic) : std::set<std::string>{};
  const std::optional<LetterRecord> as_letter = tracer_->origins().of_letter(id);
  if (!as_letter) return false;
  for (const std::string& name : names)
    if (as_letter->letter_id != 0 &&
        letter_target_key(dead_letter_target(topic_name, name, shared_.options.dead_letters.suffix)) == as_letter->target)
      id = as_letter->original_id;
  done.channels.assign(names.begin(), names.end());
  out.id = hex16(id);
  out.status = status_without_message(id);
  out.has_topic = topic != nullptr;
  if (topic == nullptr && !topic_name.empty() && out.status != "elsewhere") done.outcome = {Code::topic_not_found, {}};
  if (topic == nullptr) return true;

  const MessageMeta* message = tracer_->at_or_before(*topic, id);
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

  // The Channels still know what has become of an expired message while it is in the log.
  const bool in_log = stored || (message->id == id && position > 0 && position <= expired);
  const Tracer::Subject subject{id, in_log ? message : nullptr, stored || out.status == "gone"};
  for (const std::string& name : names) {
    const std::expected<Backlog, Outcome> backlog = Backlog::find(shared_, topics_, topic_name, name, now);
    if (!backlog && backlog.error().code == Code::channel_tombstoned) continue;
    if (!backlog) {
      done.outcome = backlog.error();
      return true;
    }
    const Tracer::Place place = Tracer::place_of(shared_, topics_, *backlog, name);
    if (place.letters != nullptr) out.letter_topics.emplace_back(place.letters->name());
    const std::optional<Trace> trace = tracer_->trace(place, subject, now);
    if (!trace) return false;
    wire::Fate fate = found_fate(name, id, *trace);
    // The id may be that of a letter whose origin is unknown.
    if (!stored && place.letters != nullptr && trace->known.empty()) {
      const std::optional<JobState> state = tracer_->state_of_letter(*place.letters, id);
      if (!state) return false;
      if (*state != JobState::unknown) fate = {.channel = name, .state = std::string(name_of(*state)), .letter_id = hex16(id)};
    }
    if (fate.state == name_of(JobState::unknown)) continue;
    done.holders.push_back(trace->running ? trace->running->holder : ConsumerId::none);
    out.channels.push_back(std::move(fate));
  }
  return true;
}

}  // namespace rq::queue
