#include "core/queue/jobs/cancels.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/hex.h"
#include "core/base/probe.h"
#include "core/wire/message_ids.h"

namespace rq::queue {
namespace {

using wire::CancelResult;

bool concerns(const CancelRequest& request, std::string_view channel) {
  return request.channel.empty() || request.channel == channel;
}

// A purged letter is a discarded job to whoever cancels.
wire::Fate cancelled_fate(const std::string& channel, const Trace& trace) {
  const JobState state = trace.state == JobState::letter_removed ? JobState::discarded : trace.state;
  wire::Fate fate{.channel = channel, .state = std::string(name_of(state))};
  fate.cancelled = trace.cancelled;
  if (const LetterOrigins::Origin* letter = trace.shown_letter()) fate.attempts = letter->deliveries;
  for (const MessageId letter : trace.letters) fate.letter_ids.push_back(hex16(letter));
  if (!trace.letters.empty()) {
    fate.letter_id = fate.letter_ids.back();
  } else if (trace.running) {
    fate.attempts = trace.running->attempts;
    fate.due_at_ms = trace.running->due_at_ms;
  }
  const bool copy_runs = std::ranges::count(trace.unfinished, trace.copy, &MessageMeta::id) > 0;
  const bool copy_ended = trace.state >= JobState::discarded && trace.state <= JobState::finished;
  if (copy_runs || (trace.copy != 0 && copy_ended)) fate.redriven_id = hex16(trace.copy);
  return fate;
}

void sort_unique(std::vector<MessageMeta>& messages) {
  std::ranges::sort(messages, {}, &MessageMeta::position);
  const auto same = [](const MessageMeta& one, const MessageMeta& other) { return one.position == other.position; };
  messages.erase(std::unique(messages.begin(), messages.end(), same), messages.end());
}

// What may still be delivered comes first, and then what has not run.
std::string_view result_of(const std::set<JobState>& states, bool stored) {
  if (states.contains(JobState::dead_letter)) return CancelResult::kDeadLetter;
  if (states.contains(JobState::finished_or_letter)) return CancelResult::kFinishedOrLetter;
  if (!states.empty() && *states.begin() <= JobState::deferred) return CancelResult::kCancelled;
  if (!states.empty() && *states.begin() <= JobState::discarded) return CancelResult::kDiscarded;
  if (states.contains(JobState::finished_or_discarded)) return CancelResult::kFinishedOrDiscarded;
  if (states.contains(JobState::finished)) return CancelResult::kFinished;
  return stored || !states.empty() ? CancelResult::kSkipped : CancelResult::kUnknown;
}

}  // namespace

void Cancels::request(CancelRequest request, WaiterId waiter) {
  if (tasks_.size() < kRequestsMax) return void(tasks_.emplace_back(std::move(request), waiter, log_));
  shared_.events.cancelled.push_back({.waiter = waiter, .outcome = {Code::busy, "too many cancels wait"}});
}

// If a provisional Channel has gone meanwhile, the next step finds that out by itself.
void Cancels::Task::on_answer(const Outcome& outcome, bool) {
  RQ_CHECK(awaited > 0);
  --awaited;
  if (done.outcome.ok() && outcome.code != Code::channel_not_found) done.outcome = outcome;
}

void Cancels::advance(Now now) {
  postponed_ = false;
  std::size_t readers = 0;
  for (auto task = tasks_.begin(); task != tasks_.end() && !shared_.fault;) {
    const bool runs = task->awaited == 0 && (task->looked_up || readers < kReadersMax);
    const bool has_time = task->finished || work_ < kWorkPerTurn;
    postponed_ = postponed_ || (runs && !has_time);
    if (runs && has_time && step(*task, now)) {
      shared_.events.cancelled.push_back(std::move(task->done));
      task = tasks_.erase(task);
      continue;
    }
    if (!task->looked_up) ++readers;
    ++task;
  }
}

bool Cancels::refuse(Task& task, Outcome outcome) {
  task.done = {.waiter = task.done.waiter, .outcome = std::move(outcome)};
  return true;
}

bool Cancels::step(Task& task, Now now) {
  if (!task.done.outcome.ok()) return refuse(task, task.done.outcome);
  if (!task.finished) {
    const CancelRequest& request = task.request;
    if (shared_.state == EngineState::stopping) return refuse(task, {Code::exiting, "exiting"});
    if (const Code code = shared_.access.check(request.topic, request.channel, now.wall); code != Code::ok)
      return refuse(task, {code, {}});
    Topic* topic = topics_.live(request.topic);
    if (request.ids.empty()) {
      const std::expected<MessageId, Outcome> job = job_named(shared_, request.topic, topic, request.unique_id);
      if (!job) return (topic == nullptr || topic->unique_log.frees_are_durable()) && refuse(task, job.error());  // I7
      task.request.ids = {*job};
      task.lookup = IdLookup(request.ids);
    }
    if (topic == nullptr || (task.topic != TopicId::none && task.topic != topic->id()))
      return refuse(task, {Code::topic_not_found, {}});
    if (std::exchange(task.topic, topic->id()) == TopicId::none) work_ += request.ids.size();
    task.looked_up = task.lookup.advance(shared_, *topic);
    if (!task.looked_up || !prepare(task, *topic, now)) return false;
    if (!task.finished) return true;
  }
  Topic* topic = topics_.find(task.topic);  // Its deletion waits for that log.
  const bool is_durable = task.awaited == 0 && (topic == nullptr || topic->cancelled.durable() >= task.recorded);
  return is_durable && (topic == nullptr || free_unique_id(task, *topic));
}

bool Cancels::free_unique_id(Task& task, Topic& topic) {  // I7
  const CancelRequest& request = task.request;
  if (!request.unique_id || !request.channel.empty() || !topic.live()) return true;
  if (task.freed == 0) task.freed = topic.unique.free(request.unique_id, request.ids.front());
  return topic.unique_log.durable() >= task.freed;
}

// True when the messages are finished, or the request is refused.
bool Cancels::prepare(Task& task, Topic& topic, Now now) {
  const CancelRequest& request = task.request;
  const bool stores_any = !task.lookup.found().empty();
  const auto frozen = [&] { return refuse(task, {Code::frozen, "deliveries are frozen, so the files must not change"}); };
  if ((stores_any || request.unique_id) && shared_.frozen) return frozen();
  Shares shares;
  for (const auto& [name, lane] : topic.lanes())
    if (concerns(request, name)) shares.push_back({lane.get(), task.lookup.found()});
  // A Channel that is being created, rewound or deleted takes no command.
  if (topic.declared.due() || std::ranges::any_of(shares, &ChannelLane::removing, &Share::lane)) return false;
  if (!request.channel.empty() && shares.empty() && !topic.provisional.contains(request.channel))
    return refuse(task, {Code::channel_not_found, {}});
  for (const auto& [name, entry] : topic.provisional.entries()) {
    if (!stores_any || !concerns(request, name)) continue;
    ++task.awaited;
    topic.operations.add({.action = Admin::create_channel, .channel = name, .reply = &task, .if_provisional = true});
  }
  if (task.awaited > 0) return false;
  if (Outcome mistaken = refusal(task, topic, shares); !mistaken.ok()) return refuse(task, std::move(mistaken));
  if (!trace(task, shares, now)) return false;
  const std::vector<MessageMeta> cancelled = to_record(task, topic, shares);
  std::uint64_t records = cancelled.size();
  for (const Share& share : shares) records += share.too_late.size();
  if (shared_.frozen && records > 0) return frozen();
  if (std::ranges::any_of(shares, [this](const Share& share) { return is_moving(share); })) return false;
  std::uint64_t gaps = 0;
  for (const Share& share : shares) gaps = std::max(gaps, share.lane->gaps_opened_by(share.messages));
  Outcome refused = records > 0 ? topic.cancelled.refusal(records) : Outcome{};
  if (refused.ok() && records > 0 && !topic.cancelled.open()) return false;
  if (refused.ok() && !topic.delays.admit_gaps(gaps, now)) refused = {Code::busy, DelayLimit::kNoRoomForGaps};
  if (!refused.ok()) {
    ++shared_.metrics.cancels_refused;
    return refuse(task, std::move(refused));
  }

  describe(task, shares);
  // In this order, a crash between the records calls no job cancelled that has run.
  for (const Share& share : shares) topic.cancelled.record(share.lane->channel().name(), true, share.too_late);
  topic.cancelled.record(request.channel, false, cancelled);
  task.recorded = topic.cancelled.recorded();
  for (const Share& share : shares) {
    ++task.awaited;
    share.lane->finish_messages(share.messages, &task, now);
  }
  RQ_SOMETIMES(task.done.cancelled > request.ids.size(), "cancel: a message is finished in several Channels");
  shared_.metrics.cancelled_messages += task.done.cancelled;
  work_ += request.ids.size() * shares.size();
  return task.finished = true;
}

// After a wait it first goes on from where it stopped, so that many waits do not each repeat the traces before them.
bool Cancels::trace(Task& task, Shares& shares, Now now) {
  const std::vector<MessageId>& ids = task.request.ids;
  const std::size_t from = std::exchange(task.waits_at, 0);
  for (std::size_t channel = from / ids.size(); channel < shares.size(); ++channel) {
    Share& share = shares[channel];
    // A live feed or a `tail` does no work, so the answer leaves its Channel out.
    if (share.lane->watches && task.request.channel.empty()) continue;
    const Tracer::Place place = Tracer::place_of(shared_, topics_, Backlog::of_lane(*share.lane), share.lane->channel().name());
    const auto is_held = [&](const LetterOrigins::Origin& letter) { return transfers_.holds(letter); };
    share.traces.clear();
    for (std::size_t i = channel == from / ids.size() ? from % ids.size() : 0; i < ids.size(); ++i) {
      const Tracer::Subject subject{ids[i], task.lookup.find(ids[i]), wire::node_of(ids[i]) == shared_.options.node_id};
      std::optional<Trace> traced = task.tracer.trace(place, subject, now);
      if (!traced || std::ranges::any_of(traced->known, is_held)) {
        RQ_SOMETIMES(traced.has_value(), "cancel: it waits for a redrive or a purge");
        task.waits_at = channel * ids.size() + i;
        return false;
      }
      share.traces.push_back(std::move(*traced));
    }
  }
  if (from > 0) return trace(task, shares, now);
  for (Share& share : shares) {
    for (const Trace& traced : share.traces)
      share.messages.insert(share.messages.end(), traced.unfinished.begin(), traced.unfinished.end());
    sort_unique(share.messages);
  }
  return true;
}

// The messages that are not yet cancelled for all of the request's Channels. It also fills in which of them came too late.
std::vector<MessageMeta> Cancels::to_record(const Task& task, const Topic& topic, Shares& shares) {
  std::vector<MessageMeta> messages = task.lookup.found();
  for (Share& share : shares) {
    for (const Trace& each : share.traces) {
      messages.insert(messages.end(), each.copies.begin(), each.copies.end());
      for (const MessageMeta& message : each.finished)
        if (!topic.cancelled.contains(share.lane->channel().name(), message.position)) share.too_late.push_back(message);
    }
    sort_unique(share.too_late);
  }
  if (messages.size() > task.lookup.found().size()) sort_unique(messages);
  std::erase_if(messages, [&](const MessageMeta& each) { return topic.cancelled.contains(task.request.channel, each.position); });
  return messages;
}

bool Cancels::is_moving(const Share& share) const {
  return std::ranges::any_of(share.messages, [&](const MessageMeta& message) {
    return transfers_.moves(message.id) || share.lane->is_moving(message.position);
  });
}

Outcome Cancels::refusal(const Task& task, const Topic& topic, const Shares& shares) const {
  const std::vector<MessageMeta>& messages = task.lookup.found();
  const std::optional<Position> unrouted = task.request.channel.empty() ? topic.manifest->unrouted_from : std::nullopt;
  if (unrouted && !messages.empty() && messages.back().position >= *unrouted)
    return {Code::unrouted, topic.name().ends_with(shared_.options.dead_letters.suffix)
                                ? "no Channel holds these letters; purge them by their ids instead"
                                : "the message waits for the Topic's first Channel; create that Channel, and cancel it then"};
  const auto shown =
      static_cast<std::size_t>(std::ranges::count_if(shares, [](const Share& each) { return !each.lane->watches; }));
  if (messages.size() * shown <= kFatesMax || messages.size() <= 1) return {};
  return {Code::batch_too_large, fmt::format("the Topic has {} Channels, so a request takes at most {} ids", shown,
                                             std::max<std::size_t>(1, kFatesMax / shown))};
}

void Cancels::describe(Task& task, const Shares& shares) const {
  const std::vector<MessageId>& ids = task.request.ids;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    CancelResult& result = task.done.results.emplace_back(CancelResult{.id = hex16(ids[i])});
    std::set<JobState> states;
    for (const Share& share : shares) {
      if (share.traces.empty() || share.traces[i].state == JobState::unknown) continue;
      states.insert(share.traces[i].state);
      result.channels.push_back(cancelled_fate(share.lane->channel().name(), share.traces[i]));
    }
    result.result = result_of(states, task.lookup.find(ids[i]) != nullptr);
    if (result.result == CancelResult::kUnknown && task.request.unique_id) result.result = CancelResult::kFinishedOrDiscarded;
    const std::uint64_t owner = wire::node_of(ids[i]), node_id = shared_.options.node_id;
    if (result.result == CancelResult::kUnknown && owner != node_id)
      result.detail = fmt::format("the id is of the Broker with the node id {}, and this one has {}", owner, node_id);
  }
  for (const Share& share : shares) {
    const auto is_unfinished = [&](const MessageMeta& message) { return !share.lane->channel().is_finished(message.position); };
    if (!share.traces.empty())
      task.done.cancelled += static_cast<std::uint64_t>(std::ranges::count_if(share.messages, is_unfinished));
  }
}

void Cancels::fail_all(const Outcome& outcome) {
  for (const Task& task : tasks_) shared_.events.cancelled.push_back({.waiter = task.done.waiter, .outcome = outcome});
  tasks_.clear();
}

}  // namespace rq::queue
