#include "core/queue/jobs/peeks.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "core/queue/topic/id_lookup.h"

namespace rq::queue {
namespace {

std::int64_t wall_ms_of(Instant instant, Now now) { return now.wall.ms() + (instant - now.mono) / kMillisecond; }

void add_body(PeekedMessage& row, Slice stored, const PeekRequest& request, bool has_keys) {
  const Slice envelope = has_keys ? storage::take_envelope(stored) : Slice();
  row.size -= envelope.size();
  row.body = stored.sub(0, std::min(stored.size(), request.body_bytes));
  if (request.body_bytes == 0 && !request.errors) return;
  const Attributes attributes = storage::attributes_in(envelope.bytes());
  row.key = attributes.key;
  row.traceparent = attributes.traceparent;
}

std::uint32_t letter_key_of(const Shared& shared, const PeekRequest& request) {
  return letter_target_key(dead_letter_target(request.topic, request.channel, shared.options.dead_letters.suffix));
}

void add_blocker(PeekedMessage& row, const Channel::KeyBlocker& job, Now now) {
  row.waiting = job.waiting;
  if (row.state == MessageState::in_flight || job.paused_until <= now.mono) return;
  row.state = MessageState::deferred;
  row.due_at_ms = std::max(row.due_at_ms.value_or(0), wall_ms_of(job.paused_until, now));
}

}  // namespace

PeekedMessage describe_message(const Backlog& backlog, const MessageMeta& message, Now now) {
  PeekedMessage row;
  row.id = message.id;
  row.position = message.position;
  row.timestamp_ns = message.timestamp_ns;
  row.size = message.body_bytes;
  const Channel::Standing standing =
      backlog.lane() != nullptr ? backlog.lane()->channel().standing(message.position) : Channel::Standing{};
  row.attempts = standing.attempts;
  if (standing.holder != ConsumerId::none) {
    row.state = MessageState::in_flight;
    row.holder = standing.holder;
    if (standing.lease_end != Instant::never()) row.due_at_ms = wall_ms_of(standing.lease_end, now);
  } else if (standing.dead != DeadLetterCause::none) {
    row.state = MessageState::deferred;
  } else if (const MessageView::Due due = standing.due.value_or(backlog.log().due(message)); !due.reached(now)) {
    row.state = MessageState::deferred;
    row.due_at_ms = due.mono == Instant::never() ? due.wall.ms() : std::min(due.wall.ms(), wall_ms_of(due.mono, now));
  }
  return row;
}

void Peeks::request(PeekRequest request, WaiterId waiter) {
  if (queue_.size() < kQueuedMax) return queue_.push_back({std::move(request), waiter});
  shared_.events.peeked.push_back({.waiter = waiter, .outcome = {Code::busy, "too many peeks wait"}});
}

void Peeks::end_turn() {
  began_in_turn_ = false;
  looks_in_turn_ = 0;
}

void Peeks::advance(Now now) {
  yielded_ = false;
  if (ready() && !std::exchange(began_in_turn_, true)) {
    begin(std::move(queue_.front()));
    queue_.pop_front();
  }
  if (!task_ || shared_.fault || !step(now)) return;
  shared_.events.peeked.push_back(std::move(task_->done));
  task_.reset();
  origins_ = LetterOrigins(log_);
}

void Peeks::begin(Queued queued) {
  Task& task = task_.emplace(Task{});
  task.request = std::move(queued.request);
  PeekRequest& request = task.request;
  task.position = request.from;
  task.done.waiter = queued.waiter;
  task.done.topic = request.topic;
  task.done.channel = request.channel;
  if (request.scope == PeekRequest::Scope::dead_letters) {
    task.done.topic = dead_letter_target(request.topic, request.channel, shared_.options.dead_letters.suffix);
    task.done.channel = request.via;
    if (Topic* topic = topics_.live(request.topic); topic != nullptr && topic->lane(request.channel) != nullptr) {
      const ChannelLane& lane = *topic->lane(request.channel);
      task.done.pending = lane.channel().dead_count();
      task.done.refused = task.done.pending > 0 && !lane.letters.refused.empty();
    }
  }
  if (request.counts || request.filters_errors()) task.by_error.emplace(request);
  if (request.counts) task.done.matching = 0;
  if (request.since_ms > 0) task.search = IdSearch::by_time(request.since_ms * kMillisecond - 1);
  if (request.id && request.scope != PeekRequest::Scope::dead_letters) task.lookup.emplace(std::vector{*request.id});
}

std::expected<Backlog, Outcome> Peeks::backlog(Now now) {
  Task& task = *task_;
  const auto find = task.request.scope == PeekRequest::Scope::dead_letters ? &Backlog::find_letters : &Backlog::find;
  std::expected<Backlog, Outcome> found = find(shared_, topics_, task.done.topic, task.done.channel, now);
  if (!found) return found;
  if (task.topic != TopicId::none && task.topic != found->topic().id())
    return std::unexpected(Outcome{Code::topic_not_found, {}});
  task.topic = found->topic().id();
  return task.request.scope == PeekRequest::Scope::log ? Backlog::whole_log(found->topic()) : *found;
}

bool Peeks::step(Now now) {
  Task& task = *task_;
  if (!task.reading) {
    if (task.request.strict)
      task.done.outcome = Backlog::check_letter_owner(shared_, topics_, task.request.topic, task.request.channel, now);
    if (!task.done.outcome.ok()) {
      task.done.messages.clear();
      return true;
    }
    const std::expected<Backlog, Outcome> found = backlog(now);
    if (!found) {
      const bool no_letters =
          task.request.scope == PeekRequest::Scope::dead_letters && found.error().code == Code::topic_not_found;
      if (!no_letters) task.done.outcome = found.error();
      task.done.messages.clear();
      return true;
    }
    if (!select(*found, now)) return false;
    task.done.end = found->log().deliverable() + 1;
    task.done.log_id = shared_.start_id + static_cast<std::uint64_t>(task.topic);
    task.done.depth = found->count_through(task.done.end);
    if (task.request.counts) task.by_error->report(task.done);
    if (task.request.strict && !task.request.counts) add_last_id(*found);
    // The oldest ones may have been collected while the selection waited for a page.
    while (!task.selected.empty() &&
           found->log().next_present(task.selected.front().position) != task.selected.front().position) {
      task.selected.erase(task.selected.begin());
      task.done.messages.erase(task.done.messages.begin());
    }
    const std::uint32_t for_envelope = shared_.has_keys() ? storage::kEnvelopeBytesMax + 1 : 0;
    reader_.start(found->topic(), std::move(task.selected), task.request.body_bytes + for_envelope);
    task.reading = true;
  }
  if (!reader_.advance()) return false;
  std::vector<Slice> bodies = reader_.take_bodies();
  for (std::size_t i = 0; i < bodies.size(); ++i)
    add_body(task.done.messages[i], std::move(bodies[i]), task.request, shared_.has_keys());
  return true;
}

// The newest message is nearly always in memory, so it is not worth a wait.
void Peeks::add_last_id(const Backlog& backlog) {
  MessageMeta newest;
  if (task_->done.depth > 0 && backlog.log().find(backlog.log().deliverable(), newest) == Lookup::found)
    task_->done.last_id = newest.id;
}

// The origins keep what they have found, which a search needs only once.
bool Peeks::must_yield() {  // I4
  if (!task_->by_error || ++looks_in_turn_ <= kSearchLooksPerTurn) return false;
  origins_ = LetterOrigins(log_);
  yielded_ = true;
  return true;
}

void Peeks::count(const MessageMeta& message, std::string_view error, bool matches) {
  Task& task = *task_;
  if (!task.request.counts || message.position <= task.counted_through) return;
  task.counted_through = message.position;
  task.done.last_id = message.id;
  if (matches) task.by_error->count(error, message.timestamp_ns);
}

void Peeks::choose_blockers(const Backlog& backlog) {
  constexpr std::size_t kStartedJobsMax = 65'536;  // Looking at them takes a few milliseconds.
  Task& task = *task_;
  Channel::KeyBlockers found =
      backlog.lane() != nullptr ? backlog.lane()->channel().key_blockers(kStartedJobsMax) : Channel::KeyBlockers{};
  std::erase_if(found.jobs, [](const Channel::KeyBlocker& job) { return !job.has_failed; });
  std::ranges::stable_sort(found.jobs, std::greater(), &Channel::KeyBlocker::waiting);
  task.done.blocked = found.jobs.size();
  task.done.complete = found.complete;
  task.blockers.emplace();
  for (const Channel::KeyBlocker& job : found.jobs | std::views::take(task.request.limit))
    task.blockers->emplace(job.position, job);
}

// A message that its Channel has never met is not in flight, and is deferred only within `delayed`.
Position Peeks::next_candidate(const Backlog& backlog, const std::vector<storage::Range>& delayed) const {
  if (task_->blockers) {
    for (auto job = task_->blockers->lower_bound(task_->position); job != task_->blockers->end(); ++job)
      if (backlog.contains(job->first)) return job->first;
    return backlog.log().next_position();
  }
  if (task_->lookup) {
    for (const MessageMeta& message : task_->lookup->found())
      if (message.position >= task_->position && backlog.contains(message.position)) return message.position;
    return backlog.log().next_position();
  }
  const Position position = backlog.next(task_->position);
  const std::optional<MessageState> wanted = task_->request.state;
  if (!wanted || wanted == MessageState::waiting) return position;
  if (backlog.lane() != nullptr && position < backlog.lane()->channel().untouched_from()) return position;
  const auto range = std::partition_point(delayed.begin(), delayed.end(),
                                          [position](const storage::Range& each) { return each.last < position; });
  return backlog.next(range == delayed.end() ? backlog.log().next_position() : std::max(position, range->first));
}

bool Peeks::select(const Backlog& backlog, Now now) {
  Task& task = *task_;
  const PeekRequest& request = task.request;
  storage::MessageLog& log = backlog.log();
  if (request.scope == PeekRequest::Scope::blocked_keys && !task.blockers) choose_blockers(backlog);
  if (request.id && !task.lookup) {
    std::optional<std::vector<MessageId>> ids = origins_.letter_ids(*request.id, task.done.topic);
    if (!ids) return false;
    task.lookup.emplace(std::move(*ids));
  }
  if (task.lookup && !task.lookup->advance(shared_, backlog.topic())) return false;
  if (task.search) {
    const std::optional<Position> found = task.search->advance(log);
    if (!found) return false;
    task.position = std::max(task.position, *found + 1);
    task.search.reset();
  }
  if (const storage::TopicLog* disk = backlog.topic().disk();
      disk != nullptr && std::exchange(task.replacements, disk->replacements()) != disk->replacements() &&
      !task.selected.empty()) {
    task.position = task.selected.front().position;
    task.selected.clear();
    task.done.messages.clear();
    task.done.next.reset();
    task.bytes = 0;
  }
  const std::vector<storage::Range> delayed =
      request.state == MessageState::deferred ? log.maybe_delayed(now.wall.ms()) : std::vector<storage::Range>{};
  for (;; ++task.position, ++task.looks) {
    task.position = next_candidate(backlog, delayed);
    if (task.position > log.deliverable()) return true;
    const bool is_full = task.selected.size() == request.limit;
    if ((is_full && !request.counts) || task.looks == (task.by_error ? kSearchLooksMax : kLooksMax)) break;
    if (must_yield()) return false;
    MessageMeta message;
    const Lookup lookup = log.find(task.position, message);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::absent || backlog.topic().expiry.expired(message.timestamp_ns, now)) continue;
    if (request.tail && message.id > *request.tail) return true;
    PeekedMessage row = describe_message(backlog, message, now);
    if (request.state.value_or(row.state) != row.state) continue;
    const std::optional<LetterRecord> letter =
        task.blockers ? origins_.draft_for(row.id, letter_key_of(shared_, request)) : origins_.of_letter(row.id);
    if (!letter) return false;
    const bool matches = !task.by_error || task.by_error->matches(letter->error);
    count(message, letter->error, matches);
    if (matches && is_full && !task.done.next) task.done.next = task.position;
    if (!matches || is_full) continue;
    if (task.blockers) add_blocker(row, task.blockers->at(row.position), now);
    task.bytes += std::min(message.body_bytes, request.body_bytes);
    if (task.bytes > kPageBytesMax && !task.selected.empty()) break;
    row.first_id = letter->original_id;
    if (request.body_bytes > 0 || request.errors) row.error = nsq::last_error_text(letter->error);
    if (letter->cause != 0) row.letter = {static_cast<DeadLetterCause>(letter->cause), letter->deliveries};
    task.selected.push_back(message);
    task.done.messages.push_back(std::move(row));
  }
  if (!task.done.next) task.done.next = task.position;
  if (request.counts) task.done.complete = false;
  return true;
}

void Peeks::fail_all(const Outcome& outcome) {
  if (task_) shared_.events.peeked.push_back({.waiter = task_->done.waiter, .outcome = outcome});
  for (const Queued& queued : queue_) shared_.events.peeked.push_back({.waiter = queued.waiter, .outcome = outcome});
  task_.reset();
  yielded_ = false;
  queue_.clear();
}

}  // namespace rq::queue
